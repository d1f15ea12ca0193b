package replica

import (
	"encoding/binary"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// manyTransfers returns n transfers with consecutive ids, starting at first.
func manyTransfers(first, n int, from, to shard.Account, amount uint64) (recs []ledger.Record) {
	for i := range n {
		var id ledger.TransferID
		binary.BigEndian.PutUint32(id[12:], uint32(first+i))
		recs = append(recs, ledger.Transfer{ID: id, Debit: from, Credit: to, Amount: ledger.Units(amount)}.Record())
	}
	return recs
}

// hotBank returns a bank and the leader of C1, on which n transfers from C2 to account 3 are
// prepared. C2 is cut off, so they cannot be settled.
func hotBank(t *testing.T, n int) (*bank, *Replica) {
	b := newBank(t).boot()
	for first := 1000; first < 1000+n; first += 2000 {
		m := &wire.PrepareRequest{Records: manyTransfers(first, 2000, 1003, 3, 1)}
		for i := range m.Records {
			m.Digests = append(m.Digests, ledger.DigestOf(m.Records[i]))
		}
		b.ask(b.leader(1), m)
	}
	for _, s := range b.topology.Cluster(2).Servers {
		b.cut[s.ID] = true
	}
	return b, b.replicas[b.leader(1)]
}

// A batch of 4,000 transfers lacks funds on an account with 4,000 prepared credits. The leader must
// not track every pair of a deferred transfer and a credit.
func TestDeferralsOnAHotAccountAreNotQuadratic(t *testing.T) {
	b, lead := hotBank(t, 4000)
	b.call(b.leader(1), &wire.TransferRequest{Records: manyTransfers(1<<30, 4000, 3, 4, 100)})
	b.settle()
	pairs := 0
	for s := range lead.settling.waits {
		pairs += len(s.Transfers)
	}
	if pairs > 2_000_000 {
		t.Errorf("4000 transfers without funds wait for %d transfers", pairs)
	}
}

// A replica that resumes from a fetched checkpoint during an audit still answers the requests whose
// replies it was withholding.
func TestWithheldRepliesSurviveACheckpointInstall(t *testing.T) {
	b := newBank(t).boot()
	b.barrier(1)
	b.tick(1)
	follower := b.leader(1)%3 + 1
	n := b.call(follower, &wire.BalanceRequest{Accounts: []shard.Account{3}})
	b.settle()
	b.wantNoReply("a read while an audit runs", n)
	old := b.replicas[follower]
	b.take(follower, old.Retire())
	b.start(follower)
	b.replicas[follower].InheritFrom(old)
	b.tick(200)
	b.onlyReply(n)
}
