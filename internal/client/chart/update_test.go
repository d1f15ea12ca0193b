package chart

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
		require.NoError(b.t, err)
		copies = append(copies, c)
	}
	return copies
}

func (b *bank) next(u *Update) Step {
	b.t.Helper()
	step, err := u.Next(b.read())
	require.NoError(b.t, err)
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
			case list == ledger.GroupList:
				s.Groups = e.AppendTo(s.Groups)
				s.GroupTimesNs = binary.LittleEndian.AppendUint64(s.GroupTimesNs, uint64(s.BookNs))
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
	step := b.run(u, 10)
	require.True(b.t, step.Done(), "%+v is not complete: %+v", u.Entry, step)
}

// want checks the kinds of the entries on all shards.
func (b *bank) want(want ...ledger.ChartKind) {
	b.t.Helper()
	for _, c := range b.read() {
		require.True(b.t, slices.EqualFunc(c.Chart.Entries, want, func(e ledger.ChartEntry, k ledger.ChartKind) bool { return e.Kind == k }), "%s has %+v, want the kinds %v", c.Shard, c.Chart.Entries, want)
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
		require.Equal(t, steps >= 3, b.read()[0].Chart.Usable == 4, "after %d steps, the account is usable", steps)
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
	c := b.read()[2].Chart
	require.Equal(t, c.Named("@vat").Number+1, c.Named("@tax").Number)
	require.Equal(t, 5, c.Usable)
}

func TestCloseWaitsForFinalTimes(t *testing.T) {
	b, u := newBank(t), closing(7)
	b.shards[1].BookNs, b.shards[2].FinalBeforeNs = 300, 49

	// The close waits while the day has not ended on C3.
	step := b.run(u, 10)
	require.Equal(t, shard.ID(3), step.Waiting)
	require.Equal(t, int64(49), step.FinalNs)
	b.want()

	// The day is then locked, but not confirmed.
	b.shards[2].FinalBeforeNs = 300                   // a vote that is as old as the lock on C2 is still prepared
	for _, u := range []*Update{u, opening("@vat")} { // an opening would confirm the lock too
		step := b.run(u, 10)
		require.Equal(t, shard.ID(3), step.Waiting)
		require.Equal(t, int64(300), step.FinalNs)
	}
	b.want(ledger.ChartLock, ledger.ChartOpen)

	// Once that vote is finished, the close is confirmed.
	b.shards[2].FinalBeforeNs++
	b.complete(u)
	b.want(ledger.ChartLock, ledger.ChartOpen, ledger.ChartConfirm)
}

func TestUpdateDoesNotUndoALaterOne(t *testing.T) {
	b, lock, reopen := newBank(t), closing(7), reopening(3)
	b.run(lock, 1)
	b.run(reopen, 2)
	_, err := lock.Next(b.read())
	require.ErrorIs(t, err, ErrReopened, "a close that was overtaken")
	b.complete(closing(9))
	b.complete(reopen)
	b.want(ledger.ChartLock, ledger.ChartReopen, ledger.ChartLock, ledger.ChartConfirm)
}

func TestRefusedUpdates(t *testing.T) {
	b := newBank(t)
	b.complete(opening("@vat"))
	b.complete(closing(7))

	// These updates contradict the chart.
	for want, e := range map[error]ledger.ChartEntry{
		ErrOtherType: {Kind: ledger.ChartOpen, Text: "@vat", Type: ledger.TypeAsset},
		ErrNoAccount: {Kind: ledger.ChartType, Text: "@tax", Type: ledger.TypeAsset},
		ErrZoneFixed: {Kind: ledger.ChartZone, Text: "Europe/Berlin"},
	} {
		_, err := (&Update{Entry: e}).Next(b.read())
		require.ErrorIs(t, err, want, "%+v", e)
	}

	// No update begins from copies that are inconsistent or too old.
	other := newBank(t)
	other.complete(opening("@tax"))
	b.shards[1] = other.shards[1]
	_, err := closing(8).Next(b.read())
	require.ErrorIs(t, err, ErrInvalid, "charts that differ")
	b.shards[1] = serverapi.ChartCopy{Level: ledger.LevelFacts}
	_, err = closing(8).Next(b.read())
	require.ErrorIs(t, err, ErrLevel, "a shard below the level")
	_, err = Read(1, serverapi.ChartCopy{Entries: b.shards[0].Entries}, nil)
	require.ErrorIs(t, err, ErrInvalid, "entries without times")
}
