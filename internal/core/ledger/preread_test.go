package ledger

import "testing"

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
	payment := Operation{testRecord(1, 1, 2, 10)}.WithText("private")
	hold := Transfer{ID: testID(4), Debit: 1, Credit: 2, Amount: Units(1), UserData: MaxHoldEnd, Kind: KindHold}
	release := Transfer{ID: hold.ID, Debit: 1, Kind: KindRelease}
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
		{change(EraseText(payment.ID())), true},
		{change(Opening{Name: "ann"}.Change()), false},
		{change(Opening{Name: "ann"}.Change()), true},
		{change(Settings{Account: 1, SetsMetadata: true, Metadata: "a"}.Change()), false},
		{change(Settings{Account: 1, Version: 1, SetsMetadata: true}.Change()), true},
	} {
		preread := map[uint64]bool{}
		h.used = preread
		if step.command.Kind == CmdChange {
			m.PrereadChange(step.command.Changes[0])
		} else {
			m.PrereadOperation(step.command.Records)
		}
		if reads := len(preread) > 0; reads != step.reads {
			t.Errorf("step %d: preread %v, want any rows: %v", i, preread, step.reads)
		}
		h.used = map[uint64]bool{}
		old := h.Len()
		m.do(step.command)
		for position := range h.used {
			if position < old && !preread[position] {
				t.Errorf("step %d: apply uses row %d, which was not preread", i, position)
			}
		}
	}
}
