package search

import (
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// decline records a hold of mia for books as declined.
func (b *testBank) decline(text string) uint64 {
	hold := ledger.Transfer{ID: ledger.TransferID{1}, Kind: ledger.KindHold, Debit: mia, Credit: books, Amount: ledger.Units(1), Currency: eur}
	row := ledger.Row{Kind: ledger.RowIntra, State: ledger.Aborted, Reason: ledger.ReasonNoDebits}
	return b.write(row, ledger.Operation{hold.Record()}.WithText(text))
}

func TestTheErasedWordsOfADeclineAreSwept(t *testing.T) {
	b := newTestBank(t)
	row := b.decline("pharmacy")
	b.flush()
	proposed := func() bool {
		before := b.history.reads
		b.search(serverapi.SearchQuery{Holds: true, Declined: true, Text: "pharmacy"})
		return b.history.reads > before
	}
	b.erase(row)
	b.flush()
	if !proposed() {
		t.Fatal("the index lacks the word before the sweep")
	}
	if err := b.index.db.sweep(t.Context()); err != nil || proposed() {
		t.Errorf("the index still has the word; error: %v", err)
	}
}

func TestAnIndexFromBeforeDeclinesIsRebuilt(t *testing.T) {
	b := newTestBank(t)
	row := b.decline("")
	b.catchUp()
	b.index.change(func() { // as release 0.4.0 stores it
		b.index.open.lists[declineList] = run{}
		b.index.db.header[0] = 5
	})
	b.flush()
	b.restart()
	if got := b.search(serverapi.SearchQuery{Holds: true, Declined: true, Account: uint64(mia)}); !slices.Equal(got, []uint64{row}) {
		t.Errorf("found the rows %d, want %d", got, row)
	}
}
