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

// Some answers wait until other shards have said how prepared transfers ended: a deferred transfer, a strong read, an audit's part.
// The participant asks for them, and finishes what is decided (docs/internals/protocol.md, sections 7 to 9).

// settleReadTicks is for how long a strong read waits for other shards before it is given up.
const settleReadTicks = 100

// giveUpEveryTicks is how often the leader looks for answers that have waited too long.
const giveUpEveryTicks = 5

// maxSettles bounds the transfers that reads wait for, counted for each read: one account may have very many.
const maxSettles = 100_000

// maxDeferredFor bounds the transfers that deferrals wait for, counted for each deferral: many may wait for the same very many.
const maxDeferredFor = 1_000_000

// settleKind says what waits.
type settleKind uint8

const (
	settleDeferral settleKind = iota
	settleRead
	settleAudit
	settleKinds
)

// settler is an answer that waits for a settlement.
type settler struct {
	kind  settleKind
	call  call
	since uint64 // tick
	done  func(*txn.Settlement)
	// giveUp answers in place of done once the wait has lasted for patience ticks; nil: no limit.
	giveUp   func()
	patience uint64
}

// settling are the answers of a leader that wait for settlements.
type settling struct {
	waits     map[*txn.Settlement]*settler
	count     [settleKinds]int
	transfers [settleKinds]int // that they wait for, counted for each
}

func (s *settling) init() { s.waits = map[*txn.Settlement]*settler{} }

// take removes the answer that waits for a settlement; nil: there is none any more.
func (s *settling) take(of *txn.Settlement) *settler {
	w := s.waits[of]
	if w != nil {
		delete(s.waits, of)
		s.count[w.kind]--
		s.transfers[w.kind] -= len(of.Transfers)
	}
	return w
}

// oldestFirst returns the settlements that somebody waits for.
func (s *settling) oldestFirst() []*txn.Settlement {
	return slices.SortedFunc(maps.Keys(s.waits), func(a, b *txn.Settlement) int { return cmp.Compare(a.Seq, b.Seq) })
}

// calls returns whose answers wait.
func (s *settling) calls() (calls []call) {
	for _, of := range s.oldestFirst() {
		calls = append(calls, s.waits[of].call)
	}
	return calls
}

// drop forgets all and returns whose answers waited.
func (s *settling) drop() []call {
	calls := s.calls()
	*s = settling{}
	s.init()
	return calls
}

// settle lets an answer wait until other shards have said how prepared transfers ended. Only a leader can.
func (r *Replica) settle(prepared []ledger.TransferID, w *settler) {
	if r.lead.part == nil {
		r.answers.status(w.call, wire.StatusNotLeader, "")
		return
	}
	s := &r.settling
	w.since = r.Group.Now()
	s.waits[r.lead.part.Settle(prepared)] = w
	s.count[w.kind]++
	s.transfers[w.kind] += len(prepared)
}

// settlePrepared calls answer once it is known how what is prepared on accounts at this moment ends, or that it was undecided.
func (r *Replica) settlePrepared(c call, accounts []shard.Account, answer func(*txn.Settlement)) {
	if !r.roomToSettle(c) {
		return
	}
	accounts = slices.Clone(accounts)
	slices.Sort(accounts)
	var prepared []ledger.TransferID
	for _, a := range slices.Compact(accounts) { // named often, an account must not multiply what waits
		prepared = append(prepared, r.state.PreparedOn(a)...)
	}
	slices.SortFunc(prepared, func(a, b ledger.TransferID) int { return bytes.Compare(a[:], b[:]) })
	prepared = slices.Compact(prepared) // a transfer may touch two of the accounts
	r.settleForRead(c, prepared, answer)
}

// roomToSettle answers BUSY if reads are waiting for too many transfers.
func (r *Replica) roomToSettle(c call) bool {
	if r.settling.transfers[settleRead] >= maxSettles {
		r.busy(c, "too many transfers are being settled for reads")
		return false
	}
	return true
}

// settleForRead calls answer once each of the prepared transfers is finished or was found undecided.
func (r *Replica) settleForRead(c call, prepared []ledger.TransferID, answer func(*txn.Settlement)) {
	if len(prepared) == 0 {
		answer(&txn.Settlement{})
		return
	}
	invariant.Sometimes("replica: settled what was pending before a strong read")
	r.settle(prepared, &settler{kind: settleRead, call: c, done: answer, patience: settleReadTicks, giveUp: func() {
		r.busy(c, "another shard has not reported the outcome of pending transfers on the account")
	}})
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
		if w.giveUp == nil || r.Group.Now()-w.since < w.patience {
			continue
		}
		w.giveUp()
		gone[s] = true
		r.settling.take(s)
	}
	r.lead.part.Forget(gone)
}

// finished walks over how the transfers of a settlement ended, but for those that were found undecided.
func (r *Replica) finished(s *txn.Settlement) iter.Seq[ledger.Outcome] {
	undecided := make(map[ledger.TransferID]bool, len(s.Undecided))
	for _, id := range s.Undecided {
		undecided[id] = true
	}
	return func(yield func(ledger.Outcome) bool) {
		for _, id := range s.Transfers {
			if !undecided[id] && !yield(r.endOf(id)) {
				return
			}
		}
	}
}

// endOf returns how a transfer ended that is finished here.
func (r *Replica) endOf(id ledger.TransferID) ledger.Outcome {
	o, ok := r.state.Lookup(id)
	invariant.Check(ok && o.State != ledger.Prepared, "what was settled and not undecided is finished")
	return o
}
