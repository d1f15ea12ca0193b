package client

import (
	"errors"
	"fmt"
	"testing"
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
		const plain, badDate, short = 1, chunkTransfers + 1, chunkTransfers + 2
		ts[plain].And, ts[plain].Note = nil, Note{}
		ts[badDate].Note.Date = "tomorrow"
		ts[short].And[0].Amount = Units(1 << 40)
		for _, again := range []bool{false, true} {
			results, err := c.TransferBatch(t.Context(), ts)
			if !errors.Is(err, &Error{Code: CodeUsage}) || len(results) != len(ts) {
				t.Fatalf("%d results, error %v", len(results), err)
			}
			for i, r := range results {
				switch {
				case r.Transfer.ID != ts[i].ID || r.Transfer.Note.ID != ts[i].Note.ID:
					t.Fatalf("result %d is that of %+v", i, r.Transfer)
				case i == badDate:
				case i == short != errors.Is(r.Err(), ErrInsufficientFunds), i != short && r.Outcome != Committed:
					t.Fatalf("result %d: %s, %v", i, r.Outcome, r.Err())
				case !again && !r.Already.IsZero():
					t.Fatalf("result %d was decided before it was sent", i)
				case again && i == 0 && r.Already.IsZero():
					t.Fatal("a duplicate is not reported as one")
				}
			}
		}
	})
}
