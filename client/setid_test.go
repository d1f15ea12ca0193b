package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each retry of such a request would get a generated id, and pay again.
func TestTextIDWithoutAnIDIsAUsageError(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		note := Note{ID: "order-1"}
		end := time.Date(2031, 1, 1, 0, 0, 0, 0, time.UTC)
		payment := mustTransfer(t, c, 2, 1, 1).Transfer.ID
		hold := must(c.PlaceHold(ctx, Hold{From: 1, To: 2, Amount: Units(3), End: end})).Transfer.ID
		one := Transfer{From: 1, To: 2, Amount: Units(1), Note: note}

		for name, err := range map[string]error{
			"transfer":       second(c.Transfer(ctx, one)),
			"everything":     second(c.Transfer(ctx, Transfer{From: 1, To: 2, All: true, Note: note})),
			"batch":          second(c.TransferBatch(ctx, []Transfer{one})),
			"many":           second(c.TransferMany(ctx, []Transfer{one})),
			"hold":           second(c.PlaceHold(ctx, Hold{From: 1, To: 2, Amount: Units(1), End: end, Note: note})),
			"capture":        second(c.CaptureHold(ctx, Capture{Hold: hold, Amount: Units(1), Note: note})),
			"forced capture": second(c.CaptureHold(ctx, Capture{Hold: hold, From: 1, To: 2, Amount: Units(1), Force: true, Note: note})),
			"adjustment":     second(c.AdjustHold(ctx, Adjustment{Hold: hold, Increase: Units(1), Note: note})),
			"refund":         second(c.Reverse(ctx, Refund{Payment: payment, Note: note})),
		} {
			require.ErrorContains(t, err, "set both with client.SetID", name)
			apiError(t, err, CodeUsage)
		}

		// Nothing has moved or been held.
		b := must(c.Balance(ctx, 1))
		require.Equal(t, "11", b.Balance)
		require.Equal(t, Units(3), b.Held)
	})
}

func TestSetID(t *testing.T) {
	const text = "order-1:1"
	transfer, hold, capture, adjustment, refund := Transfer{}, Hold{}, Capture{}, Adjustment{}, Refund{}
	require.NoError(t, SetID(&transfer, text))
	require.NoError(t, SetID(&hold, text))
	require.NoError(t, SetID(&capture, text))
	require.NoError(t, SetID(&adjustment, text))
	require.NoError(t, SetID(&refund, text))

	id := must(TransferID(text))
	note := Note{ID: text}
	require.Equal(t, Transfer{ID: id, Note: note}, transfer)
	require.Equal(t, Hold{ID: must(HoldID(text)), Note: note}, hold)
	require.Equal(t, Capture{ID: id, Note: note}, capture)
	require.Equal(t, Adjustment{ID: id, Note: note}, adjustment)
	require.Equal(t, Refund{ID: id, Note: note}, refund)

	// A ULID is the key itself, and removes the earlier text.
	key := NewID()
	require.NoError(t, SetID(&transfer, key.String()))
	require.Equal(t, Transfer{ID: key}, transfer)

	// A key of zero must not leave the request without an id.
	require.NoError(t, SetID(&transfer, ID{}.String()))
	require.False(t, transfer.ID.IsZero())

	apiError(t, SetID(&transfer, "order 1"), CodeUsage)
}

// A program may begin to use SetID while it still retries payments that it has sent before.
func TestSetIDRecognizesEarlierPayments(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		payment := Transfer{ID: must(TransferID("order-1")), From: 1, To: 11, Amount: Units(4)}
		refund := Refund{ID: must(TransferID("refund-1")), Payment: payment.ID, Amount: Units(1)}
		must(c.Transfer(ctx, payment))
		must(c.Refund(ctx, refund))

		require.NoError(t, SetID(&payment, "order-1"))
		require.NoError(t, SetID(&refund, "refund-1"))
		require.NoError(t, second(c.Transfer(ctx, payment)))
		require.NoError(t, second(c.Refund(ctx, refund)))
		require.Equal(t, "7", must(c.Balance(ctx, 1)).Balance)
	})
}
