package client

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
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

// beforeQueries calls edit with each query before a server gets it, under the network's lock.
func (n *network) beforeQueries(edit func(*wire.QueryRequest)) {
	n.set(func() {
		n.lose = func(m wire.Message) bool {
			if q, ok := m.(*wire.QueryRequest); ok {
				edit(q)
			}
			return false
		}
	})
}

func TestDatedReadOfACustomerTakesTwoRounds(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ok[Result](t)(c.Transfer(t.Context(), Transfer{From: 1, To: 11, Amount: Units(1)})) // connects to both clusters
		var kinds []wire.QueryKind
		n.beforeQueries(func(q *wire.QueryRequest) { kinds = append(kinds, q.Kind) })
		want := []wire.QueryKind{query.Chart.Number, query.Chart.Number, query.Dated.Number}
		began := time.Now()

		// A balance reads the chart of both clusters, and then its page.
		_, _, err := c.Books().Balance(t.Context(), 1, Period{})
		require.NoError(t, err)
		require.Equal(t, want, kinds)

		// So does a statement, and neither pauses.
		kinds = nil
		ok[History](t)(c.History(t.Context(), 1, HistoryOptions{Effective: Period{From: "2020-01-01"}}))
		require.Equal(t, want, kinds)
		require.Zero(t, time.Since(began))
	})
}

func TestDatedBalanceHasAPaymentThatIsStillPrepared(t *testing.T) {
	for name, edit := range map[string]func(*wire.QueryRequest){
		"the leader waits": func(*wire.QueryRequest) {},
		"the leader refuses the first request": func(q *wire.QueryRequest) {
			if q.Kind == query.Dated.Number {
				args := query.Dated.Args(q)
				args.AtNs = 0
				*q = *query.Dated.With(args).Message(q.Header, q.Strong)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBooks(t, func(t *testing.T, n *network, c *Client) {
				// The payment is committed by two votes, and the payee's cluster has the earlier clock.
				x := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(3)}
				n.prepare(2, x)
				n.advance(time.Minute)
				n.prepare(1, x)
				n.beforeQueries(edit)
				head, balances, err := c.Books().Balance(t.Context(), 11, Period{})
				require.NoError(t, err)
				require.Equal(t, "13", balances[0].Balance)

				// The same time gives the same amount after another payment.
				ok[Result](t)(c.Transfer(t.Context(), Transfer{From: 12, To: 11, Amount: Units(1)}))
				_, again, err := c.Books().Balance(t.Context(), 11, Period{KnownAt: head.KnownAt})
				require.NoError(t, err)
				require.Equal(t, balances, again)
			})
		})
	}
}

// A payment that follows a reopening can have a commit time that the read has already chosen.
func TestDatedBalanceIsNotClosedIfItsPeriodIsReopenedMeanwhile(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, books, january := t.Context(), c.Books(), Period{To: "2031-01-31"}
		ok[Chart](t)(books.SetTimeZone(ctx, "UTC"))
		ok[Chart](t)(books.Close(ctx, january.To))
		head, _, err := books.Balance(ctx, 1, january)
		require.NoError(t, err)
		require.True(t, head.Closed)

		// The reopening arrives after the read has seen the charts of both clusters.
		reopen := ledger.ChartEntry{Kind: ledger.ChartReopen}
		queries := 0
		n.beforeQueries(func(*wire.QueryRequest) {
			queries++
			if queries == 3 {
				change := reopen.Change(len(n.bank.State(1).Chart().Entries))
				n.bank.Handle(1, &wire.ChangeRequest{Shard: 1, Changes: []ledger.Change{change}})
			}
		})
		head, _, err = books.Balance(ctx, 1, january)
		require.NoError(t, err)
		require.False(t, head.Closed)
	})
}
