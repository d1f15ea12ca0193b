package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// watchedHistory notes which rows are read or erased.
type watchedHistory struct {
	History
	used map[uint64]bool
}

func (h *watchedHistory) Read(position uint64, r *Row) {
	h.used[position] = true
	h.History.Read(position, r)
}

func (h *watchedHistory) EraseText(positions []uint64) {
	for _, position := range positions {
		h.used[position] = true
	}
	h.History.EraseText(positions)
}

func TestPrereadCoversTheOldRowsThatApplyUses(t *testing.T) {
	m := openIn(mapOf(1), 1, 1000)
	m.raiseToFacts()
	h := &watchedHistory{History: m.history}
	m.history = h
	payment := Operation{transfer{id: 1, from: 1, to: 2, amount: 10}.record()}.WithText("private")
	hold := Transfer{ID: testID(4), Debit: 1, Credit: 2, Amount: Units(1), UserData: MaxHoldEnd, Kind: KindHold}
	release := Transfer{ID: hold.ID, Debit: 1, Kind: KindRelease}
	plain := transfer{id: 5, from: 1, to: 2, amount: 1}.record()
	finalCapture := Operation{transfer{id: 7, from: 1, to: 2, amount: 1}.forced()}.WithHoldLink(HoldLink{Hold: hold.ID, ReleaseRest: true})
	transfer := func(op ...Record) Command { return Command{Kind: CmdTransfer, Records: op} }
	change := func(c Change) Command { return Command{Kind: CmdChange, Changes: []Change{c}} }
	for i, step := range []struct {
		command Command
		reads   bool
	}{
		{transfer(payment...), false},
		{transfer(payment...), true},
		{transfer(mustRefund(t, 2, payment, 1)...), true},
		{transfer(mustRefund(t, 3, payment, 1)...), true},
		{transfer(hold.Record()), false},
		{transfer(release.Record()), false},
		{transfer(release.Record()), true},
		{transfer(finalCapture...), true},
		{change(EraseText(payment.ID())), true},
		{transfer(plain), false},
		{change(RefuseID(testID(6), ReasonNoAccount)), false},
		{change(RefuseID(testID(6), ReasonNoAccount)), true},
		{change(EraseText(plain.ID())), true},
		{change(Opening{Name: "ann"}.Change()), false},
		{change(Opening{Name: "ann"}.Change()), true},
		{change(Settings{Account: 1, SetsMetadata: true, Metadata: "a"}.Change()), false},
		{change(Settings{Account: 1, Version: 1, SetsMetadata: true}.Change()), true},
	} {
		// Record the rows that the preread touches.
		preread := map[uint64]bool{}
		h.used = preread
		p := m.Prefetch()
		if step.command.Kind == CmdChange {
			p.Change(step.command.Changes[0])
		} else {
			p.Operation(step.command.Records)
			p.Refunded(step.command.Records)
		}
		p.Run(m.Archive())
		reads := len(preread) > 0
		require.Equal(t, step.reads, reads, "step %d", i)

		// Applying the command uses no other old row.
		h.used = map[uint64]bool{}
		old := h.Len()
		m.do(step.command)
		for position := range h.used {
			if position < old {
				require.True(t, preread[position], "step %d: apply uses row %d, which was not preread", i, position)
			}
		}
	}
}
