package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// A slow CANCEL is resent, and C1 answers both copies. The cancellation is not complete then: C2
// has no tombstone yet, so it could still apply the transfer.
func TestTwoAnswersOfOneShardAreOneTombstone(t *testing.T) {
	w := newWorld(t, Options{})
	w.connect(1, 4)
	w.ops[w.e.Cancel(w.id("a"))] = "a"
	w.flush()
	w.arrive()
	w.answer()
	w.flush() // CANCEL to both

	// Wait until CANCEL is resent, and deliver both copies to C1.
	for range 120 {
		w.e.Tick()
		w.flush()
	}
	w.arrive(1)
	require.GreaterOrEqual(t, len(w.replies), 2)

	// The cancellation ends only when C2 has answered too.
	w.answer(1)
	w.flush()
	require.NotContains(t, w.out.String(), "done a", "cancelled without a tombstone in C2")
	w.run()
	require.Contains(t, w.out.String(), "done a aborted cancelled", "not cancelled in the end")
}

// answerSent answers every request that is in flight with reply, instead of asking the bank.
func (w *world) answerSent(reply wire.Reply) {
	for _, f := range w.sent {
		r := reply
		r.Request = wire.HeaderOf(f.m).Request
		w.e.StepReply(f.to, &r)
	}
	w.sent = nil
}

func TestRefuseCancelsBeforeTheUpgrade(t *testing.T) {
	w := newWorld(t, Options{})
	w.connect(1, 4)
	w.ops[w.e.Refuse(w.id("a"), ledger.ReasonNoAccount)] = "a"
	w.flush()
	w.arrive()
	w.answer()
	w.flush()

	// The servers reject the request, as they do before the upgrade.
	w.answerSent(wire.Reply{Status: wire.StatusBadRequest})
	w.live(50)

	// They record a cancellation instead, and the caller still gets its own reason.
	o, _ := w.bank.State(2).Lookup(w.id("a"))
	require.Equal(t, ledger.ReasonCancelled, o.Reason)
	require.Contains(t, w.out.String(), "done a aborted no_account")
}

// TestDroppedDeferral: a transfer that its shard has stopped deferring is sent again if there is
// time. Otherwise it is reported as not applied, and its id stays unused.
func TestDroppedDeferral(t *testing.T) {
	for deadline, want := range map[uint64]string{300: "done a unavailable", 1000: "done a committed"} {
		w := newWorld(t, Options{DeadlineTicks: deadline, AnswerTicks: 1000})
		w.connect(1, 4)
		w.ops[w.e.Transfer(ledger.Operation{record(w.id("a"), 1, 2, 1)}, Generated)] = "a"
		w.flush()
		for range wire.DeferMs / 10 {
			w.e.Tick()
		}
		w.answerSent(wire.Reply{Status: wire.StatusOK, Results: []wire.Result{{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut}}})
		w.live(200)
		out := w.out.String()
		require.Contains(t, out, want, "deadline %d", deadline)
		require.NotContains(t, out, "INQUIRE", "deadline %d", deadline)
	}
}

// The parent still keeps the id of a vote that moved to its child. That is not an outcome, so the
// transfer can be sent again.
func TestMovedVoteThatARestoreDiscarded(t *testing.T) {
	w := newWorld(t, Options{})
	w.connect(1, 4)
	w.ops[w.e.Resolve(w.id("a"))] = "a"
	w.flush()

	// C1 answers that the vote has moved, and C2 does not know the id.
	for _, f := range w.sent {
		res := wire.Result{Code: ledger.ResultState}
		if f.to == 1 {
			res.State, res.Reason, res.Content = ledger.Aborted, ledger.ReasonMoved, &wire.Content{Digest: ledger.Digest{1}}
		}
		w.e.StepReply(f.to, &wire.Reply{Request: wire.HeaderOf(f.m).Request, Status: wire.StatusOK, Results: []wire.Result{res}})
	}
	w.sent = nil
	w.run()

	// The id stays unused.
	out := w.out.String()
	require.Contains(t, out, "done a not found")
	require.NotContains(t, out, "CANCEL")
}
