package client

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// payInACircle has each of 16 accounts pay the next, which passes on a fee that is then refunded.
// Each also sends a transfer that is refused.
func payInACircle(t *testing.T, c *Client) {
	for i := range Account(16) {
		from, to := i+1, (i+1)%16+1
		note := func(kind string) Note { return Note{Reference: fmt.Sprintf("<%s %d>", kind, from)} }
		id := ID{10, byte(i)}
		must(c.Transfer(t.Context(), Transfer{ID: id, From: from, To: to, Amount: Units(2), And: []Part{{From: to, To: 17, Amount: Units(1)}}, Note: note("paid")}))
		must(c.Refund(t.Context(), Refund{ID: ID{11, byte(i)}, Payment: id, Amounts: []Amount{{}, Units(1)}, Note: note("refunded")}))
		_, err := c.Transfer(t.Context(), Transfer{From: from, To: from%2 + 1 + i/10*10, Amount: Units(1 << 50), Note: note("refused")})
		require.Error(t, err, "the transfer was not refused")
	}
}

func TestErasureOfManyAccountsEqualsErasingEach(t *testing.T) {
	accounts := []Account{15, 1, 4, 5, 7, 14, 4}
	// erase returns the remaining text and the number of searches, each of which fits one page.
	erase := func(erasures ...Erasure) (text string, searches int) {
		inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
			orderAcrossClusters(t, c)
			payInACircle(t, c)
			b.set(func() {
				b.editReply = func(_ shard.ServerID, r *wire.Reply) error {
					if strings.HasPrefix(string(r.Body), `{"found"`) {
						searches++
					}
					return nil
				}
			})
			for _, q := range erasures {
				must(c.Erase(t.Context(), q))
			}
			text = b.storedText()
		})
		return text, searches
	}

	// Erase the accounts one by one, which leaves the text of other accounts.
	var each []Erasure
	for _, a := range accounts {
		each = append(each, Erasure{Account: a})
	}
	want, _ := erase(each...)
	require.Contains(t, want, "<paid 8>")
	require.NotContains(t, want, "<refunded 7>")
	require.NotContains(t, want, "secret")

	// One erasure of them all leaves the same text.
	got, searches := erase(Erasure{Account: accounts[0], Accounts: accounts[1:]})
	require.Equal(t, want, got)

	// Each of two clusters looks for the accounts, their captures, and the refunds of those captures.
	require.Equal(t, 2*3, searches)
}

func TestErasureChecksAllAccountsFirst(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		orderAcrossClusters(t, c)
		ann := must(c.OpenAccount(t.Context(), Opening{Name: "ann:eur", Currency: "EUR", Metadata: &Metadata{"crm": "1"}}))

		// One invalid account refuses the whole erasure.
		before := b.storedText()
		for bad, want := range map[Account]error{0: ErrNoAccount, 99: ErrNoAccount, ann + 1: ErrNoAccount, Fees: &Error{Code: CodeUsage}} {
			_, err := c.Erase(t.Context(), Erasure{Accounts: []Account{ann, 9, bad}})
			wantError(t, bad.String(), err, want)
		}
		require.Equal(t, before, b.storedText())

		// With valid accounts, the text is erased.
		done := must(c.Erase(t.Context(), Erasure{Accounts: []Account{ann, 9, 12}, StatementOnly: true}))
		text := b.storedText()
		require.Equal(t, 3, done.Operations)
		require.Equal(t, []Account{ann}, done.WithMetadata)
		require.NotContains(t, text, "secret")
	})
}
