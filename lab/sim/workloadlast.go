package sim

import (
	"fmt"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// lastUs bounds the last transfers: a client's deadline, and a little more.
const lastUs = 5 * second

// lastRound is the state of the last transfers.
type lastRound struct {
	sent    []*content
	open    int                 // how many are not answered yet
	unknown []ledger.TransferID // those whose outcome a late leader has left unknown
}

// lastTransfers lets the first client spend the whole of one account in each shard, twice at once, on the bank
// at rest. The second transfer has to be deferred until the first is settled; both must be answered by what the
// accounts hold, and not by a deadline.
func (l *workload) lastTransfers() {
	c := l.w.clients[0]
	shards := withAccounts(l.w.topology)
	if !c.up || len(shards) < 2 {
		return
	}
	for i := range shards {
		from, left := l.richest(shards[i].Shard)
		if left.IsZero() {
			continue
		}
		for range 2 {
			r := ledger.Transfer{
				ID: l.newID(), Debit: from, Credit: shards[(i+1)%len(shards)].Range.First, Amount: left,
			}.Record()
			k := l.content(r)
			l.last.sent = append(l.last.sent, k)
			l.last.open++
			l.submit(c, k)
		}
	}
}

// richest returns the account of a shard that can spend most.
func (l *workload) richest(id shard.ID) (richest shard.Account, left ledger.Amount) {
	r := l.w.topology.Cluster(id).Range
	for a := r.First; a <= r.Last; a++ {
		account, _ := l.w.check.truth(id).state.Account(a)
		if can := account.Spendable(); can.Cmp(left) > 0 {
			richest, left = a, can
		}
	}
	return richest, left
}

// lastDone takes the outcome of one of the last transfers.
func (l *workload) lastDone(s *submission, r *session.Result) {
	if l.last.open == 0 {
		return
	}
	l.last.open--
	if l.w.nemesis.lateLeader(l.awaitedShards(s.content)...) {
		if !definite(r) {
			l.last.unknown = append(l.last.unknown, s.id)
		}
		return // whatever it is
	}
	if r.Decision != txn.DecidedCommitted && (r.Decision != txn.DecidedAborted || r.Reason != ledger.ReasonInsufficientFunds) {
		l.w.fail(CheckProgress, "%s on a bank at rest: told %s %s: %s", s.name(), r.Decision, reasonText(r.Reason), r.Detail)
	}
}

// awaitedShards returns the shards whose answers one of the last transfers may wait for. If it is
// deferred, those include the shards of the transfers that pay into its payer's account. The id check
// asks every shard, for up to half of the deadline.
func (l *workload) awaitedShards(k *content) []shard.ID {
	awaited := slices.Clone(k.parts)
	for _, other := range l.last.sent {
		if other.Credit == k.Debit {
			awaited = append(awaited, other.parts...)
		}
	}
	if l.w.o.IDCheck {
		for _, c := range l.w.topology.Clusters {
			awaited = append(awaited, c.Shard)
		}
	}
	return awaited
}

// definite says whether a result tells what became of a transfer.
func definite(r *session.Result) bool {
	return r.Decision == txn.DecidedCommitted || r.Decision == txn.DecidedAborted
}

// askAgain asks, when nothing is in trouble any more, for what late leaders have left open: the outcomes of last transfers, and the
// audit of resolveAll. Now a definite answer is demanded.
func (l *workload) askAgain() {
	l.open += len(l.last.unknown)
	l.pending, l.last.unknown = append(l.pending, l.last.unknown...), nil
	if l.unaudited {
		l.open++
		l.audit(l.w.clients[0])
	}
	l.resolveMore()
}

func (l *workload) lastEnded() bool { return l.last.open == 0 }

func (l *workload) lastOpen() string {
	return fmt.Sprintf("%d transfers were not answered", l.last.open)
}
