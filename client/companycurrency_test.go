package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/sessiontest"
)

// inEuroBank runs f in a bank with founding accounts in EUR, and a wallet with 100.00 USD.
func inEuroBank(t *testing.T, f func(s scene, wallet Account)) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		topology := smallTopology()
		topology.Currency = shard.CurrencyOf("EUR")
		n.bank = sessiontest.New(topology)
		n.bank.NowNs = booksStart.UnixNano()
		n.bank.RaiseTo(ledger.Level)
		c := n.open(t, Options{})
		defer c.Close()
		s := scene{t, n, c, NewID(), NewID()}
		wallet := s.open("cleo:wallet", "USD")
		s.must(c.Transfer(t.Context(), Transfer{From: World, To: wallet, Amount: Units(10000)}))
		f(s, wallet)
	})
}

func TestCompanyPartDoesNotGuessItsCurrency(t *testing.T) {
	inEuroBank(t, func(s scene, wallet Account) {
		t, c, ctx := s.t, s.c, s.t.Context()
		fee := Part{From: Fees, To: World, Amount: Units(175)}
		topUp := Part{From: World, To: wallet, Amount: Units(100)}
		feeLast := Transfer{ID: s.id, From: World, To: wallet, Amount: Units(100), And: []Part{fee}}
		feeFirst := []Transfer{{ID: s.id, From: Fees, To: World, Amount: Units(175), And: []Part{topUp}}}
		s.must(c.PlaceHold(ctx, Hold{ID: s.other, From: wallet, To: World, Amount: Units(9), End: time.Unix(1<<32, 0)}))
		capture := Capture{ID: s.id, Hold: s.other, From: wallet, To: World, Amount: Units(1), And: []Part{fee}}

		wantMessage(t, errorOf(c.Transfer(ctx, feeLast)), CodeUsage, "needs a currency, for example USD")
		wantMessage(t, errorOf(c.TransferBatch(ctx, []Transfer{feeLast})), CodeUsage, "needs a currency")
		wantMessage(t, errorOf(c.CaptureHold(ctx, capture)), CodeUsage, "needs a currency")
		capture.Force = true
		wantMessage(t, errorOf(c.CaptureHold(ctx, capture)), CodeUsage, "needs a currency")

		// Neither a lookup nor a refusal may write a guessed currency into the transfer. A retry
		// would then appear to name that currency explicitly.
		s.must(c.LookUp(ctx, feeFirst))
		refused, err := c.Transfer(ctx, feeFirst[0])
		wantMessage(t, err, CodeUsage, "needs a currency")
		wantMessage(t, errorOf(c.Transfer(ctx, refused.Transfer)), CodeUsage, "needs a currency")

		feeLast.And[0].Currency = "USD"
		s.must(c.Transfer(ctx, feeLast))

		// These are unambiguous.
		s.must(c.Transfer(ctx, Transfer{From: Fees, To: World, Amount: Units(1), And: []Part{fee}}))
		s.must(c.Transfer(ctx, Transfer{From: World, To: 1, Amount: Units(1), And: []Part{topUp, fee}}))
	})
}

func TestKnownIDKeepsItsAnswerWithoutACurrency(t *testing.T) {
	inEuroBank(t, func(s scene, wallet Account) {
		t, c, ctx := s.t, s.c, s.t.Context()
		home, _ := c.routes.Shard(shard.Account(wallet))
		away := Account(11)
		if home == 2 {
			away = 1
		}
		// Naming EUR produces the same records that an earlier client sent without a currency.
		payment := func(id ID, amount uint64, currency Currency) Transfer {
			fee := Part{From: Fees, To: World, Amount: Units(175), Currency: currency}
			return Transfer{ID: id, From: wallet, To: World, Amount: Units(amount), And: []Part{fee}}
		}

		// Use up four ids in different ways. A retry without the currency gets each id's answer.
		paid, poor, cancelled, elsewhere := NewID(), NewID(), NewID(), NewID()
		s.must(c.Transfer(ctx, payment(paid, 1, "EUR")))
		_, _ = c.Transfer(ctx, payment(poor, 99999, "EUR"))
		s.must(c.Cancel(ctx, cancelled))
		s.must(c.Transfer(ctx, Transfer{ID: elsewhere, From: away, To: away + 1, Amount: Units(1)}))
		for _, retry := range []struct {
			transfer Transfer
			want     error
		}{
			{payment(paid, 1, ""), nil},
			{payment(poor, 99999, ""), ErrInsufficientFunds},
			{payment(cancelled, 1, ""), ErrCancelled},
			{payment(elsewhere, 1, ""), ErrIDConflict},
		} {
			_, err := c.Transfer(ctx, retry.transfer)
			require.ErrorIs(t, err, retry.want)
		}

		// Another payment that another cluster has refused does not stop this one from paying.
		_, _ = c.Transfer(ctx, Transfer{ID: s.other, From: away, To: away + 1, Amount: Units(99999)})
		wantMessage(t, errorOf(c.Transfer(ctx, payment(s.other, 1, ""))), CodeUsage, "needs a currency")

		// Only the payer's cluster has voted on this one.
		var payee Account
		for owner := 'a'; payee == 0; owner++ {
			opened := s.open(string(owner)+":wallet", "USD")
			if at, _ := c.routes.Shard(shard.Account(opened)); at != home {
				payee = opened
			}
		}
		unfinished := payment(s.id, 1, "")
		unfinished.To = payee
		sent := unfinished
		op := ok[ledger.Operation](t)(c.operation(ctx, nil, &sent, ledger.KindTransfer))
		s.n.set(func() {
			s.n.bank.Handle(s.n.bank.Leaders[home], &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})
		})
		s.must(c.Transfer(ctx, unfinished))
	})
}
