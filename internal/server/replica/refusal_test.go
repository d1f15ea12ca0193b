package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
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
		require.Contains(t, []wire.Status{wire.StatusOK, wire.StatusLost}, r.Status)
	}
}

func TestBusyForOneDeferredItemDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t)
	b.limits.Deferred = 1
	b.boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.dropInquiries()

	// Both items need the reserved funds, but only one can be deferred.
	n := b.call(b.leader(1), transferOf(
		transfer{id: 2, from: 3, to: 4, amount: 1}.record(),
		transfer{id: 3, from: 3, to: 5, amount: 1}.record(),
	))
	b.settle()
	wantNoDefiniteRefusal(t, b.replies[n])

	// That one is proposed again once C2 answers.
	b.drop = nil
	b.tick(6)
	_, known := b.replicas[b.leader(1)].state.Lookup(id(2))
	require.True(t, known, "the deferred item was not proposed again")
	wantNoDefiniteRefusal(t, b.replies[n])
}

func TestDroppedReproposalDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.prepare(1, transfer{id: 2, from: 7, to: 2007, amount: 10}.record())
	b.dropInquiries()
	n := b.call(lead, transferOf(
		transfer{id: 3, from: 3, to: 4, amount: 1}.record(),
		transfer{id: 4, from: 7, to: 8, amount: 1}.record(),
	))
	b.settle()

	// The first item's settlement ends while leadership is being handed over; the second's goes on.
	b.drop = func(l envelope) bool {
		_, isRaft := l.m.(*wire.Raft)
		return (isRaft && l.from <= 3) || (l.to >= 7 && l.from == lead)
	}
	b.replicas[lead].Group.TransferLeadership()
	b.tick(5)
	require.NotEmpty(t, b.replies[n], "the dropped proposal was not answered")
	require.NotEmpty(t, b.replicas[lead].settling.waits, "the second item no longer waits")
	wantNoDefiniteRefusal(t, b.replies[n])
}

func TestStrongReadOfOneAccountManyTimes(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	b.dropInquiries()
	b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3, 3, 3}})
	b.settle()
	b.drop = nil
	b.tick(6)
	r := b.onlyReply(b.nextCall)
	require.Len(t, r.Balances, 3)
	require.Equal(t, shard.Account(3), r.Balances[2].Account)
}

// Settling frees the funds for a deferred transfer. Before it is proposed again, a second debit
// reserves them, although another shard has already aborted that debit. The funds were never really
// unavailable, so the transfer must not be refused (models/justify.pml, BUG_ONCE).
func TestLateAbortedDebitDoesNotCauseARefusal(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	first := transfer{id: 1, from: 3, to: 1003, amount: 10}.record()
	second := transfer{id: 2, from: 3, to: 1004, amount: 10}.record()
	b.prepare(1, first)
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{first.ID()}})
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{second.ID()}})
	b.dropInquiries()
	n := b.call(lead, transferOf(transfer{id: 3, from: 3, to: 4, amount: 10}.record()))
	b.settle()
	require.Empty(t, b.replies[n], "not deferred")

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
	require.Empty(t, b.replies[n], "answered while the second debit holds the money")

	// C2's answer frees the funds again.
	b.drop = nil
	b.tick(6)
	wantResult(t, b.onlyReply(n), "committed")
}

func TestDeferralsOfOneRequestAreBounded(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	lead := b.replicas[b.leader(1)]
	n := uint64(99)
	w := waiter{call: call{conn: 1, request: n}, hasCaller: true, deferrals: maxDeferrals}
	lead.deferItem(&deferral{op: ledger.Operation{transfer{id: 2, from: 3, to: 4, amount: 1}.record()}, waiter: w}, &ledger.Result{Account: 3})
	b.settle()
	r := b.onlyReply(n)
	require.Len(t, r.Results, 1)
	require.Equal(t, ledger.ResultDefer, r.Results[0].Code)
}

// This is like TestDroppedReproposalDoesNotRefuseTheOthers, but settling frees the first item's
// funds, so it is proposed again without being marked as settled.
func TestDroppedFundedReproposalDoesNotRefuseTheOthers(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.prepare(1, transfer{id: 2, from: 7, to: 2007, amount: 10}.record())
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{id(1)}}) // aborts the debit of account 3
	b.ask(b.leader(3), &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}}) // aborts the debit of account 7
	b.dropInquiries()
	n := b.call(lead, transferOf(
		transfer{id: 3, from: 3, to: 4, amount: 1}.record(),
		transfer{id: 4, from: 7, to: 8, amount: 1}.record(),
	))
	b.settle()

	// Start a leadership transfer while the first debit's FINISH is replicated. C3 stays
	// unreachable, so the second item keeps waiting.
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
	require.True(t, moved, "the leadership transfer never started")
	wantNoDefiniteRefusal(t, b.replies[n])
}

// TestDeferralIsBounded: while another shard is unreachable, deferred transfers are given up. They
// leave the queue and are not applied later.
func TestDeferralIsBounded(t *testing.T) {
	b := newBank(t).boot()
	lead := b.replicas[b.leader(1)]
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.dropInquiries()

	// A transfer of the reserved funds waits for deferTicks.
	n := b.call(b.leader(1), transferOf(transfer{id: 2, from: 3, to: 4, amount: 1}.record()))
	b.settle()
	b.tick(deferTicks - 1)
	require.Empty(t, b.replies[n], "given up early")

	// It is then given up.
	b.tick(giveUpEveryTicks + 1)
	r := b.onlyReply(n)
	require.Len(t, r.Results, 1)
	require.Equal(t, ledger.ResultDefer, r.Results[0].Code)
	require.Equal(t, ledger.ReasonTimedOut, r.Results[0].Reason)
	require.Empty(t, lead.settling.waits)

	// It is not applied when C2 is back, so its id is still free.
	b.drop = nil
	b.tick(200)
	_, known := lead.state.Lookup(id(2))
	require.False(t, known, "the transfer was decided after it was given up")
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: 4, amount: 1}.record()), "committed")
}
