package session

import (
	"strings"
	"testing"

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
	for range 120 {
		w.e.Tick()
		w.flush()
	}
	w.arrive(1)
	if len(w.replies) < 2 {
		t.Fatalf("want a copy of CANCEL, got %d replies\n%s", len(w.replies), w.out.String())
	}
	w.answer(1)
	w.flush()
	if strings.Contains(w.out.String(), "done a") {
		t.Fatalf("cancelled without a tombstone in C2:\n%s", w.out.String())
	}
	w.run()
	if !strings.Contains(w.out.String(), "done a aborted cancelled") {
		t.Errorf("not cancelled in the end:\n%s", w.out.String())
	}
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
	w.answerSent(wire.Reply{Status: wire.StatusBadRequest})
	w.live(50)
	if o, _ := w.bank.State(2).Lookup(w.id("a")); o.Reason != ledger.ReasonCancelled || !strings.Contains(w.out.String(), "done a aborted no_account") {
		t.Errorf("C2 recorded %s:\n%s", o.Reason, w.out.String())
	}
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
		if out := w.out.String(); !strings.Contains(out, want) || strings.Contains(out, "INQUIRE") {
			t.Errorf("deadline %d: want %q without an inquiry:\n%s", deadline, want, out)
		}
	}
}

// The parent still keeps the id of a vote that moved to its child. That is not an outcome, so the
// transfer can be sent again.
func TestMovedVoteThatARestoreDiscarded(t *testing.T) {
	w := newWorld(t, Options{})
	w.connect(1, 4)
	w.ops[w.e.Resolve(w.id("a"))] = "a"
	w.flush()
	for _, f := range w.sent {
		res := wire.Result{Code: ledger.ResultState}
		if f.to == 1 {
			res.State, res.Reason, res.Content = ledger.Aborted, ledger.ReasonMoved, &wire.Content{Digest: ledger.Digest{1}}
		}
		w.e.StepReply(f.to, &wire.Reply{Request: wire.HeaderOf(f.m).Request, Status: wire.StatusOK, Results: []wire.Result{res}})
	}
	w.sent = nil
	w.run()
	if out := w.out.String(); !strings.Contains(out, "done a not found") || strings.Contains(out, "CANCEL") {
		t.Errorf("want the id to stay unused:\n%s", out)
	}
}
