package session

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

func TestIsOtherPayment(t *testing.T) {
	id := nameID("a")
	of := func(kind ledger.Kind) ledger.Operation {
		return ledger.Operation{ledger.Transfer{ID: id, Debit: 11, Credit: 12, Amount: ledger.Units(1), Kind: kind}.Record()}
	}
	own := ledger.Operation{ledger.Transfer{ID: id, Debit: 1, Credit: 11, All: true}.Record()}
	for name, c := range map[string]struct {
		found ledger.Operation
		state ledger.TransferState
		want  bool
	}{
		"committed":      {of(ledger.KindTransfer), ledger.Committed, true},
		"prepared":       {of(ledger.KindTransfer), ledger.Prepared, true},
		"hidden vote":    {of(ledger.KindTransfer), ledger.None, true},
		"capture":        {of(ledger.KindCapture), ledger.Committed, true},
		"refused":        {of(ledger.KindTransfer), ledger.Aborted, false},
		"tombstone":      {nil, ledger.Aborted, false},
		"open hold":      {of(ledger.KindHold), ledger.Committed, false},
		"released hold":  {of(ledger.KindRelease), ledger.Committed, false},
		"expired hold":   {of(ledger.KindExpire), ledger.Committed, false},
		"its fixed form": {own.WithAmount(ledger.Units(7)), ledger.Committed, false},
	} {
		found := &wire.Result{State: c.state, Content: &wire.Content{Records: c.found}}
		require.Equal(t, c.want, isOtherPayment(found, own), name)
	}
}

// A batch that uses one id throughout pays once, although all its contents race.
func TestBatchUnderOneID(t *testing.T) {
	const size = 5000
	w := newWorld(t, Options{})
	w.useTickets()
	w.connect(1, 4)
	records, origins := make([]ledger.Record, size), make([]Origin, size)
	for i := range records {
		from := uint64(1 + i%2*10)
		records[i], origins[i] = record(w.id("a"), from, from+1, uint64(1+i)), Chosen
	}

	op := w.e.TransferBatch(records, origins)
	w.ops[op], w.batches[op] = "batch", true
	w.live(20)

	out := w.out.String()
	require.Equal(t, 1, strings.Count(out, " committed"))
	require.Equal(t, size-1, strings.Count(out, "id_conflict"))
	require.Empty(t, w.e.wave.repeating)
	require.Zero(t, w.e.InFlight())
}
