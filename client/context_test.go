package client

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestCancelledCallMatchesTheContextsError(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		paid := mustTransfer(t, c, 1, 11, 1).Transfer.ID
		hold := Hold{ID: NewID(), From: 1, To: 2, Amount: Units(1), End: time.Date(2031, 4, 1, 0, 0, 0, 0, time.UTC)}
		must(c.PlaceHold(t.Context(), hold))
		n.set(func() {
			for s := range shard.ServerID(6) {
				n.mute[1+s] = true
			}
		})
		plain := Transfer{From: 1, To: 2, Amount: Units(1)}
		noted := Transfer{From: 1, To: 2, Amount: Units(1), Note: Note{Reference: "rent"}}
		own := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1)}
		report := ReportQuery{To: "2031-01-31"}

		// The outcome of a payment that was sent stays unknown.
		type ctx = context.Context
		unknown := map[string]func(ctx) error{
			"Transfer":      func(x ctx) error { return second(c.Transfer(x, plain)) },
			"TransferBatch": func(x ctx) error { return second(c.TransferBatch(x, []Transfer{plain})) },
			"with text":     func(x ctx) error { return second(c.TransferBatch(x, []Transfer{noted})) },
			"TransferMany":  func(x ctx) error { return second(c.TransferMany(x, []Transfer{plain})) },
			"CaptureHold":   func(x ctx) error { return second(c.CaptureHold(x, Capture{Hold: hold.ID, From: 1, Amount: Units(1)})) },
			"Resolve":       func(x ctx) error { return second(c.Resolve(x, paid)) },
			"Cancel":        func(x ctx) error { return second(c.Cancel(x, NewID())) },
		}
		unavailable := map[string]func(ctx) error{
			"id check":      func(x ctx) error { return second(c.Transfer(x, own)) },
			"everything":    func(x ctx) error { return second(c.Transfer(x, Transfer{From: 1, To: 2, All: true})) },
			"Refund":        func(x ctx) error { return second(c.Reverse(x, Refund{Payment: paid})) },
			"ReleaseHold":   func(x ctx) error { return second(c.ReleaseHold(x, hold.ID)) },
			"CancelHold":    func(x ctx) error { return second(c.CancelHold(x, NewID(), 1)) },
			"OpenAccount":   func(x ctx) error { return second(c.OpenAccount(x, Opening{Name: "ana", Currency: "EUR"})) },
			"ChangeAccount": func(x ctx) error { return c.ChangeAccount(x, 1, Settings{State: AccountFrozen}) },
			"Find":          func(x ctx) error { return second(c.Find(x, "ana")) },
			"Balance":       func(x ctx) error { return second(c.Balance(x, 1)) },
			"BankAccount":   func(x ctx) error { return second(c.BankAccount(x, Fees)) },
			"History":       func(x ctx) error { return second(c.History(x, 1, HistoryOptions{})) },
			"GetTransfer":   func(x ctx) error { return second(c.GetTransfer(x, paid)) },
			"Search":        func(x ctx) error { return second(c.Search(x, SearchQuery{Text: "rent"})) },
			"PaymentTotals": func(x ctx) error { return second(c.PaymentTotals(x, TotalsQuery{})) },
			"Events":        func(x ctx) error { return second(c.Events(x, "")) },
			"TrialBalance":  func(x ctx) error { return second(c.Books().TrialBalance(x, report)) },
			"Erase":         func(x ctx) error { return second(c.Erase(x, Erasure{IDs: []ID{paid}})) },
			"Ping":          c.Ping,
		}
		for want, calls := range map[error]map[string]func(ctx) error{ErrUnknownOutcome: unknown, ErrUnavailable: unavailable} {
			for name, call := range calls {
				x, cancel := context.WithCancel(t.Context())
				time.AfterFunc(50*time.Millisecond, cancel)
				err := call(x)
				assert.ErrorIs(t, err, context.Canceled, name)
				assert.ErrorIs(t, err, want, name)
			}
		}

		// The caller's deadline is matched too, but not the client's own.
		short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		require.ErrorIs(t, second(c.Transfer(short, plain)), context.DeadlineExceeded)
		err := second(c.Transfer(t.Context(), plain))
		require.NotErrorIs(t, err, context.DeadlineExceeded)
		require.NotErrorIs(t, err, context.Canceled)
	})
}
