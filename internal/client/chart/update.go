package chart

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// Errors of Read and Update.Next.
var (
	ErrInvalid   = errors.New("the clusters' charts of accounts are invalid or contradict each other")
	ErrLevel     = errors.New("a cluster's format level is too low")
	ErrOtherType = errors.New("the account exists with another type")
	ErrNoAccount = errors.New("there is no such account")
	ErrZoneFixed = errors.New("the time zone can no longer change")
	ErrFull      = errors.New("the chart is full")
	ErrReopened  = errors.New("the period was reopened meanwhile")

	ErrRefundLevel     = errors.New("a cluster's format level is too low for refund settings")
	ErrNeverRefundable = errors.New("the account cannot be refundable with its type")
	ErrNoRefund        = errors.New("the account exists and is set to not refundable")

	ErrPayoutLevel  = errors.New("a cluster's format level is too low for payout settings")
	ErrAlwaysPayout = errors.New("the account is a payout account even without the setting")
	ErrPayout       = errors.New("the account exists and is marked as a payout account")

	ErrGroupLevel = errors.New("a cluster's format level is too low for groups")
)

// Copy is one shard's answer to query.Chart.
type Copy struct {
	serverapi.ChartCopy
	Shard shard.ID
	Chart *ledger.Chart
}

// Read decodes a shard's answer. configured is the bank's list bank_accounts. Errors: ErrInvalid.
func Read(s shard.ID, answer serverapi.ChartCopy, configured []string) (Copy, error) {
	c, ok := ledger.ReadChart(configured, slices.Concat(answer.Entries, answer.Offsets, answer.Refunds, answer.Payouts, answer.Groups))
	if !ok || len(answer.TimesNs) != 8*len(c.Entries) || len(answer.GroupTimesNs) != 8*len(c.GroupEntries) || c.Actors.Decode(answer.Actors) != nil {
		return Copy{}, fmt.Errorf("%s: %w", s, ErrInvalid)
	}
	return Copy{answer, s, c}, nil
}

// TimeNs returns when the shard wrote the entry with an index.
func (c *Copy) TimeNs(index int) int64 { return int64(binary.LittleEndian.Uint64(c.TimesNs[8*index:])) }

// GroupTimeNs is TimeNs for the ledger.GroupList.
func (c *Copy) GroupTimeNs(index int) int64 {
	return int64(binary.LittleEndian.Uint64(c.GroupTimesNs[8*index:]))
}

// Longest returns the first of the copies with the most entries. There must be one.
func Longest(copies []Copy) Copy {
	return slices.MaxFunc(copies, func(a, b Copy) int { return a.Chart.CompareLength(b.Chart) })
}

// Update is one change of the chart that is being applied to all shards.
type Update struct {
	// Entry is what is wanted. For ledger.ChartOpen and ledger.ChartType, Text names the account and
	// Account is zero. ledger.ChartOffset stands for the offsets of the days that are locked already.
	Entry ledger.ChartEntry
	// Refundable and Payout, if not nil, are the settings that the account is to have. A
	// ledger.ChartType without a Type changes only these. An opening never makes an existing account
	// refundable, and never removes its mark as a payout account.
	Refundable, Payout *bool
	// EndNs is, for a lock, the first moment after its day in the zone of the longest copy.
	EndNs int64
	// Calendar has that zone's offsets up to the end of the day that OffsetsThrough returns. If it
	// is nil, the update records no offsets, like a client at format level 3.
	Calendar ledger.Calendar

	// See Accepted.
	added         bool
	settingsAdded []ledger.ChartKind
}

// Accepted notes that a shard has accepted the changes of a step. The update adds each of its entries
// only once, so it never undoes a later change by another client. The calls for one step may be
// concurrent, because a step that adds an entry has only one Send.
func (u *Update) Accepted(step Step) {
	switch {
	case step.Adds:
		u.added = true
	case step.addsSetting != 0:
		u.settingsAdded = append(u.settingsAdded, step.addsSetting)
	}
}

// Step is what the caller does next. If it is zero, the update is complete.
type Step struct {
	// Send has changes for some shards. A refusal by a shard is no error: the next step follows from
	// the copies that are read afterwards.
	Send        []Send
	Adds        bool             // Send has only the update's own entry
	addsSetting ledger.ChartKind // if not 0, Send has only its setting of this kind
	// Waiting, if not 0, is a shard on which FinalNs must become final first.
	Waiting shard.ID
	FinalNs int64
}

// Send is changes for one shard, in one request.
type Send struct {
	Shard   shard.ID
	Changes []ledger.Change
	// Caller, if set, is the actor that originally made the entries, which this client only copies
	// from another shard.
	Caller string
}

// Done reports whether the update is complete.
func (s *Step) Done() bool { return s.Send == nil && s.Waiting == 0 }

// copiedAtOnce bounds the changes of a Send.
const copiedAtOnce = 512

// Next returns the next step. copies has all shards, beginning with the first of the table.
func (u *Update) Next(copies []Copy) (Step, error) {
	if u.Entry.Kind == ledger.ChartOffset {
		return u.recordOffsets(copies)
	}
	if u.Entry.Kind.List() == ledger.GroupList {
		return u.changeGroup(copies)
	}
	if !accept(copies, ledger.MainList) {
		return Step{}, ErrLevel
	}
	behind, err := missing(copies, ledger.MainList)
	if err != nil {
		return Step{}, err
	}
	chart := Longest(copies).Chart
	entry, needed, err := u.entryFor(chart)
	if err == nil {
		err = u.checkSettings(copies, chart)
	}
	switch {
	case err != nil:
		return Step{}, err
	case behind != nil:
		return Step{Send: behind}, nil
	}
	if step, err := u.recordOffsets(copies); err != nil || !step.Done() {
		return step, err
	}
	if step, err := u.applySettings(copies); err != nil || !step.Done() {
		return step, err
	}
	switch {
	case needed:
		return u.add(copies, entry)
	case u.Entry.Kind == ledger.ChartOpen && chart.Usable < len(chart.Accounts), u.Entry.Kind == ledger.ChartLock && chart.Closed < u.Entry.Day:
		return confirm(copies)
	}
	return Step{}, nil
}

// accept reports whether all shards have the format level of a list.
func accept(copies []Copy, list ledger.ChartList) bool {
	return !slices.ContainsFunc(copies, func(c Copy) bool { return c.Level < list.Level() })
}

// missing returns the entries of a list that some shards lack. Errors: ErrInvalid.
func missing(copies []Copy, list ledger.ChartList) (behind []Send, err error) {
	longest := slices.MaxFunc(copies, func(a, b Copy) int { return len(a.Chart.List(list)) - len(b.Chart.List(list)) })
	all := longest.Chart.List(list)
	for i, c := range copies {
		own := c.Chart.List(list)
		if !slices.Equal(own, all[:len(own)]) {
			return nil, fmt.Errorf("%s: %w", c.Shard, ErrInvalid)
		}
		if len(own) == len(all) {
			continue
		}
		entries, actor := sameActor(longest.Chart, list, len(own))
		send := Send{Shard: c.Shard, Changes: changesFrom(entries, len(own)), Caller: actor.Caller()}
		if i == 0 {
			// The first shard lacks entries, so their sender bypassed it. The first shard's actors
			// are authoritative, so record the sender's verified token name there.
			send.Caller = actor.Via
		}
		behind = append(behind, send)
	}
	return behind, nil
}

// sameActor returns the actor of the entry at index, and the list cut off before the next entry
// that has a different actor.
func sameActor(c *ledger.Chart, list ledger.ChartList, index int) ([]ledger.ChartEntry, ledger.Actor) {
	entries, actors := c.List(list), c.Actors[list]
	end := index
	for end < len(entries) && actors.At(end) == actors.At(index) {
		end++
	}
	return entries[:end], actors.At(index)
}

func changesFrom(entries []ledger.ChartEntry, index int) (changes []ledger.Change) {
	for ; index < len(entries) && len(changes) < copiedAtOnce; index++ {
		changes = append(changes, entries[index].Change(index))
	}
	return changes
}

// entryFor returns the entry to add to a chart. needed is false if the chart already has the wanted
// state.
func (u *Update) entryFor(chart *ledger.Chart) (e ledger.ChartEntry, needed bool, err error) {
	e = u.Entry
	switch there := chart.Named(e.Text); e.Kind {
	case ledger.ChartOpen:
		if there != nil && there.Type != e.Type && !u.added {
			return e, false, ErrOtherType
		}
		e.Account, needed = chart.NextNumber(), there == nil
	case ledger.ChartType:
		if there == nil {
			return e, false, ErrNoAccount
		}
		e.Account, e.Text = there.Number, ""
		needed = e.Type != ledger.TypeUnclassified && e.Type != there.Type
	case ledger.ChartZone:
		if needed = !chart.ZoneFixed; !needed && e.Text != ZoneOf(chart) {
			return e, false, ErrZoneFixed
		}
	case ledger.ChartLock:
		if needed = chart.Locked < e.Day; needed && u.added {
			return e, false, ErrReopened
		}
	case ledger.ChartReopen:
		needed = chart.Locked > e.Day
	default:
		panic("unreachable: kind of an update")
	}
	return e, needed && !u.added, nil
}

// ZoneOf returns the name of a chart's time zone.
func ZoneOf(chart *ledger.Chart) string {
	if chart.Zone == "" {
		return "UTC"
	}
	return chart.Zone
}

// add returns the step that adds the update's entry. All copies must have the same entries.
func (u *Update) add(copies []Copy, e ledger.ChartEntry) (Step, error) {
	if wait := AwaitFinal(copies, u.EndNs-1); e.Kind == ledger.ChartLock && !wait.Done() {
		return wait, nil
	}
	step, err := propose(copies, e)
	step.Adds = true
	return step, err
}

// confirm returns the next step towards adding a ChartConfirm entry. All copies must have the same
// entries.
func confirm(copies []Copy) (Step, error) {
	if chart := copies[0].Chart; chart.Closed < chart.Locked {
		// Wait for the transfers that were prepared before the lock. Their votes are no later than
		// their shard's last chart entry, so they have finished once the latest of those times is
		// final.
		var lastNs int64
		for _, c := range copies {
			lastNs = max(lastNs, c.TimeNs(len(chart.Entries)-1))
		}
		if wait := AwaitFinal(copies, lastNs); !wait.Done() {
			return wait, nil
		}
	}
	return propose(copies, ledger.ChartEntry{Kind: ledger.ChartConfirm})
}

// propose sends the next entry to the first shard.
func propose(copies []Copy, e ledger.ChartEntry) (Step, error) {
	first := &copies[0]
	switch first.Chart.Refusal(e) {
	case ledger.ReasonNone:
		return Step{Send: []Send{{Shard: first.Shard, Changes: []ledger.Change{e.Change(len(first.Chart.List(e.Kind.List())))}}}}, nil
	case ledger.ReasonFull:
		return Step{}, ErrFull
	}
	return Step{}, fmt.Errorf("invalid entry %+v", e)
}

// AwaitFinal returns the step that waits for a time to become final on all shards. The step is zero
// if the time is already final.
func AwaitFinal(copies []Copy, atNs int64) Step {
	for _, c := range copies {
		if c.FinalBeforeNs <= atNs {
			return Step{Waiting: c.Shard, FinalNs: atNs}
		}
	}
	return Step{}
}

// NewestNs returns the latest book time of the copies; a shard's book time is the time that it
// gives new rows. No payment that was acknowledged before the copies were read has a later commit
// time.
func NewestNs(copies []Copy) (ns int64) {
	for _, c := range copies {
		ns = max(ns, c.BookNs)
	}
	return ns
}
