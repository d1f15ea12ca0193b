package client

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// The later pages of a statement stay consistent with its first page while backdated payments
// arrive, leaders with other caches take over, and clusters split.
func TestDatedStatementOutlastsChanges(t *testing.T) {
	for seed, name := range []string{"@vat", "@fees", "user-0:wallet", "user-1:promo"} {
		withBooks(t, func(t *testing.T, n *network, c *Client) {
			m := &booksModel{t: t, n: n, c: c, random: rand.New(rand.NewPCG(uint64(seed), 2)), now: booksStart}
			m.open()
			m.pay(80)
			p := Period{To: "2031-12-31"}
			m.compareStatement(name, p)

			// Read the whole statement in one page.
			a := ok[Account](t)(c.Find(t.Context(), name))
			o := HistoryOptions{Effective: p, Currency: "EUR", Limit: 1000}
			want := ok[History](t)(c.History(t.Context(), a, o))

			// Read it again in small pages, and change the bank after each.
			var got []HistoryLine
			for round := 0; round == 0 || o.Cursor != ""; round++ {
				o.Limit = 1 + m.random.IntN(2)
				page := ok[History](t)(c.History(t.Context(), a, o))
				require.Equal(t, want.ClosingBalance, page.ClosingBalance, name)
				if page.Next == "" {
					require.Equal(t, want.OpeningBalance, page.OpeningBalance, name)
				}
				got = append(got, page.Lines...)
				o = HistoryOptions{Cursor: page.Next}
				m.pay(3)
				n.set(func() {
					switch round {
					case 1, 3:
						n.bank.Split(shard.ID(1 + round/2))
					case 4:
						n.bank.Leaders[1], n.bank.Leaders[2] = 2, 5
					}
				})
			}

			// Both have the same lines.
			same := func(a, b HistoryLine) bool { return a.ID == b.ID && a.Amount == b.Amount && a.Balance == b.Balance }
			require.True(t, slices.EqualFunc(got, want.Lines, same), name)
			require.GreaterOrEqual(t, len(got), 10, name)
		})
	}
}

func TestDamagedDatedCursorIsRefused(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ok[Result](t)(c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)}))
		cursor := ok[History](t)(c.History(t.Context(), 1, HistoryOptions{Effective: Period{To: "2031-12-31"}, Limit: 1})).Next
		half := len(cursor) / 2
		for _, damaged := range []string{cursor[:1], cursor[:half], cursor[:half] + cursor[half+4:], cursor + "AAAA"} {
			_, err := c.History(t.Context(), 1, HistoryOptions{Cursor: damaged})
			wantMessage(t, err, CodeRefused, "invalid cursor")
		}
		_, err := c.History(t.Context(), 2, HistoryOptions{Cursor: cursor})
		require.ErrorIs(t, err, ErrRefused, "the cursor of another account")
	})
}
