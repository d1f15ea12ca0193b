package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/errcode"
	"raftbank/lab/fixtures/sessiontest"
)

// scene is a bank of three clusters in which the request with an id is refused. other is the id of
// the hold or the payment that the request names.
type scene struct {
	t         *testing.T
	n         *network
	c         *Client
	id, other ID
}

func inScene(t *testing.T, f func(s scene)) {
	synctest.Test(t, func(t *testing.T) {
		n, topology := newNetwork(), smallTopology()
		topology.Clusters = append(topology.Clusters,
			shard.Cluster{Shard: 3, Range: shard.Range{First: 21, Last: 30}, Servers: []shard.Server{{ID: 7, Addr: "127.0.0.1:9007"}}})
		n.bank = sessiontest.New(topology)
		c := n.open(t, Options{})
		defer c.Close()
		f(scene{t, n, c, NewID(), NewID()})
	})
}

func errorOf[T any](_ T, err error) error { return err }

func (s scene) must(_ any, err error) {
	s.t.Helper()
	require.NoError(s.t, err)
}

func (s scene) upgrade()                      { raiseLevel(s.t, s.c) }
func (s scene) pay(parts ...testPart)         { pay(s.t, s.c, s.other, parts...) }
func (s scene) fund()                         { mustTransfer(s.t, s.c, uint64(World), 1, 5000) }
func (s scene) set(a Account, p AccountPatch) { s.must(nil, p.Apply(s.t.Context(), s.c, a)) }

func (s scene) open(name string, currency Currency) Account {
	return ok[Account](s.t)(s.c.OpenAccount(s.t.Context(), Opening{Name: name, Currency: currency}))
}

func (s scene) hold(id ID, from Account) (Result, error) {
	return s.c.PlaceHold(s.t.Context(), Hold{ID: id, From: from, To: 2, Amount: Units(1), End: time.Unix(1<<32, 0)})
}

// transfer returns a request that pays an amount from account 1.
func (s scene) transfer(to Account, amount uint64, and ...Part) func() error {
	return func() error {
		return errorOf(s.c.Transfer(s.t.Context(), Transfer{ID: s.id, From: 1, To: to, Amount: Units(amount), And: and}))
	}
}

func (s scene) refund(amount uint64) func() error {
	return func() error {
		return errorOf(s.c.Refund(s.t.Context(), Refund{ID: s.id, Payment: s.other, Amount: Units(amount)}))
	}
}

func (s scene) capture(amount uint64) func() error {
	return func() error {
		return errorOf(s.c.CaptureHold(s.t.Context(), Capture{ID: s.id, Hold: s.other, Amount: Units(amount)}))
	}
}

// finalRefusals has a function that provokes each reason. It returns the request and a function
// that removes the cause. The latter is nil if only a later release could remove it.
var finalRefusals = []struct {
	reason  Reason
	provoke func(s scene) (send func() error, fix func())
}{
	{ReasonInsufficientFunds, func(s scene) (func() error, func()) { return s.transfer(11, 50), s.fund }},
	{ReasonTooManyShards, func(s scene) (func() error, func()) {
		return s.transfer(11, 1, Part{From: 1, To: 21, Amount: Units(1)}), s.upgrade
	}},
	{ReasonPayersApart, func(s scene) (func() error, func()) {
		batch := []Transfer{{ID: s.id, From: 1, To: 2, Amount: Units(1), And: []Part{{From: 11, To: 2, Amount: Units(1)}}}}
		return func() error { return errorOf(s.c.TransferBatch(s.t.Context(), batch)) }, s.upgrade
	}},
	{ReasonNoAccount, func(s scene) (func() error, func()) {
		return s.transfer(s.open("ann:a", "")+1, 1), func() { s.open("ann:b", "") }
	}},
	{ReasonNoAccount, func(s scene) (func() error, func()) {
		h := Hold{ID: s.id, From: 1, To: s.open("ann:a", "") + 1, Amount: Units(1), End: time.Unix(1<<32, 0)}
		return func() error { return errorOf(s.c.PlaceHold(s.t.Context(), h)) }, func() { s.open("ann:b", "") }
	}},
	{ReasonBadCurrency, func(s scene) (func() error, func()) {
		h := Hold{ID: s.id, From: 1, To: s.open("ann:usd", "USD"), Currency: "EUR", Amount: Units(1), End: time.Unix(1<<32, 0)}
		return func() error { return errorOf(s.c.PlaceHold(s.t.Context(), h)) }, nil
	}},
	{ReasonAccountClosed, func(s scene) (func() error, func()) {
		s.pay(testPart{from: 2, to: 3, amount: 10})
		s.set(2, AccountPatch{State: new(AccountState("closed"))})
		return s.transfer(2, 1), nil
	}},
	{ReasonAccountClosed, func(s scene) (func() error, func()) {
		s.pay(testPart{from: 2, to: 3, amount: 10})
		s.set(2, AccountPatch{State: new(AccountState("closed"))})
		return func() error { return errorOf(s.hold(s.id, 11)) }, nil
	}},
	{ReasonNoDebits, func(s scene) (func() error, func()) {
		s.set(1, AccountPatch{State: new(AccountState("frozen"))})
		return s.transfer(2, 1), func() { s.set(1, AccountPatch{State: new(AccountState("open"))}) }
	}},
	{ReasonNoCredits, func(s scene) (func() error, func()) {
		s.set(11, AccountPatch{State: new(AccountState("frozen"))})
		return s.transfer(11, 1), func() { s.set(11, AccountPatch{State: new(AccountState("open"))}) }
	}},
	{ReasonMaxBalance, func(s scene) (func() error, func()) {
		s.set(2, AccountPatch{MaxBalance: new(Units(10))})
		return s.transfer(2, 1), func() { s.set(2, AccountPatch{RemoveMaxBalance: true}) }
	}},
	{ReasonConditionFailed, func(s scene) (func() error, func()) {
		early := Transfer{ID: s.id, From: 11, To: 1, Amount: Units(1), Conditions: []Condition{{Account: 1, Min: "11"}}}
		return func() error { return errorOf(s.c.Transfer(s.t.Context(), early)) }, s.fund
	}},
	{ReasonCancelled, func(s scene) (func() error, func()) {
		s.must(s.c.Cancel(s.t.Context(), s.id))
		return s.transfer(2, 1), nil
	}},
	{ReasonTimedOut, func(s scene) (func() error, func()) {
		s.n.prepare(1, Transfer{ID: s.id, From: 1, To: 11, Amount: Units(1)})
		s.n.set(s.n.bank.Recover)
		return s.transfer(11, 1), nil
	}},
	{ReasonPeriodLocked, func(s scene) (func() error, func()) {
		const day = "1999-12-01"
		s.must(s.c.Books().SetTimeZone(s.t.Context(), "UTC"))
		s.must(s.c.Books().Close(s.t.Context(), day))
		late := Transfer{ID: s.id, From: 1, To: 2, Amount: Units(1), EffectiveDate: day}
		return func() error { return errorOf(s.c.Transfer(s.t.Context(), late)) }, func() { s.must(s.c.Books().Reopen(s.t.Context(), day)) }
	}},
	{ReasonFull, func(s scene) (func() error, func()) {
		s.fund()
		s.must(s.hold(s.other, 1))
		for range ledger.MaxHolds - 1 {
			s.must(s.hold(ID{}, 1))
		}
		return func() error { return errorOf(s.hold(s.id, 1)) }, func() { s.must(s.c.ReleaseHold(s.t.Context(), s.other)) }
	}},
	{ReasonNoHold, func(s scene) (func() error, func()) {
		return s.capture(1), func() { s.must(s.hold(s.other, 1)) }
	}},
	{ReasonNoHold, func(s scene) (func() error, func()) {
		s.must(s.c.CancelHold(s.t.Context(), s.other, 1))
		more := Adjustment{ID: s.id, Hold: s.other, Increase: Units(1)}
		return func() error { return errorOf(s.c.AdjustHold(s.t.Context(), more)) }, func() { s.must(s.hold(s.other, 11)) }
	}},
	{ReasonHoldExceeded, func(s scene) (func() error, func()) {
		s.must(s.hold(s.other, 1))
		return s.capture(2), func() { s.must(s.c.AdjustHold(s.t.Context(), Adjustment{Hold: s.other, Increase: Units(1)})) }
	}},
	{ReasonNoPayment, func(s scene) (func() error, func()) {
		return s.refund(1), func() { s.pay(testPart{from: 1, to: 2, amount: 5}) }
	}},
	{ReasonNotRefundable, func(s scene) (func() error, func()) {
		s.must(s.hold(s.other, 1))
		return s.refund(1), nil
	}},
	{ReasonRefundExceeded, func(s scene) (func() error, func()) {
		s.pay(testPart{from: 1, to: 2, amount: 5})
		return s.refund(6), nil
	}},
	{ReasonPartialExchange, func(s scene) (func() error, func()) {
		dollars := Part{From: Exchange, To: s.open("ann:usd", "USD"), Amount: Units(6)}
		s.must(s.c.Transfer(s.t.Context(), Transfer{ID: s.other, From: 1, To: Exchange, Amount: Units(5), And: []Part{dollars}}))
		return s.refund(1), nil
	}},
	{ReasonTooManyRefunds, func(s scene) (func() error, func()) {
		s.fund()
		s.pay(testPart{from: 1, to: 2, amount: 200})
		for range 100 {
			s.must(s.c.Refund(s.t.Context(), Refund{Payment: s.other, Amount: Units(1)}))
		}
		return s.refund(1), nil
	}},
}

func TestFinalRefusalsStayFinal(t *testing.T) {
	// Only the ledger finds these two, and this client cannot provoke them in reasonable time.
	covered := []Reason{ReasonOverflow, ReasonBadRefund}
	for _, test := range finalRefusals {
		covered = append(covered, test.reason)
		t.Run(string(test.reason), func(t *testing.T) {
			inScene(t, func(s scene) {
				if test.reason != ReasonTooManyShards && test.reason != ReasonPayersApart {
					s.upgrade()
				}

				// The request and its retry are refused, and the bank has recorded that.
				send, fix := test.provoke(s)
				for range 2 {
					wantError(s.t, "the request", send(), refusedFor(test.reason))
				}
				r, _ := s.c.Resolve(s.t.Context(), s.id)
				require.Equal(s.t, Aborted, r.Outcome)

				// The refusal outlasts its cause.
				if fix != nil {
					fix()
					wantError(s.t, "without its cause", send(), ErrRefused)
				}
			})
		})
	}

	// Every code that uses up an id needs a case.
	for _, code := range errcode.Codes() {
		if errcode.Of(code).UsesUpID() {
			require.Contains(t, covered, Reason(code), "no case provokes %s", code)
		}
	}
}

func TestRefusalThatCannotBeRecorded(t *testing.T) {
	inScene(t, func(s scene) {
		s.upgrade()
		s.n.set(func() { s.n.down[7] = true })
		_, err := s.c.CaptureHold(s.t.Context(), Capture{ID: s.id, Hold: NewID(), From: 1, Amount: Units(1)})
		require.ErrorIs(s.t, err, ErrUnknownOutcome, "while a cluster is down")
	})
	inScene(t, func(s scene) {
		s.upgrade()
		pay(s.t, s.c, s.id, testPart{from: 1, to: 2, amount: 1})
		wantError(s.t, "under an id that has paid", s.refund(1)(), ErrIDConflict)
	})
}
