package replica

import (
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

func inquiryOf(rec ledger.Record, parts ...shard.ID) wire.Inquiry {
	return wire.Inquiry{ID: rec.ID(), Digest: ledger.DigestOf(rec), Participants: parts}
}

func TestBadPoisonRefusesTheWholeRequest(t *testing.T) {
	b := newBank(t).boot()
	good, bad := record(1, 3, 1003, 4), record(2, 1003, 2003, 4)
	n := b.call(b.leader(1), &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{
		inquiryOf(good, 1, 2), inquiryOf(bad, 2, 3),
	}})
	b.settle()
	if r := b.onlyReply(n); r.Status != wire.StatusBadRequest {
		t.Fatalf("got %s, want BAD_REQUEST", resultText(r))
	}
	if _, known := b.replicas[b.leader(1)].state.Lookup(good.ID()); known {
		t.Error("a refused request wrote a tombstone")
	}
}

// TestPoisonedInquiriesShareNoBlock checks that votes share a block, and its MAC, only with votes of the
// same participants.
func TestPoisonedInquiriesShareNoBlock(t *testing.T) {
	b := newBank(t).boot()
	r := b.ask(b.leader(1), &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{
		inquiryOf(record(1, 3, 1003, 4), 1, 2), inquiryOf(record(2, 3, 2003, 4), 1, 3), inquiryOf(record(3, 5, 1005, 4), 1, 2),
	}})
	if len(r.Blocks) != 2 || len(r.Blocks[0].Votes) != 2 || len(r.Blocks[1].Votes) != 1 || r.Blocks[1].Votes[0].ID != id(2) {
		t.Errorf("want one block per participant set, got %+v", r.Blocks)
	}
}

func TestFinishIsRefusedOverTheInflightLimit(t *testing.T) {
	b := newBank(t)
	b.limits.InflightBytes = 1 << 10
	b.boot()
	rec := record(1, 3, 1003, 4)
	v1, v2 := b.prepare(1, rec), b.prepare(2, rec)
	lead := b.replicas[b.leader(1)]
	lead.queue.bytes += 2<<10 + 1 // pretend that more than twice the limit is in flight
	m := &wire.FinishRequest{Blocks: []txn.Block{v1.Blocks[0], v2.Blocks[0]}}
	if r := b.ask(b.leader(1), m); r.Status != wire.StatusBusy {
		t.Fatalf("got %s, want BUSY", resultText(r))
	}
	// The client does not retry. Recovery finishes the transfer, although the limit is still
	// exceeded.
	b.tick(int(txn.DefaultTiming.InquireTicks) + 5)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
}

func TestLostDataAlarmOutlivesItsLeader(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	late := lead%3 + 1
	b.kill(late)
	rec := record(1, 3, 1003, 4)
	yes := []txn.Vote{{ID: rec.ID(), Digest: ledger.DigestOf(rec), Fact: ledger.FactYes}}
	b.ask(lead, &wire.FinishRequest{Blocks: []txn.Block{b.keys.Sign(1, latest, yes), b.keys.Sign(2, latest, yes)}})
	b.tick(1)
	b.kill(lead)
	b.start(late) // it was down when the alarm was raised
	b.tick(21)
	for _, s := range b.topology.Cluster(1).Servers {
		if r := b.replicas[s.ID]; r != nil && !strings.Contains(r.status().Note, "lost data") {
			t.Errorf("server %d does not show the alarm", s.ID)
		}
	}
	b.tick(4 * raftgroup.ElectionTicks)
	for s := range b.replicas {
		if _, c, _ := b.topology.Server(s); c.Shard != 1 {
			continue
		}
		r := b.ask(s, &wire.TransferRequest{Records: []ledger.Record{record(2, 1, 2, 1)}})
		if r.Status != wire.StatusNotReady || !strings.Contains(r.Text, "lost data") {
			t.Errorf("server %d serves: status %d %q", s, r.Status, r.Text)
		}
	}
	if n := b.leader(1); n != 0 {
		t.Errorf("server %d leads with an alarm", n)
	}
	wantResult(t, b.transfer(record(3, 1001, 1002, 1)), "committed")
	// Another shard's server cannot stop this one.
	b.replicas[b.leader(2)].StepPeer(lead, &wire.Reply{Status: wire.StatusNotReady, Text: "lost data: not yours"})
	wantResult(t, b.transfer(record(4, 1001, 1002, 1)), "committed")
	// The alarm is saved on disk, so it survives a restart.
	if b.alarms[late] == "" || b.alarms[late] != b.alarms[lead] {
		t.Errorf("to be kept on disk: %q at server %d, %q at server %d", b.alarms[lead], lead, b.alarms[late], late)
	}
	b.kill(late)
	b.start(late)
	if note := b.replicas[late].status().Note; !strings.Contains(note, "lost data") {
		t.Errorf("after a restart: %q", note)
	}
}
