package replica

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// Deferred transfers, strong reads and audit subtotals all depend on the outcomes of transfers that
// are prepared on this shard. They wait while the leader settles those transfers: its
// txn.Participant asks the other shards about them, and finishes the ones that are decided.
// Settling never forces an outcome, so it can also find that a transfer is still undecided. See
// docs/internals/protocol/reads.md, refusals.md and audits.md.

// settleReadTicks is how long a strong read waits for other shards before it gets BUSY.
const settleReadTicks = 100

// giveUpEveryTicks is how often the leader checks for waits that have timed out.
const giveUpEveryTicks = 5

// maxSettles bounds the total number of transfers that reads wait for. A transfer counts once for
// each read. Bounding the reads is not enough, because one account can have many prepared
// transfers.
const maxSettles = 100_000

// maxDeferredFor is like maxSettles, for deferred transfers (defer.go). It is higher because many
// of them may wait for the same large set of transfers.
const maxDeferredFor = 1_000_000

// settleKind is the kind of request that waits for a settlement. Each kind has its own limits.
type settleKind uint8

const (
	settleDeferral settleKind = iota
	settleRead
	settleAudit
	settleKinds
)

// settleWait is a request that waits for a settlement.
type settleWait struct {
	kind  settleKind
	call  call
	since uint64 // tick at which the wait began
	done  func(*txn.Settlement)
	// giveUp is called instead of done once the wait has lasted timeoutTicks, or if a shard that it
	// needs is silent. It gets that shard, or 0. If it is nil, the wait has no limit.
	giveUp       func(silent shard.ID)
	timeoutTicks uint64
	// anyFinished waits until one of the transfers is finished, even if all are undecided now.
	anyFinished bool
}

// settling tracks the requests that wait for settlements. It is empty on a follower.
type settling struct {
	waits     map[*txn.Settlement]*settleWait
	count     [settleKinds]int // number of waits of each kind
	transfers [settleKinds]int // sum over those waits of the transfers in each
}

func (s *settling) init() { s.waits = map[*txn.Settlement]*settleWait{} }

// take removes and returns the wait for a settlement, or nil if it has been dropped.
func (s *settling) take(of *txn.Settlement) *settleWait {
	w := s.waits[of]
	if w != nil {
		delete(s.waits, of)
		s.count[w.kind]--
		s.transfers[w.kind] -= len(of.Transfers)
	}
	return w
}

// oldestFirst returns the awaited settlements in the order in which they were started.
func (s *settling) oldestFirst() []*txn.Settlement {
	return slices.SortedFunc(maps.Keys(s.waits), func(a, b *txn.Settlement) int { return cmp.Compare(a.Seq, b.Seq) })
}

// calls returns the waiting requests, oldest first.
func (s *settling) calls() (calls []call) {
	for _, of := range s.oldestFirst() {
		calls = append(calls, s.waits[of].call)
	}
	return calls
}

// drop discards all waits and returns their requests.
func (s *settling) drop() []call {
	calls := s.calls()
	*s = settling{}
	s.init()
	return calls
}

// settle starts to settle the given prepared transfers. w.done is called once each of them is
// finished or was found to be undecided. Only a leader can settle, so a follower replies
// NOT_LEADER.
func (r *Replica) settle(prepared []ledger.TransferID, w *settleWait) {
	if r.lead.participant == nil {
		r.answers.status(w.call, wire.StatusNotLeader, "")
		return
	}
	if silent := r.lead.participant.ProbeSilent(prepared); silent != 0 && w.giveUp != nil {
		invariant.Sometimes("replica: refused to wait for a silent shard")
		w.giveUp(silent)
		return
	}
	s := &r.settling
	w.since = r.Group.Now()
	if w.anyFinished {
		s.waits[r.lead.participant.AwaitAny(prepared)] = w
	} else {
		s.waits[r.lead.participant.Settle(prepared)] = w
	}
	s.count[w.kind]++
	s.transfers[w.kind] += len(prepared)
}

// settlePrepared settles, for a read, the transfers that are now prepared on any of the accounts,
// and then calls answer.
func (r *Replica) settlePrepared(c call, accounts []shard.Account, answer func(*txn.Settlement)) {
	if !r.canSettle(c) {
		return
	}
	r.settleForRead(c, r.preparedOn(accounts), answer)
}

// preparedOn returns the transfers that are prepared on any of the accounts, each once.
func (r *Replica) preparedOn(accounts []shard.Account) []ledger.TransferID {
	accounts = slices.Clone(accounts)
	slices.Sort(accounts)
	var prepared []ledger.TransferID
	for _, a := range slices.Compact(accounts) { // repeating an account must not multiply the work
		prepared = append(prepared, r.state.PreparedOn(a)...)
	}
	slices.SortFunc(prepared, func(a, b ledger.TransferID) int { return bytes.Compare(a[:], b[:]) })
	return slices.Compact(prepared) // a transfer may touch two of the accounts
}

// canSettle replies BUSY and returns false if reads are waiting for too many transfers.
func (r *Replica) canSettle(c call) bool {
	if r.settling.transfers[settleRead] >= maxSettles {
		r.busy(c, "too many transfers are being settled for reads")
		return false
	}
	return true
}

// settleForRead calls answer once each of the prepared transfers is finished or was found to be
// undecided. It replies BUSY instead if that takes longer than settleReadTicks, or needs a silent
// shard.
func (r *Replica) settleForRead(c call, prepared []ledger.TransferID, answer func(*txn.Settlement)) {
	if len(prepared) == 0 {
		answer(&txn.Settlement{})
		return
	}
	invariant.Sometimes("replica: settled what was pending before a strong read")
	r.settle(prepared, &settleWait{kind: settleRead, call: c, done: answer, timeoutTicks: settleReadTicks, giveUp: func(silent shard.ID) {
		r.giveUpRead(c, silent)
	}})
}

// giveUpRead replies BUSY to a read whose transfers are not settled. If that is because of a silent
// shard, the reply names it, and does not count as a sign that this shard is overloaded.
func (r *Replica) giveUpRead(c call, silent shard.ID) {
	if silent == 0 {
		r.busy(c, "another shard has not reported the outcome of pending transfers on the account")
		return
	}
	r.answers.status(c, wire.StatusBusy, "an unfinished transfer waits for "+silent.String()+", which does not answer")
	if refusal := r.answers.get(c).refusal; refusal != nil {
		refusal.Awaited = silent
	}
}

// expireWaits gives up reads and deferred transfers that have waited too long for other shards.
// Their callers may be gone, and those that are not will retry.
func (r *Replica) expireWaits() {
	if r.Group.Now()%giveUpEveryTicks != 0 || len(r.settling.waits) == 0 {
		return
	}
	gone := map[*txn.Settlement]bool{}
	for _, s := range r.settling.oldestFirst() {
		w := r.settling.waits[s]
		expired := r.Group.Now()-w.since >= w.timeoutTicks
		if w.giveUp == nil || w.kind == settleDeferral && !expired { // its client may not send it again
			continue
		}
		silent := r.lead.participant.ProbeSilent(s.Transfers)
		if silent == 0 && !expired {
			continue
		}
		w.giveUp(silent)
		gone[s] = true
		r.settling.take(s)
	}
	r.lead.participant.Forget(gone)
}

// settledOutcomes yields the outcome of each transfer in a completed settlement. It skips those
// that were found to be undecided, even if they have finished since.
func (r *Replica) settledOutcomes(s *txn.Settlement) iter.Seq[ledger.Outcome] {
	undecided := make(map[ledger.TransferID]bool, len(s.Undecided))
	for _, id := range s.Undecided {
		undecided[id] = true
	}
	return func(yield func(ledger.Outcome) bool) {
		for _, id := range s.Transfers {
			if !undecided[id] && !yield(r.finishedOutcome(id)) {
				return
			}
		}
	}
}

// finishedOutcome returns the outcome of a transfer that must have finished on this shard. It does
// not read the vote, which may be on disk.
func (r *Replica) finishedOutcome(id ledger.TransferID) ledger.Outcome {
	o, ok := r.state.LookupNewest(id)
	invariant.Check(ok && o.State != ledger.Prepared, "what was settled and not undecided is finished")
	return o
}
