package sim

import (
	"fmt"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// If a payer lacks funds while other transfers are prepared on its account, the shard does not
// refuse at once, because those transfers may yet free or bring the money. It defers its vote and
// settles them: it asks their other participants, and finishes those that are decided
// (docs/internals/protocol/refusals.md).
//
// A leader that forgot a deferred transfer would cause only a timeout, which is acceptable during
// faults. This file therefore provokes deferrals at the end of the liveness phase, and requires
// definite outcomes. The only excuse is a slow leader: a server that has led while linger.go kept
// it slow or intermittently reachable.

// lastUs is the time limit for sendLastTransfers, which sends the last transfers of a run. It is
// slightly more than a client's deadline.
const lastUs = 5 * second

// lastRound tracks the transfers that sendLastTransfers has sent.
type lastRound struct {
	sent    []*content
	open    int                 // number of unanswered transfers
	unknown []ledger.TransferID // transfers without a definite outcome because of a slow leader
}

// sendLastTransfers checks that deferred transfers make progress on an idle bank. On each shard,
// the first client spends all the money of the richest account twice, concurrently. The second
// transfer is deferred until the first is settled. Each must commit or be refused for insufficient
// funds, and must not time out.
func (l *workload) sendLastTransfers() {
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

// richest returns the founding account of a shard that can spend the most, and that amount.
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

// checkLastTransfer checks the outcome of a transfer of sendLastTransfers.
func (l *workload) checkLastTransfer(s *submission, r *session.Result) {
	if l.last.open == 0 {
		return
	}
	l.last.open--
	if l.w.nemesis.hadSlowLeader(l.awaitedShards(s.content)...) {
		if !definite(r) {
			l.last.unknown = append(l.last.unknown, s.id)
		}
		return // with a slow leader, any outcome is acceptable
	}
	if r.Decision != txn.DecidedCommitted && (r.Decision != txn.DecidedAborted || r.Reason != ledger.ReasonInsufficientFunds) {
		l.w.fail(CheckProgress, "%s must commit or lack funds on an idle bank, but its outcome is %s %s: %s", s.name(), r.Decision, reasonText(r.Reason), r.Detail)
	}
}

// awaitedShards returns the shards that can delay k, a transfer of sendLastTransfers. These are k's
// participants and, because k may be deferred, the participants of the transfers that pay into k's
// payer. With Options.IDCheck, any shard can delay k: the client first asks every shard whether the
// id is in use, and waits for all answers.
func (l *workload) awaitedShards(k *content) []shard.ID {
	awaited := slices.Clone(k.participants)
	for _, other := range l.last.sent {
		if other.Credit == k.Debit {
			awaited = append(awaited, other.participants...)
		}
	}
	if l.w.o.IDCheck {
		for _, c := range l.w.topology.Clusters {
			awaited = append(awaited, c.Shard)
		}
	}
	return awaited
}

// definite reports whether a result is committed or aborted.
func definite(r *session.Result) bool {
	return r.Decision == txn.DecidedCommitted || r.Decision == txn.DecidedAborted
}

// askAgain runs once all servers are healthy. It resolves the last transfers that slow leaders left
// without an outcome, and repeats the audit of resolveAll if that audit failed. This time, all
// these requests must succeed.
func (l *workload) askAgain() {
	l.finalRequestsLeft += len(l.last.unknown)
	l.pending, l.last.unknown = append(l.pending, l.last.unknown...), nil
	if l.unaudited {
		l.finalRequestsLeft++
		l.audit(l.w.clients[0])
	}
	l.resolveMore()
}

func (l *workload) lastEnded() bool { return l.last.open == 0 }

func (l *workload) lastOpen() string {
	return fmt.Sprintf("%d transfers were not answered", l.last.open)
}
