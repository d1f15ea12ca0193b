package view

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

func (b *feeBank) eventsAfter(cursor serverapi.EventCursor) (page serverapi.Events) {
	require.NoError(b.t, page.UnmarshalBinary(b.eventPage(query.EventsArgs{Cursor: cursor.String()})))
	return page
}

// payInTerm makes payments under the leader of a term.
func (b *feeBank) payInTerm(term uint64, payments int) {
	for range payments {
		b.payments++
		op := ledger.Transfer{ID: ledger.TransferID{1, byte(b.payments)}, Debit: b.customers[1], Credit: b.customers[0], Amount: ledger.Units(1)}
		command := ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Operation{op.Record()}}
		b.State.Apply(b.applied()+1, term, &ledger.Entry{TimeNs: b.nowNs, Commands: []ledger.Command{command}})
	}
}

func TestReaderOfLostRowsIsSentBack(t *testing.T) {
	// A reader gets five payments, from two terms.
	before := newFeeBank(t, 2)
	before.payInTerm(2, 3)
	before.payInTerm(3, 2)
	read := before.eventsAfter(serverapi.EventCursor{})
	require.Len(t, read.Entries, 5)
	afterPayment := func(i int) serverapi.EventCursor { return read.CursorAt(read.Entries[i].Row + 1) }

	// Only the first two survive. Fewer, as many, or more payments take the place of the others.
	for _, later := range []int{0, 1, 3, 10} {
		b := newFeeBank(t, 2)
		b.payInTerm(2, 2)
		b.payInTerm(4, later)
		for i := range read.Entries {
			page := b.eventsAfter(afterPayment(i))
			require.Equal(t, i >= 2, page.Lost, "after payment %d, with %d later ones", i, later)
			if page.Lost {
				require.Empty(t, page.Entries)
				require.Equal(t, afterPayment(1), page.CursorAt(page.Next))
			}
		}
		require.Len(t, b.eventsAfter(afterPayment(1)).Entries, later)

		// A position of an earlier release has no term.
		require.Len(t, b.eventsAfter(serverapi.EventCursor{Row: afterPayment(1).Row}).Entries, later)
	}
}
