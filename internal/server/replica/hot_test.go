package replica

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// transfers describes count equal transfers with consecutive ids.
type transfers struct {
	firstID, count int
	from, to       shard.Account
	amount         uint64
}

func (x transfers) records() (recs []ledger.Record) {
	for i := range x.count {
		var id ledger.TransferID
		binary.BigEndian.PutUint32(id[12:], uint32(x.firstID+i))
		recs = append(recs, ledger.Transfer{ID: id, Debit: x.from, Credit: x.to, Amount: ledger.Units(x.amount)}.Record())
	}
	return recs
}

// hotBank returns a bank and the leader of C1, on which n transfers from C2 to account 3 are
// prepared. C2 is cut off, so they cannot be settled.
func hotBank(t *testing.T, n int) (*bank, *Replica) {
	b := newBank(t).boot()
	for first := 1000; first < 1000+n; first += 2000 {
		m := &wire.PrepareRequest{Records: transfers{firstID: first, count: 2000, from: 1003, to: 3, amount: 1}.records()}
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
	unfunded := transfers{firstID: 1 << 30, count: 4000, from: 3, to: 4, amount: 100}
	b.call(b.leader(1), transferOf(unfunded.records()...))
	b.settle()
	pairs := 0
	for s := range lead.settling.waits {
		pairs += len(s.Transfers)
	}
	require.LessOrEqual(t, pairs, 2_000_000)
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
