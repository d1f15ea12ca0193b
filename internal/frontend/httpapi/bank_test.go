package httpapi

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/sessiontest"
)

// unlisted is an account that the configuration of a testBank lacks.
const unlisted client.Account = 2600

// testBank is a client of the real ledger, which notes the requests that can move or hold money.
type testBank struct {
	*opsclient.Client
	served *sessiontest.Bank

	ann, annUSD, bob client.Account // ann:eur, ann:usd and bob:eur
	sent             []client.ID    // the keys of those requests, whatever their outcome
}

// newBank starts a bank of two clusters, in which the accounts 1 to 2000 have 10 each. The named
// accounts are empty, but have a credit line of 100.00. Its clock stands at at(0).
func newBank(t *testing.T) *testBank {
	t.Helper()
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.StopClockAt(at(0))
	served.RaiseTo(ledger.Level)
	b := &testBank{Client: clientOf(t, served), served: served}
	open := func(name string, currency client.Currency) client.Account {
		account, err := b.OpenAccount(t.Context(), client.Opening{Name: name, Currency: currency, CreditLine: client.Units(100_00)})
		require.NoError(t, err)
		return account
	}
	b.ann = open("ann:eur", "EUR")
	b.annUSD = open("ann:usd", "USD")
	b.bob = open("bob:eur", "EUR")
	return b
}

// holdForBob holds 0.05 EUR of ann's money under the key idA. The request is not noted in sent.
func (b *testBank) holdForBob(t *testing.T) {
	t.Helper()
	key, err := client.ParseID(idA)
	require.NoError(t, err)
	_, err = b.Client.PlaceHold(t.Context(), client.Hold{ID: key, From: b.ann, To: b.bob, Amount: client.Units(5), End: time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)})
	require.NoError(t, err)
}

func (b *testBank) TransferBatch(ctx context.Context, ts []client.Transfer) ([]client.Result, error) {
	for _, t := range ts {
		b.sent = append(b.sent, t.ID)
	}
	return b.Client.TransferBatch(ctx, ts)
}

func (b *testBank) Transfer(ctx context.Context, q client.Transfer) (client.Result, error) {
	b.sent = append(b.sent, q.ID)
	return b.Client.Transfer(ctx, q)
}

func (b *testBank) PlaceHold(ctx context.Context, q client.Hold) (client.Result, error) {
	b.sent = append(b.sent, q.ID)
	return b.Client.PlaceHold(ctx, q)
}

func (b *testBank) AdjustHold(ctx context.Context, q client.Adjustment) (client.Result, error) {
	b.sent = append(b.sent, q.ID)
	return b.Client.AdjustHold(ctx, q)
}

func (b *testBank) CaptureHold(ctx context.Context, q client.Capture) (client.Result, error) {
	b.sent = append(b.sent, q.ID)
	return b.Client.CaptureHold(ctx, q)
}

func (b *testBank) Refund(ctx context.Context, q client.Refund) (client.Result, error) {
	b.sent = append(b.sent, q.ID)
	return b.Client.Refund(ctx, q)
}
