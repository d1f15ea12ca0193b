package chart

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// bank has the charts of three shards. Each writes its entries at its BookNs.
type bank struct {
	t      *testing.T
	shards [3]serverapi.ChartCopy
}

func newBank(t *testing.T) *bank {
	b := &bank{t: t}
	for i := range b.shards {
		b.shards[i] = serverapi.ChartCopy{Level: ledger.LevelNames, BookNs: 100, FinalBeforeNs: 1000}
	}
	return b
}

func (b *bank) read() (copies []Copy) {
	for i, answer := range b.shards {
		c, err := Read(shard.ID(i+1), answer, nil)
		if err != nil {
			b.t.Fatal(err)
		}
		copies = append(copies, c)
	}
	return copies
}

func (b *bank) next(u *Update) Step {
	b.t.Helper()
	step, err := u.Next(b.read())
	if err != nil {
		b.t.Fatalf("%+v: %v", u.Entry, err)
	}
	return step
}

// send carries out a step, as a shard does: it takes an entry only at the next index.
func (b *bank) send(u *Update, step Step) {
	for _, send := range step.Send {
		s := &b.shards[send.Shard-1]
		for _, change := range send.Changes {
			e, index, _ := change.ChartEntry()
			switch list := e.Kind.List(); {
			case index != len(b.read()[send.Shard-1].Chart.List(list)):
				continue
			case list == ledger.RefundList:
				s.Refunds = e.AppendTo(s.Refunds)
			case list == ledger.PayoutList:
				s.Payouts = e.AppendTo(s.Payouts)
			default:
				s.Entries, s.TimesNs = e.AppendTo(s.Entries), binary.LittleEndian.AppendUint64(s.TimesNs, uint64(s.BookNs))
			}
			u.Accepted(step)
		}
	}
}

// run carries out up to a number of steps, and returns the next one. It stops at a wait.
func (b *bank) run(u *Update, steps int) Step {
	b.t.Helper()
	step := b.next(u)
	for ; steps > 0 && step.Send != nil; steps-- {
		b.send(u, step)
		step = b.next(u)
	}
	return step
}

func (b *bank) complete(u *Update) {
	b.t.Helper()
	if step := b.run(u, 10); !step.Done() {
		b.t.Fatalf("%+v is not complete: %+v", u.Entry, step)
	}
}

// want checks the kinds of the entries on all shards.
func (b *bank) want(want ...ledger.ChartKind) {
	b.t.Helper()
	for _, c := range b.read() {
		if !slices.EqualFunc(c.Chart.Entries, want, func(e ledger.ChartEntry, k ledger.ChartKind) bool { return e.Kind == k }) {
			b.t.Errorf("%s has %+v, want the kinds %v", c.Shard, c.Chart.Entries, want)
		}
	}
}

func opening(name string) *Update {
	return &Update{Entry: ledger.ChartEntry{Kind: ledger.ChartOpen, Text: name, Type: ledger.TypeLiability}}
}

func closing(day ledger.Day) *Update {
	return &Update{Entry: ledger.ChartEntry{Kind: ledger.ChartLock, Day: day}, EndNs: 50}
}

func reopening(day ledger.Day) *Update {
	return &Update{Entry: ledger.ChartEntry{Kind: ledger.ChartReopen, Day: day}}
}

func TestRepetitionCompletesAnInterruptedUpdate(t *testing.T) {
	for steps := range 5 {
		b := newBank(t)
		b.run(opening("@vat"), steps)
		if usable := b.read()[0].Chart.Usable == 4; usable != (steps >= 3) {
			t.Errorf("after %d steps, the account is usable: %t", steps, usable)
		}
		b.complete(opening("@vat"))
		b.run(closing(7), steps)
		b.complete(closing(7))
		b.want(ledger.ChartOpen, ledger.ChartConfirm, ledger.ChartLock, ledger.ChartConfirm)
	}
}

func TestLoserOfARaceTakesTheNextNumber(t *testing.T) {
	b, slow := newBank(t), opening("@tax")
	late := b.next(slow)
	b.run(opening("@vat"), 1)
	b.send(slow, late)
	b.complete(slow)
	b.want(ledger.ChartOpen, ledger.ChartOpen, ledger.ChartConfirm)
	if c := b.read()[2].Chart; c.Named("@tax").Number != c.Named("@vat").Number+1 || c.Usable != 5 {
		t.Errorf("the chart is %+v", c)
	}
}

func TestCloseWaitsForFinalTimes(t *testing.T) {
	b, u := newBank(t), closing(7)
	b.shards[1].BookNs, b.shards[2].FinalBeforeNs = 300, 49
	if step := b.run(u, 10); step.Waiting != 3 || step.FinalNs != 49 {
		t.Errorf("before the day's end: %+v", step)
	}
	b.want()

	b.shards[2].FinalBeforeNs = 300                   // a vote that is as old as the lock on C2 is still prepared
	for _, u := range []*Update{u, opening("@vat")} { // an opening would confirm the lock too
		if step := b.run(u, 10); step.Waiting != 3 || step.FinalNs != 300 {
			t.Errorf("with a prepared vote: %+v", step)
		}
	}
	b.want(ledger.ChartLock, ledger.ChartOpen)

	b.shards[2].FinalBeforeNs++
	b.complete(u)
	b.want(ledger.ChartLock, ledger.ChartOpen, ledger.ChartConfirm)
}

func TestUpdateDoesNotUndoALaterOne(t *testing.T) {
	b, lock, reopen := newBank(t), closing(7), reopening(3)
	b.run(lock, 1)
	b.run(reopen, 2)
	if _, err := lock.Next(b.read()); !errors.Is(err, ErrReopened) {
		t.Errorf("a close that was overtaken: %v", err)
	}
	b.complete(closing(9))
	b.complete(reopen)
	b.want(ledger.ChartLock, ledger.ChartReopen, ledger.ChartLock, ledger.ChartConfirm)
}

func TestRefusedUpdates(t *testing.T) {
	b := newBank(t)
	b.complete(opening("@vat"))
	b.complete(closing(7))
	for want, e := range map[error]ledger.ChartEntry{
		ErrOtherType: {Kind: ledger.ChartOpen, Text: "@vat", Type: ledger.TypeAsset},
		ErrNoAccount: {Kind: ledger.ChartType, Text: "@tax", Type: ledger.TypeAsset},
		ErrZoneFixed: {Kind: ledger.ChartZone, Text: "Europe/Berlin"},
	} {
		if _, err := (&Update{Entry: e}).Next(b.read()); !errors.Is(err, want) {
			t.Errorf("%+v: %v, want %v", e, err, want)
		}
	}

	other := newBank(t)
	other.complete(opening("@tax"))
	b.shards[1] = other.shards[1]
	if _, err := closing(8).Next(b.read()); !errors.Is(err, ErrInvalid) {
		t.Errorf("charts that differ: %v", err)
	}
	b.shards[1] = serverapi.ChartCopy{Level: ledger.LevelFacts}
	if _, err := closing(8).Next(b.read()); !errors.Is(err, ErrLevel) {
		t.Errorf("a shard below the level: %v", err)
	}
	if _, err := Read(1, serverapi.ChartCopy{Entries: b.shards[0].Entries}, nil); !errors.Is(err, ErrInvalid) {
		t.Errorf("entries without times: %v", err)
	}
}
