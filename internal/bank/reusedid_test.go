package bank

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestMalformedRequestUnderAPaidIDIsAConflict(t *testing.T) {
	m := newMarket(t, client.Options{})
	ctx := t.Context()
	m.pay(clerk, "paid", "ann:eur bob:eur 5")
	hold := func(id, part string) error {
		key, _ := clerk.HoldID(id)
		_, err := m.PlaceHold(ctx, clerk, HoldOrder{ID: key, For: time.Hour, Part: order(clerk, id, part).Parts[0]})
		return err
	}
	require.NoError(t, hold("paid", "ann:eur bob:eur 50"))
	requests := map[string]func(id, part string) error{
		"hold": hold,
		"transfer": func(id, part string) error {
			_, err := m.Pay(ctx, clerk, order(clerk, id, part))
			return err
		},
		"batch": func(id, part string) error {
			answers, err := m.PayAll(ctx, clerk, []Order{order(clerk, id, part)})
			require.NoError(t, err)
			for _, failure := range answers {
				err = failure
			}
			return err
		},
		"capture": func(id, part string) error {
			o := order(clerk, id, part)
			_, err := m.Capture(ctx, clerk, CaptureOrder{ID: o.ID, Hold: HoldRef{ID: "paid"}, To: o.Parts[0].To, Amount: o.Parts[0].Amount})
			return err
		},
	}

	// Under an unused id, each kind of request is refused for its own fault instead.
	for part, reason := range map[string]client.Reason{"ann:eur ann:eur 5": client.ReasonSameAccount, "ann:eur bob:eur 0": client.ReasonBadAmount} {
		for name, send := range requests {
			for id, want := range map[string]client.Reason{"paid": client.ReasonIDConflict, "unused": reason} {
				err := send(id, part)
				e, ok := errors.AsType[*client.Error](err)
				require.True(t, ok, "%s %s under the id %q", name, part, id)
				require.Equal(t, want, e.Reason, "%s %s under the id %q", name, part, id)
			}
		}
	}
}

func TestOnlyACancellationBlocksARefusedIDEverywhere(t *testing.T) {
	m := newMarket(t, client.Options{})
	for _, cancel := range []bool{false, true} {
		id := fmt.Sprint("cancel-", cancel)
		refused := order(clerk, id, "1 2 1000000")
		_, err := m.Pay(t.Context(), clerk, refused)
		require.ErrorIs(t, err, client.ErrInsufficientFunds)
		if cancel {
			_, err := m.Cancel(t.Context(), clerk, id)
			require.NoError(t, err)
		}

		// Another cluster accepts a payment under the id, unless it was cancelled.
		_, err = m.Pay(t.Context(), clerk, order(clerk, id, "1001 1002 1"))
		require.Equal(t, cancel, err != nil, "cancelled: %t: %v", cancel, err)

		// The refused request stays refused even with funds.
		m.pay(operator, id+"-in", "@world 1 1000000")
		_, err = m.Pay(t.Context(), clerk, refused)
		require.ErrorIs(t, err, client.ErrRefused, "cancelled: %t", cancel)
		m.pay(operator, id+"-out", "1 @world 1000000")
	}
}
