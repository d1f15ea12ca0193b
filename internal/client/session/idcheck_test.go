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

// A batch that uses one id throughout pays once, and leaves no claim behind, whether its transfers
// are answered or are given up while they wait in line.
func TestBatchUnderOneID(t *testing.T) {
	const size = 20_000
	w := newWorld(t, Options{})
	w.connect(1, 4)
	records, origins := make([]ledger.Record, size), make([]Origin, size)
	for i := range records {
		from := uint64(1 + i%2*10)
		records[i], origins[i] = record(w.id("a"), from, from+1, uint64(1+i)), Chosen
	}

	// While the batch runs, the id has one claim.
	op := w.e.TransferBatch(records, origins)
	w.ops[op], w.batches[op] = "batch", true
	w.live(5)
	require.Len(t, w.e.claims, 1)

	// Afterwards one transfer has committed, and nothing is left.
	w.e.Abandon(op)
	w.live(5)
	out := w.out.String()
	require.Equal(t, 1, strings.Count(out, " committed"))
	require.Contains(t, out, "id_conflict")
	require.Empty(t, w.e.claims)
	require.Zero(t, w.e.InFlight())
}

// A new placement table ends a transfer that is pinned to the old table. Its id passes to the next
// waiting transfer, which is then rerouted. That transfer must still wait until every cluster has
// answered the id check.
func TestIDHandedOnAtASplit(t *testing.T) {
	w := newWorld(t, Options{})
	w.connect(1, 4)
	w.e.Pin(w.e.Transfer(ledger.Operation{record(w.id("a"), 3, 4, 1)}, Chosen), w.e.placement.Version())
	w.ops[w.e.Transfer(ledger.Operation{record(w.id("a"), 1, 2, 1)}, Chosen)] = "next"
	for _, line := range []string{"split C1", "spread", "hello 1", "live 5"} {
		f := strings.Fields(line)
		w.command(f[0], f[1:])
	}

	// The transfer is not sent while C3 cannot answer the check.
	out := w.out.String()
	require.Contains(t, out, "LOOKUP a (v2)")
	require.NotContains(t, out, "TRANSFER")
	w.connect(7, 8, 9)
	w.live(5)
	require.Contains(t, w.out.String(), "done next committed", "after C3 has answered")
}
