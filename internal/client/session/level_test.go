package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// TestLevelsDoNotShareARequest: a shard below a record's level refuses the whole request, which must
// not fail the ordinary transfers that were waiting with it.
func TestLevelsDoNotShareARequest(t *testing.T) {
	s := newSlowServer(0)
	s.e.Transfer(ledger.Operation{record(ledger.TransferID{1}, 1, 2, 1)}, Generated)
	s.e.Transfer(ledger.Operation{ledger.Transfer{ID: ledger.TransferID{2}, Debit: 1, UserData: ledger.MaxHoldEnd, Kind: ledger.KindExtend}.Record()}, Generated)
	s.e.Transfer(ledger.Operation{record(ledger.TransferID{3}, 1, 2, 1)}, Generated)
	s.tick(1)
	require.Equal(t, 3, s.waiting)
	for _, m := range s.queue {
		if ledger.Operation(m.Records).Level() == ledger.LevelFacts {
			require.LessOrEqual(t, len(m.Records), 1, "the extension shares a request with %d transfers", len(m.Records)-1)
		}
	}
}

// payersApart returns a world with all connections up, and a transfer in which both clusters pay.
func payersApart(t *testing.T, o Options) (*world, ledger.Operation) {
	w := newWorld(t, o)
	w.connect(1, 2, 3, 4, 5, 6)
	return w, ledger.Link(record(w.id("a"), 11, 2, 1), record(w.id("a"), 1, 2, 1))
}

func (w *world) raise(id shard.ID) {
	w.bank.Handle(w.bank.Leaders[id], &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.LevelFacts)}})
}

// TestTransferWaitsForEveryLevel: until all participants are upgraded no PREPARE is sent. The
// refusal stays final, and a new id commits afterwards, through the same engine.
func TestTransferWaitsForEveryLevel(t *testing.T) {
	w, op := payersApart(t, Options{})
	for _, next := range []shard.ID{1, 2} {
		w.e.Transfer(op, Generated)
		w.live(3)
		out := w.out.String()
		require.Contains(t, out, "payers_apart", "before %s is upgraded", next)
		require.NotContains(t, out, "PREPARE", "before %s is upgraded", next)
		w.out.Reset()
		w.raise(next)
	}

	// After the upgrade, the refused id stays refused.
	w.e.Transfer(op, Generated)
	w.live(5)
	out := w.out.String()
	require.Contains(t, out, "cancelled")
	require.NotContains(t, out, "committed")

	// A new id commits.
	w.e.Transfer(ledger.Link(record(w.id("b"), 11, 2, 1), record(w.id("b"), 1, 2, 1)), Generated)
	w.live(5)
	require.Contains(t, w.out.String(), "committed", "after the upgrade")
}

// TestCrashAfterAllPreparesInOrder: that crash point comes after the last payer shard's PREPARE.
func TestCrashAfterAllPreparesInOrder(t *testing.T) {
	w, op := payersApart(t, Options{CrashPoint: crashAfterAll})
	w.raise(1)
	w.raise(2)
	w.e.Transfer(op, Generated)
	w.live(5)
	require.Equal(t, 2, w.bank.Prepared())
	require.Contains(t, w.out.String(), "CRASH")
	require.NotContains(t, w.out.String(), "done")
}
