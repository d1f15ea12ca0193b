package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// TestEarlierNoneDoesNotServeALaterRead delays C2's answer that it has not voted. C2 then votes, so
// the transfer is committed before a second read begins, and that read must show it.
func TestEarlierNoneDoesNotServeALaterRead(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := record(1, 3, 1003, 1)
	b.prepare(1, rec)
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

	b.dropInquiries()
	wantResult(t, b.prepare(2, rec), "prepared")
	later := b.startRead(3)
	b.bus = append(b.bus, delayed...)
	b.settle()
	wantRead(t, b.onlyReply(earlier), 10, 0, 0, 1)

	b.drop = nil
	b.until("the later read is answered", 50, func() bool { return len(b.replies[later]) > 0 })
	wantRead(t, b.onlyReply(later), 10, 1, 0, 0)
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
	if r.Status != wire.StatusNotLeader {
		t.Errorf("the deposed leader answered status %d %+v, want NOT_LEADER", r.Status, r.Results)
	}
}

// TestUnconfirmedLeaderRaisesNoAlarm answers a new leader's greeting with an entry that it has not
// applied yet. No data is lost: the leader catches up once it reaches its followers.
func TestUnconfirmedLeaderRaisesNoAlarm(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := record(1, 3, 1003, 1)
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

	var known ledger.EntryID
	b.drop = func(l envelope) bool {
		m, ok := l.m.(*wire.GreetReply)
		if ok && m.Shard == 2 && m.State == wire.GreetAnswered {
			known = m.Witness.Newest
		}
		return wire.TypeOf(l.m) == wire.TypeRaft && l.from == b.leader(1)
	}
	b.until("C2 has answered the greeting", 200, func() bool { return known.Index > 0 })
	if len(b.alarms) > 0 {
		t.Fatalf("false alarm: %v", b.alarms)
	}
	if applied, _ := b.replicas[b.leader(1)].state.Applied(); applied >= known.Index {
		t.Fatalf("the new leader has applied entry %d, want it behind %d", applied, known.Index)
	}

	b.drop = nil
	b.until("the leader has accepted the answer", 200, func() bool {
		lead := b.replicas[b.leader(1)]
		return lead != nil && lead.greeted(2)
	})
	b.wantAlarm(1, false)
}
