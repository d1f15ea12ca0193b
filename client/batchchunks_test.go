package client

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMixedBatch sends transfers with text in several chunks, among plain and invalid ones, and
// then sends them again.
func TestMixedBatch(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		var ts []Transfer
		for i := range chunksAtOnce*chunkTransfers + 3 {
			text := fmt.Sprint("order-", i)
			id, _ := TransferID(text)
			ts = append(ts, Transfer{ID: id, From: World, To: Account(1 + i%20), Amount: Units(2), Note: Note{ID: text},
				And: []Part{{From: Account(1 + i%20), To: Account(1 + (i+10)%20), Amount: Units(1)}}})
		}

		// One transfer has no text, one has an invalid date, and one lacks funds.
		const plain, badDate, short = 1, chunkTransfers + 1, chunkTransfers + 2
		ts[plain].And, ts[plain].Note = nil, Note{}
		ts[badDate].Note.Date = "tomorrow"
		ts[short].And[0].Amount = Units(1 << 40)
		for _, again := range []bool{false, true} {
			results, err := c.TransferBatch(t.Context(), ts)
			require.ErrorIs(t, err, &Error{Code: CodeUsage})
			require.Len(t, results, len(ts))
			for i, r := range results {
				require.Equal(t, ts[i].ID, r.Transfer.ID, "result %d", i)
				require.Equal(t, ts[i].Note.ID, r.Transfer.Note.ID, "result %d", i)
				switch i {
				case badDate:
					continue
				case short:
					require.ErrorIs(t, r.Err(), ErrInsufficientFunds)
				default:
					require.NoError(t, r.Err(), "result %d", i)
					require.Equal(t, Committed, r.Outcome, "result %d", i)
				}

				// Only the second batch has duplicates.
				if !again {
					require.Zero(t, r.Already, "result %d", i)
				} else if i == 0 {
					require.False(t, r.Already.IsZero(), "a duplicate is not reported as one")
				}
			}
		}
	})
}
