package client

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// orderAcrossClusters makes a hold of account 9 for account 1. Its capture pays account 11 instead, on
// another cluster, and a fee to account 12. Only the fee is refunded. All three have the text "secret".
func orderAcrossClusters(t *testing.T, c *Client) (hold ID) {
	ctx, note := t.Context(), Note{Reference: "secret"}
	must(c.PlaceHold(ctx, Hold{ID: ID{1}, From: 9, To: 1, Amount: Units(9), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Note: note}))
	must(c.CaptureHold(ctx, Capture{ID: ID{2}, Hold: ID{1}, To: 11, Amount: Units(9), And: []Part{{From: 11, To: 12, Amount: Units(2)}}, Note: note}))
	must(c.Refund(ctx, Refund{ID: ID{3}, Payment: ID{2}, Amounts: []Amount{{}, Units(1)}, Note: note}))
	return ID{1}
}

// TestInterruptedErasureIsCompletedByARepeat silences a cluster, or splits one, after each possible
// number of replies.
func TestInterruptedErasureIsCompletedByARepeat(t *testing.T) {
	for _, q := range []Erasure{{IDs: []ID{{1}}}, {Account: 1}} {
		for replies, finished := 1, false; !finished; replies++ {
			// C2 falls silent. If the erasure fails, it names C2, and a repeat completes it.
			inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
				orderAcrossClusters(t, c)
				left := replies
				b.set(func() {
					b.editReply = func(shard.ServerID, *wire.Reply) error {
						if left--; left == 0 {
							b.mute[4], b.mute[5], b.mute[6] = true, true, true
						}
						return nil
					}
				})
				_, err := c.Erase(t.Context(), q)
				b.set(func() { finished, b.editReply = left > 0, nil })
				b.silence(2, false)
				if err != nil {
					require.ErrorIs(t, err, ErrUnavailable, "%+v, silent after %d replies", q, replies)
					require.ErrorContains(t, err, "C2", "%+v, silent after %d replies", q, replies)
					must(c.Erase(t.Context(), q))
				}
				require.NotContains(t, b.storedText(), "secret", "%+v, after %d", q, replies)
			})

			// C1 splits, and the erasure completes without a repeat.
			inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
				orderAcrossClusters(t, c)
				b.splitAfter(replies, 1, false)
				done := must(c.Erase(t.Context(), q))
				b.set(func() { b.editReply = nil })
				which := fmt.Sprintf("%+v, split after %d replies", q, replies)
				require.NotContains(t, b.storedText(), "secret", which)
				require.Equal(t, 1, done.Operations, which)
				require.Equal(t, 2, done.Related, which)
			})
		}
	}
}

func TestErasureOfAHoldFindsACaptureThatNeverReachedIt(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		hold := orderAcrossClusters(t, c)

		// Only the payee's cluster receives the capture.
		capture := ledger.Transfer{ID: ledger.TransferID{4}, Debit: 9, Credit: 13, Amount: ledger.Units(1), Kind: ledger.KindCapture,
			UserData: must(c.FindHold(t.Context(), hold)).Row + 1}
		b.vote(ledger.Operation{capture.Record()}.WithText("stray"), 2)
		require.Contains(t, b.storedText(), "stray", "the payee's cluster does not have the text")

		// Erasing the hold's text erases the capture's too.
		must(c.Erase(t.Context(), Erasure{IDs: []ID{hold}}))
		require.Empty(t, b.storedText())
	})
}

// TestErasureReadsLongHistories has operations across the ends of pages.
func TestErasureReadsLongHistories(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		hold := orderAcrossClusters(t, c)
		var ts []Transfer
		for i := range 1500 { // three rows each
			ts = append(ts, Transfer{From: 2, To: 3, Amount: Units(1), Note: Note{Reference: fmt.Sprintf("secret %80d", i)}})
		}
		must(c.TransferBatch(t.Context(), ts))

		// The erasure covers the hold and all 1,500 transfers, and reports the unknown id.
		done := must(c.Erase(t.Context(), Erasure{IDs: []ID{hold, {9}}, Account: 3}))
		require.Empty(t, b.storedText())
		require.Equal(t, 1501, done.Operations)
		require.Equal(t, 2, done.Related)
		require.Len(t, done.Unknown, 1)
	})
}

func TestErasureOfAStatementOrABankOwnedAccount(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		orderAcrossClusters(t, c)
		_, err := c.Erase(t.Context(), Erasure{Account: Fees})
		wantError(t, "a company account", err, &Error{Code: CodeUsage})
		_, err = c.Erase(t.Context(), Erasure{Account: 99})
		wantError(t, "an unknown account", err, ErrNoAccount)

		// Erasing only the payee's statement leaves the hold's text, on three servers.
		done := must(c.Erase(t.Context(), Erasure{Account: 12, StatementOnly: true}))
		text := b.storedText()
		require.Equal(t, 2, done.Operations)
		require.Equal(t, 3, strings.Count(text, "secret"))
	})
}

func TestErasureContinuesAfterTheMetadataHasFailed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		orderAcrossClusters(t, c)

		// Damage the first reply that describes the account.
		failed := false
		b.set(func() {
			b.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				if !failed && strings.HasPrefix(string(r.Body), `{"accounts"`) {
					r.Body, failed = []byte("{"), true
				}
				return nil
			}
		})

		// The erasure reports the failure, but has erased the payments' text.
		_, err := c.Erase(t.Context(), Erasure{Account: 9})
		require.Error(t, err)
		require.Empty(t, b.storedText())
	})
}
