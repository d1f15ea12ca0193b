package sim

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/client/pastaudit"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/invariant"
)

// Clients can ask for balances, statements (an account's list of changes) and audits (the bank's
// totals) as of a past moment. A balance at 12:00 is provisional while a transfer that was prepared
// at 11:59 could still commit with that time. Once no commit can be dated at or before a moment,
// the moment is final, and its results must never change, even after a split or a restore.
//
// The historians (past.go) make such queries during the run. At its end, this file compares their
// results with refBooks, a model built from the whole history. See
// docs/internals/protocol/commit-time.md.

// pastIsRight checks that the audits, balances and statements of past moments are correct and do
// not change once final. The model is built from the whole history and does not depend on when a
// client asked, so equal queries must have had equal results.
func (k *checker) pastIsRight() {
	h := &k.w.load.historians
	if h.share == 0 { // this run makes no queries about the past
		return
	}
	books := k.books()
	for _, f := range h.audits {
		if want := books.auditAt(f.atNs); f.result != want {
			k.w.fail(CheckPast, "%s, audit at %d:\n%s\nthe model says:\n%s", f.by, f.atNs, f.result, want)
		}
	}
	for _, f := range h.balances {
		k.pastBalancesAreRight(books, &f)
	}
	for _, f := range h.statements {
		k.periodIsRight(books, f)
	}
	if states := k.finalStates(CheckPast); states != nil {
		k.auditsRepeat(books, states, finalBefore(states), "at the end")
	}
}

// recordsCommitTimes reports whether all shards have the format level that reports and audits of
// the past need.
func (k *checker) recordsCommitTimes() bool {
	return !slices.ContainsFunc(k.shards, func(t *shardTruth) bool { return t.ref.level < ledger.LevelFacts })
}

// finalStates returns the shards' states for a query about the whole bank's past at the end of the
// run. It returns nil if the bank cannot answer one, which violates check unless the run's plan
// explains it.
func (k *checker) finalStates(check Check) map[shard.ID]*ledger.State {
	states := map[shard.ID]*ledger.State{}
	for _, t := range k.shards {
		if t.ref.level >= ledger.LevelFacts && t.version() == k.w.table.Version() {
			states[t.id] = t.state
		}
	}
	switch {
	case len(states) == len(k.shards):
		return states
	case k.w.plan.beyond:
		k.w.count(string(check), "not compared at the end: too much damage", 1)
	case k.w.load.clerks.upgrade.from == ledger.LevelMarks && !k.recordsCommitTimes():
		k.w.count(string(check), "not compared at the end: unfinished upgrade", 1)
	default:
		k.w.fail(check, "nothing was compared at the end, because a shard has an old format level or placement table")
	}
	return nil
}

// finalBefore returns the earliest time that is not final on all shards.
func finalBefore(states map[shard.ID]*ledger.State) int64 {
	before := int64(math.MaxInt64)
	for _, s := range states { // order does not matter
		before = min(before, s.FinalBeforeNs())
	}
	return before
}

// repeatedAudits is how many of the clients' moments auditsRepeat audits again.
const repeatedAudits = 6

// auditsRepeat checks that audits of final moments are repeatable. All moments before beforeNs are
// final. It audits the last few moments that clients chose, and the latest final moment. The audits
// run directly on states, which come from the running bank or from a restore.
func (k *checker) auditsRepeat(books *refBooks, states map[shard.ID]*ledger.State, beforeNs int64, when string) {
	moments := slices.DeleteFunc(slices.Clone(k.w.load.historians.moments), func(atNs int64) bool { return atNs >= beforeNs })
	for _, atNs := range append(moments[max(0, len(moments)-repeatedAudits):], beforeNs-1) {
		got := k.auditOn(states, atNs)
		if got == auditWaits && anyPrepared(states) {
			k.w.count("past", "audits that wait for a prepared transfer", 1)
			continue
		}
		k.w.count("past", "audits compared "+when, 1)
		if want := books.auditAt(atNs); got != want {
			k.w.fail(CheckPast, "audit at %d, %s:\n%s\nthe model says:\n%s", atNs, when, got, want)
		}
	}
}

// anyPrepared reports whether a shard has a prepared transfer. After more damage than the bank
// tolerates, such a transfer may never finish.
func anyPrepared(states map[shard.ID]*ledger.State) bool {
	for _, s := range states { // order does not matter
		if s.PreparedCount() > 0 {
			return true
		}
	}
	return false
}

// restoredPastIsRight checks that a restored bank gives the same audits for the moments that were
// final at its backup.
func (k *checker) restoredPastIsRight(states map[shard.ID]*ledger.State, beforeNs int64) {
	if k.w.load.historians.share == 0 {
		return
	}
	for _, t := range k.shards {
		states[t.id].SetMarks(ledger.Marks{Level: ledger.Level})
	}
	invariant.Sometimes("sim: audited the past of a restored bank")
	k.auditsRepeat(k.books(), states, beforeNs, "after a restore")
}

// auditOn runs an audit without a network. It returns the totals, or why there are none, as text.
func (k *checker) auditOn(states map[shard.ID]*ledger.State, atNs int64) string {
	a := pastaudit.New(k.w.table, atNs)
	for queries := a.Round(); len(queries) > 0; queries = a.Round() {
		var bodies [][]byte
		for _, q := range queries {
			body, err := queryState(states[q.Shard], &q.Request)
			if err != nil {
				return auditErrorText(err)
			}
			bodies = append(bodies, body)
		}
		if err := a.Take(bodies); err != nil {
			return auditErrorText(err)
		}
		if a.Waiting() != nil {
			return auditWaits
		}
	}
	return auditText(a.Result())
}

// queryState answers a query without a server.
func queryState(state *ledger.State, q *wire.QueryRequest) ([]byte, error) {
	return queryView(&view.View{State: state}, q)
}

// queryView is queryState for a view with further options.
func queryView(v *view.View, q *wire.QueryRequest) ([]byte, error) {
	answer, err := v.Complete(replica.HandleQuery(v, q))
	if err != nil {
		return nil, err
	}
	return view.Encode(answer), nil
}

// These are the results of audits that a correct bank may end without totals.
const (
	auditTooEarly     = "refused: the bank did not exist yet"
	auditNeedsUpgrade = "refused: a shard's format level is too low"
	auditWaits        = "waiting for a shard"
)

// auditErrorText formats the error of an audit, so that it can be compared like any other result.
func auditErrorText(err error) string {
	switch {
	case errors.As(err, new(*pastaudit.TooEarlyError)):
		return auditTooEarly
	case errors.As(err, new(*pastaudit.LevelError)):
		return auditNeedsUpgrade
	}
	return "failed: " + err.Error()
}

// auditText formats an audit as sorted lines, so that two results can be compared as strings.
func auditText(r pastaudit.Result) string {
	var lines []string
	for _, s := range r.Shards {
		for _, t := range s.Totals {
			lines = append(lines, fmt.Sprintf("%s %q: %d accounts, customers %s, bank %s", s.Shard, t.Currency, t.Accounts, &t.Customers, &t.Bank))
		}
	}
	for _, t := range r.InTransit {
		lines = append(lines, fmt.Sprintf("in transit: %s, posted on %v", t.ID, t.Posted))
	}
	for _, t := range r.Totals {
		if sum := t.Difference(); sum.Sign() != 0 {
			lines = append(lines, fmt.Sprintf("%q adds up to %s", t.Currency, sum))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// shardWithPastOf returns the shard under which refBooks keeps the past of an account that was read
// on the shard readOn. A customer's past moves with the account in a split. A company account's
// share stays on its shard.
func (k *checker) shardWithPastOf(a shard.Account, readOn shard.ID) shard.ID {
	if a.OfBank() {
		return readOn
	}
	return k.w.home(a)
}

// pastBalancesAreRight checks the final balances and settings that a client has read for a past
// moment.
func (k *checker) pastBalancesAreRight(books *refBooks, f *pastBalanceResult) {
	var got, want []string
	unknown := map[string]bool{} // accounts whose settings the server has not indexed yet
	for _, a := range f.accounts {
		unknown[a.Account] = a.State == ""
		got = append(got, fmt.Sprint(a.Account, " ", a.Currency, " ", a.Balance, " ", a.Held, " ", a.PendingIn, " ", a.PendingOut, " ", a.CreditLine, " ", a.State, a.MaxBalance))
	}
	// Later splits may have spread the accounts over the descendants of the shard that answered.
	accounts := map[refKey]*refPastAccount{}
	for _, id := range books.shards {
		if k.w.ancestor(id, f.version) != f.shard {
			continue
		}
		for key, a := range books.accountsAt(id, f.atNs) { // order does not matter
			if id == k.shardWithPastOf(key.account, f.shard) {
				accounts[key] = a
			}
		}
	}
	for key, a := range accounts { // order does not matter: it is sorted below
		if !slices.Contains(f.asked, key.account) || !a.exists {
			continue
		}
		settings := fmt.Sprint(a.line, " ", ledger.AccountStateName(a.state), a.limit.String())
		if unknown[key.account.String()] {
			settings = " "
		}
		want = append(want, fmt.Sprint(key.account, " ", a.currency, " ", &a.balance, " ", &a.held, " ", &a.pendingIn, " ", &a.pendingOut, " ", settings))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		k.w.fail(CheckPast, "%s, final balances of %s at %d: %q, the model says %q", f.by, f.shard, f.atNs, got, want)
	}
}

// periodIsRight checks that a statement's lines lead from its opening to its closing balance, and,
// if it is final, that they are the model's payments in the order of their dates.
func (k *checker) periodIsRight(books *refBooks, f *periodResult) {
	what := fmt.Sprintf("%s, statement of account %s from %d to %d", f.by, f.account.account, f.fromNs, f.toNs)
	balance, _ := new(big.Int).SetString(f.opening, 10)
	var got, want []uint64
	for _, l := range slices.Backward(f.lines) {
		amount, _ := new(big.Int).SetString(l.Amount, 10)
		if l.Result == serverapi.LinePosted || l.Result == serverapi.LineOpening {
			balance.Add(balance, amount)
			got = append(got, l.Row)
		}
		if l.Balance != balance.String() {
			k.w.fail(CheckPast, "%s: row %d has the balance %s, but the lines up to it add up to %s", what, l.Row, l.Balance, balance)
			return
		}
	}
	if balance.String() != f.closing {
		k.w.fail(CheckPast, "%s: the closing balance is %s, but the lines add up to %s", what, f.closing, balance)
	}
	if f.provisional {
		return
	}
	opening := new(big.Int)
	for _, e := range books.entries[k.shardWithPastOf(f.account.account, f.shard)] {
		switch {
		case e.key != f.account || !e.onStatement || e.dateNs >= f.toNs:
		case e.dateNs < f.fromNs:
			opening.Add(opening, e.balance)
		default:
			want = append(want, e.row)
		}
	}
	if opening.String() != f.opening || !slices.Equal(got, want) {
		k.w.fail(CheckPast, "%s: it opens with %s and has the rows %d, the model says %s and %d", what, f.opening, got, opening, want)
	}
}
