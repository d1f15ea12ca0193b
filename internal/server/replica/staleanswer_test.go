package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// TestEarlierNoneDoesNotServeALaterRead delays C2's answer that it has not voted. C2 then votes, so
// the transfer is committed before a second read begins, and that read must show it.
func TestEarlierNoneDoesNotServeALaterRead(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
	b.prepare(1, rec)

	// Hold back C2's answer to the first read.
	var delayed []envelope
	b.drop = func(l envelope) bool {
		reply, ok := l.m.(*wire.Reply)
		if !ok || len(reply.Results) == 0 {
			return false
		}
		delayed = append(delayed, l)
		return true
	}
	earlier := b.startRead(3)
	b.until("C2 has answered", 20, func() bool { return len(delayed) > 0 })

	// C2 votes, a second read begins, and the old answer arrives. It serves the first read.
	b.dropInquiries()
	wantResult(t, b.prepare(2, rec), "prepared")
	later := b.startRead(3)
	b.bus = append(b.bus, delayed...)
	b.settle()
	wantRead(t, b.onlyReply(earlier), sums{credits: 10, pendingDebits: 1})

	// The second read waits for a new answer.
	b.drop = nil
	b.until("the later read is answered", 50, func() bool { return len(b.replies[later]) > 0 })
	wantRead(t, b.onlyReply(later), sums{credits: 10, debits: 1})
}

// TestDeposedLeaderConfirmsNoAudit pauses a leader that withholds results. Its successor voids the
// audit, so the old leader must not confirm that the shard still withholds.
func TestDeposedLeaderConfirmsNoAudit(t *testing.T) {
	b := newBank(t).boot()
	number := b.barrier(2)
	old := b.leader(2)
	paused := b.replicas[old]
	b.kill(old)
	b.waitLeaders(2)
	b.auditStep(2, wire.AuditVoid, number)
	b.wantAudit(b.auditStep(2, wire.AuditConfirm, number), ledger.ResultVoid)

	b.replicas[old] = paused
	r := b.ask(old, &wire.AuditRequest{Step: wire.AuditConfirm, Number: number})
	require.Equal(t, wire.StatusNotLeader, r.Status)
}

// TestUnconfirmedLeaderRaisesNoAlarm answers a new leader's greeting with an entry that it has not
// applied yet. No data is lost: the leader catches up once it reaches its followers.
func TestUnconfirmedLeaderRaisesNoAlarm(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
	old := b.leader(1)

	// The followers log the vote, but do not learn that it is committed.
	b.drop = func(l envelope) bool {
		_, voted := b.replicas[old].state.Lookup(rec.ID())
		return voted && l.from == old
	}
	votes := b.prepare(2, rec).Blocks
	votes = append(votes, b.prepare(1, rec).Blocks...)
	b.finish(2, votes...)
	b.kill(old)

	// The new leader reaches C2, but not its own follower.
	var known ledger.EntryID
	b.drop = func(l envelope) bool {
		m, ok := l.m.(*wire.GreetReply)
		if ok && m.Shard == 2 && m.State == wire.GreetAnswered {
			known = m.Witness.Newest
		}
		return wire.TypeOf(l.m) == wire.TypeRaft && l.from == b.leader(1)
	}
	b.until("C2 has answered the greeting", 200, func() bool { return known.Index > 0 })
	require.Empty(t, b.alarms, "false alarm")
	applied, _ := b.replicas[b.leader(1)].state.Applied()
	require.Less(t, applied, known.Index)

	// It catches up, and accepts the answer.
	b.drop = nil
	b.until("the leader has accepted the answer", 200, func() bool {
		lead := b.replicas[b.leader(1)]
		return lead != nil && lead.greeted(2)
	})
	b.wantAlarm(1, false)
}
