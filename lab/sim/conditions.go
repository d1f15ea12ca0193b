package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A lender reads a loan's balance, decides what to pay, and pays on the condition that the balance
// is still the same (docs/internals/protocol/conditions.md). With Options.Conditions, this file lets
// many callers race like that on one of the clerks' accounts, sends pairs of payments whose
// conditions cross, and gives conditions to the clerks' own payments. checkconditions.go has the
// checks.

const (
	callersPerRace = 16
	// callerPatienceUs is how long a caller waits for a client, which may have crashed.
	callerPatienceUs = 8 * second
	// raceUs is the time that a race gets once the faults have stopped.
	raceUs = 120 * second
)

// lenders is the workload of payments with conditions.
type lenders struct {
	*workload
	rng     random
	callers int  // of the current race, that have not finished
	stopped bool // the time for the race is over
}

// act may begin a race or a pair of crossing payments, and reports whether it did.
func (n *lenders) act() bool {
	if !n.w.o.Conditions || len(n.clerks.accounts) < 2 || !n.rng.chance(0.15) {
		return false
	}
	loan := pick(n.rng, n.clerks.accounts)
	upgraded := !slices.ContainsFunc(n.w.check.shards, func(t *shardTruth) bool { return t.ref.level < ledger.LevelConditions })
	if n.callers > 0 || !upgraded || !n.rng.chance(0.2) {
		n.cross(loan, n.counterparty(loan))
		return true
	}
	n.callers = callersPerRace
	for range callersPerRace {
		n.readLoan(loan)
	}
	return true
}

// counterparty draws another account in the same currency, or else @world.
func (n *lenders) counterparty(a ledger.Named) shard.Account {
	for range 4 {
		if other := pick(n.rng, n.clerks.accounts); other.Currency == a.Currency && other.Number != a.Number {
			return other.Number
		}
	}
	return shard.World
}

// deposit returns a payment from @world that passes through one account to another. It changes only
// the second balance, and never lacks funds.
func (n *lenders) deposit(through, to shard.Account, currency shard.Currency) ledger.Operation {
	t := ledger.Transfer{ID: n.newID(), Debit: through, Credit: to, Currency: currency, Amount: ledger.Units(uint64(n.rng.between(1, 3)))}
	if through == shard.World {
		return ledger.Operation{t.Record()}
	}
	in := t
	in.Debit, in.Credit = shard.World, through
	return ledger.Link(in.Record(), t.Record())
}

// nearBalance draws a condition that the posted balance of an account meets, or nearly meets.
func (n *lenders) nearBalance(a shard.Account) ledger.Condition {
	balance := new(big.Int)
	if account := n.w.check.truth(n.w.home(a)).ref.accounts[keyOf(a, 0)]; account != nil {
		balance = account.balance()
	}
	bound := func(offsets ...int64) *big.Int { return new(big.Int).Add(balance, big.NewInt(pick(n.rng, offsets))) }
	return pick(n.rng, []ledger.Condition{
		{Account: a, Min: balance, Max: balance},
		{Account: a, Min: bound(0, -2, -10), Max: bound(0, 2, 10)},
		{Account: a, Min: bound(0, 1, -5)},
		{Account: a, Max: bound(0, -1, 5)},
	})
}

// cross sends two payments at once, each of which changes the balance that the other depends on.
func (n *lenders) cross(a ledger.Named, b shard.Account) {
	if b == shard.World {
		return
	}
	for _, pair := range [][2]shard.Account{{a.Number, b}, {b, a.Number}} {
		op := n.deposit(pair[0], pair[1], a.Currency).WithConditions([]ledger.Condition{n.nearBalance(pair[0])})
		c := pick(n.rng, n.w.clients)
		n.soon(c, millisecond, func() { n.submit(c, n.content(op...)) })
	}
}

// withConditions may give a clerk's payment conditions on the accounts of one of its owners.
func (n *lenders) withConditions(op ledger.Operation) ledger.Operation {
	if !n.w.o.Conditions || op.PlacesHold() || !n.rng.chance(0.4) {
		return op
	}
	part := pick(n.rng, op.Parts())
	party := part.Accounts()[n.rng.IntN(2)]
	var conditions []ledger.Condition
	for _, a := range n.clerks.accounts {
		if ledger.Inseparable(a.Number, party) && len(conditions) < ledger.MaxConditions && n.rng.chance(0.7) {
			conditions = append(conditions, n.nearBalance(a.Number))
		}
	}
	return op.WithConditions(conditions)
}

// callSoon lets a random client make a caller's request, and passes the result to then. If that client
// is down or does not answer, another one repeats the request.
func (n *lenders) callSoon(start func(*clientProc) (session.OpID, *submission), then func(*session.Result)) {
	n.w.after(n.rng.between(0, 50*millisecond), func() {
		if n.stopped || n.w.loss.struck {
			return
		}
		c, waiting := pick(n.rng, n.w.clients), true
		if !c.up {
			n.callSoon(start, then)
			return
		}
		op, s := start(c)
		s.answered = func(r *session.Result) {
			if waiting {
				waiting = false
				then(r)
			}
		}
		n.track(c, op, s)
		n.w.after(callerPatienceUs, func() {
			if waiting {
				waiting = false
				n.callSoon(start, then)
			}
		})
	})
}

// readLoan is a caller's first step: it reads the loan's balance, and then pays.
func (n *lenders) readLoan(loan ledger.Named) {
	accounts := []shard.Account{loan.Number}
	n.callSoon(func(c *clientProc) (session.OpID, *submission) {
		read := func(h wire.Header) wire.Message {
			return &wire.BalanceRequest{Header: h, Strong: true, Accounts: accounts}
		}
		return c.call(session.Call{Shard: c.home(loan.Number), Build: read}), &submission{kind: askWallet, account: accounts}
	}, func(r *session.Result) {
		if r.Reply == nil || len(r.Reply.Balances) != 1 {
			n.readLoan(loan)
			return
		}
		balance := ledger.Account{Sums: r.Reply.Balances[0].Sums}.Balance()
		op := n.deposit(n.counterparty(loan), loan.Number, loan.Currency)
		n.repay(loan, op.WithConditions([]ledger.Condition{{Account: loan.Number, Min: balance, Max: balance}}))
	})
}

// repay sends a caller's payment until it has an outcome. The caller starts over after a refusal that
// a new attempt can avoid, and is otherwise finished.
func (n *lenders) repay(loan ledger.Named, op ledger.Operation) {
	n.callSoon(func(c *clientProc) (session.OpID, *submission) {
		k := n.content(op...)
		k.submissions++
		return c.driver.Transfer(op, n.originOf(op)), &submission{kind: askTransfer, content: k, id: k.ID}
	}, func(r *session.Result) {
		switch {
		case r.Decision != txn.DecidedCommitted && r.Decision != txn.DecidedAborted:
			n.repay(loan, op)
		case r.Reason == ledger.ReasonConditionFailed || r.Reason == ledger.ReasonTimedOut || r.Reason == ledger.ReasonCancelled:
			n.readLoan(loan)
		default:
			n.callers--
			n.w.count("conditions", "callers that finished", 1)
		}
	})
}

// awaitCallers checks that the callers of the last race all finish once the faults have stopped. Under
// a slow leader, every attempt may time out.
func (n *lenders) awaitCallers() {
	if !n.w.o.Conditions {
		return
	}
	if !n.w.until(n.w.now+raceUs, func() bool { return n.callers == 0 }) && !n.w.nemesis.hadSlowLeader() {
		n.w.fail(CheckProgress, "%d callers with conditions have not finished %d s after the last fault", n.callers, raceUs/second)
	}
	n.stopped = true
}
