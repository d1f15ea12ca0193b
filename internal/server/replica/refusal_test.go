package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// wantNoDefiniteRefusal checks that no reply has a status that means "definitely not appended". A
// status applies to every unanswered item of a request, so that would be false while the leader may
// still propose one of them.
func wantNoDefiniteRefusal(t *testing.T, replies []*wire.Reply) {
	t.Helper()
	for _, r := range replies {
		if r.Status != wire.StatusOK && r.Status != wire.StatusLost {
			t.Errorf("status %d refuses every open item, but one of them is still to be proposed", r.Status)
		}
	}
}

func TestBusyForOneDeferredItemDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t)
	b.limits.Deferred = 1
	b.boot()
	b.prepare(1, record(1, 3, 1003, 10))
	b.drop = func(l envelope) bool { _, ok := l.m.(*wire.InquireRequest); return ok }
	n := b.call(b.leader(1), &wire.TransferRequest{Records: []ledger.Record{record(2, 3, 4, 1), record(3, 3, 5, 1)}})
	b.settle()
	wantNoDefiniteRefusal(t, b.replies[n])
	b.drop = nil
	b.tick(6)
	if _, known := b.replicas[b.leader(1)].state.Lookup(id(2)); !known {
		t.Error("the deferred item was not proposed again")
	}
	wantNoDefiniteRefusal(t, b.replies[n])
}

func TestDroppedReproposalDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	b.prepare(1, record(1, 3, 1003, 10))
	b.prepare(1, record(2, 7, 2007, 10))
	b.drop = func(l envelope) bool { _, ok := l.m.(*wire.InquireRequest); return ok }
	n := b.call(lead, &wire.TransferRequest{Records: []ledger.Record{record(3, 3, 4, 1), record(4, 7, 8, 1)}})
	b.settle()
	// The first item's settlement ends while leadership is being handed over; the second's goes on.
	b.drop = func(l envelope) bool {
		_, isRaft := l.m.(*wire.Raft)
		return (isRaft && l.from <= 3) || (l.to >= 7 && l.from == lead)
	}
	b.replicas[lead].Group.TransferLeadership()
	b.tick(5)
	if len(b.replies[n]) == 0 {
		t.Fatal("the dropped proposal was not answered")
	}
	if len(b.replicas[lead].settling.waits) == 0 {
		t.Fatal("the second item no longer waits")
	}
	wantNoDefiniteRefusal(t, b.replies[n])
}

func TestStrongReadOfOneAccountManyTimes(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, record(1, 3, 1003, 1))
	b.drop = func(l envelope) bool { _, ok := l.m.(*wire.InquireRequest); return ok }
	b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3, 3, 3}})
	b.settle()
	b.drop = nil
	b.tick(6)
	if r := b.onlyReply(b.nextCall); len(r.Balances) != 3 || r.Balances[2].Account != 3 {
		t.Errorf("want three balances, got %+v", r)
	}
}

// Settling frees the funds for a deferred transfer. Before it is proposed again, a second debit
// reserves them, although another shard has already aborted that debit. The funds were never really
// unavailable, so the transfer must not be refused (models/justify.pml, BUG_ONCE).
func TestLateAbortedDebitDoesNotCauseARefusal(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	first, second := record(1, 3, 1003, 10), record(2, 3, 1004, 10)
	b.prepare(1, first)
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{first.ID()}})
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{second.ID()}})
	b.dropInquiries()
	n := b.call(lead, &wire.TransferRequest{Records: []ledger.Record{record(3, 3, 4, 10)}})
	b.settle()
	if len(b.replies[n]) != 0 {
		t.Fatalf("not deferred: %s", resultText(b.replies[n][0]))
	}
	// The second debit arrives while the first one's FINISH is being replicated, so it enters the
	// log before the deferred transfer is proposed again.
	no := txn.Vote{ID: first.ID(), Digest: ledger.DigestOf(first), Fact: ledger.FactAborted}
	b.call(lead, &wire.FinishRequest{Blocks: []txn.Block{b.keys.Sign(2, latest, []txn.Vote{no})}})
	inquiries, came := b.drop, false
	b.drop = func(l envelope) bool {
		if _, isRaft := l.m.(*wire.Raft); isRaft && l.from == lead && !came {
			came = true
			b.call(lead, prepareOf(second))
		}
		return inquiries(l)
	}
	b.settle()
	if len(b.replies[n]) != 0 {
		t.Fatalf("answered while the second debit holds the money: %s", resultText(b.replies[n][0]))
	}
	b.drop = nil
	b.tick(6)
	wantResult(t, b.onlyReply(n), "committed")
}

func TestDeferralsOfOneRequestAreBounded(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, record(1, 3, 1003, 10))
	lead := b.replicas[b.leader(1)]
	n := uint64(99)
	w := waiter{call: call{conn: 1, request: n}, hasCaller: true, deferrals: maxDeferrals}
	lead.deferItem(&deferral{op: ledger.Operation{record(2, 3, 4, 1)}, waiter: w}, &ledger.Result{Account: 3})
	b.settle()
	if r := b.onlyReply(n); len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer {
		t.Errorf("got %+v, want: not voted", r)
	}
}

// This is like TestDroppedReproposalDoesNotRefuseTheOthers, but settling frees the first item's
// funds, so it is proposed again without being marked as settled.
func TestDroppedFundedReproposalDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	b.prepare(1, record(1, 3, 1003, 10))
	b.prepare(1, record(2, 7, 2007, 10))
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{id(1)}}) // aborts the debit of account 3
	b.ask(b.leader(3), &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}}) // aborts the debit of account 7
	b.drop = func(l envelope) bool { _, ok := l.m.(*wire.InquireRequest); return ok }
	n := b.call(lead, &wire.TransferRequest{Records: []ledger.Record{record(3, 3, 4, 1), record(4, 7, 8, 1)}})
	b.settle()
	heard, moved := false, false
	b.drop = func(l envelope) bool {
		if r, ok := l.m.(*wire.Reply); ok && l.to == lead && r.Request != 0 {
			heard = true
		}
		if m, ok := l.m.(*wire.Raft); ok && l.from == lead {
			for _, raw := range m.Messages {
				var msg raftpb.Message
				if raw[0] == 1 && proto.Unmarshal(raw[1:], &msg) == nil && msg.GetType() == raftpb.MsgTimeoutNow {
					return true // keeps the leadership transfer pending
				}
				if raw[0] == 2 && heard && !moved { // an append, which carries the FINISH
					moved = true
					b.replicas[lead].Group.TransferLeadership()
				}
			}
		}
		return l.to >= 7 && l.from == lead
	}
	b.tick(5)
	if !moved {
		t.Fatal("the leadership transfer never started")
	}
	wantNoDefiniteRefusal(t, b.replies[n])
}

// TestDeferralIsBounded: while another shard is unreachable, deferred transfers are given up. They
// leave the queue and are not applied later.
func TestDeferralIsBounded(t *testing.T) {
	b := newBank(t).boot()
	lead := b.replicas[b.leader(1)]
	b.prepare(1, record(1, 3, 1003, 10))
	b.dropInquiries()
	n := b.call(b.leader(1), &wire.TransferRequest{Records: []ledger.Record{record(2, 3, 4, 1)}})
	b.settle()
	b.tick(deferTicks - 1)
	if len(b.replies[n]) != 0 {
		t.Fatalf("given up early: %s", resultText(b.replies[n][0]))
	}
	b.tick(giveUpEveryTicks + 1)
	if r := b.onlyReply(n); len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer || r.Results[0].Reason != ledger.ReasonTimedOut {
		t.Fatalf("got %+v, want: deferred, timed out", r)
	}
	if len(lead.settling.waits) != 0 {
		t.Errorf("%d answers still wait", len(lead.settling.waits))
	}
	b.drop = nil
	b.tick(200)
	if _, known := lead.state.Lookup(id(2)); known {
		t.Fatal("the transfer was decided after it was given up")
	}
	wantResult(t, b.transfer(record(2, 3, 4, 1)), "committed")
}
