package client

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// customerNames returns the names of n accounts with different owners.
func customerNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("user-%d:eur", i))
	}
	return names
}

// readByName reads accounts that all exist.
func readByName(t *testing.T, c *Client, names ...string) []AccountInfo {
	infos, notFound, err := c.AccountsByName(t.Context(), NamesQuery{Names: names})
	require.NoError(t, err)
	require.Empty(t, notFound)
	require.Len(t, infos, len(names))
	return infos
}

// countReads returns a function that reports how many reads of accounts the servers have received.
// With lose, they answer none of them.
func countReads(b *indexedBank, lose bool) func() int {
	count := 0
	b.set(func() {
		b.lose = func(m wire.Message) bool {
			q, isQuery := m.(*wire.QueryRequest)
			read, isRead := m.(*wire.BalanceRequest)
			counts := isQuery && q.Kind == query.Accounts.Number || isRead && len(read.Accounts) > 0
			if counts {
				count++
			}
			return counts && lose
		}
	})
	return func() (n int) {
		b.set(func() { n = count })
		return n
	}
}

func TestAccountsByNameEqualTheList(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		b.set(func() { b.bank.RaiseTo(ledger.Level) })
		end := time.Date(2023, time.December, 1, 0, 0, 0, 0, time.UTC) // the bank's clock is in November
		for i, name := range customerNames(12) {
			o := Opening{Name: name, Currency: "EUR", CreditLine: Units(uint64(i))}
			if i%2 == 0 {
				o.Metadata = &Metadata{"crm": name}
			}
			if i%3 == 0 {
				o.MaxBalance = new(Units(uint64(1000 + i)))
			}
			a := must(c.OpenAccount(ctx, o))
			must(c.Transfer(ctx, Transfer{From: World, To: a, Amount: Units(uint64(100 + i))}))
			must(c.PlaceHold(ctx, Hold{ID: ID{byte(1 + i)}, From: a, To: Fees, Amount: Units(7), End: end}))
		}
		all, _, err := c.Accounts(ctx, AccountQuery{})
		require.NoError(t, err)

		// The results have the order of the request, with names that are cached and without.
		names := []string{"zoe:eur"}
		var want []AccountInfo
		for i := range all {
			want = append(want, all[i*5%len(all)])
			names = append(names, want[i].Name)
		}
		names = append(names, "user-1")
		for _, c := range []*Client{c, b.client()} {
			got, notFound, err := c.AccountsByName(ctx, NamesQuery{Names: names})
			require.NoError(t, err)
			require.Equal(t, want, got)
			require.Equal(t, []string{"zoe:eur", "user-1"}, notFound)
		}
	})
}

func TestAccountsByNameAtAPastTime(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		ana := openFunded(t, c, "ana:eur")[0]
		then := must(c.History(ctx, ana, HistoryOptions{Limit: 1})).Lines[0].CommittedAt()
		must(c.Transfer(ctx, Transfer{From: World, To: ana, Amount: Units(5)}))
		openFunded(t, c, "ana:later")

		infos, notFound, err := c.AccountsByName(ctx, NamesQuery{Names: []string{"ana:later", "ana:eur"}, At: then})
		require.NoError(t, err)
		require.Len(t, infos, 1)
		require.Equal(t, "100000", infos[0].Balance)
		require.Equal(t, []string{"ana:later"}, notFound)
	})
}

func TestRequestsDoNotGrowWithTheNames(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		names := customerNames(MaxNames)
		for _, name := range names {
			must(c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR", Metadata: &Metadata{"a": "b"}}))
		}
		reader := b.client()
		_, _, err := reader.Accounts(t.Context(), AccountQuery{Prefix: "z"}) // finds both leaders
		require.NoError(t, err)
		reads := countReads(b, false)

		// Each of the two clusters is asked for numbers, balances and metadata.
		readByName(t, reader, names...)
		require.Equal(t, 2*3, reads())

		// The numbers are then cached.
		readByName(t, reader, names...)
		require.Equal(t, 2*3+2*2, reads())
	})
}

func TestManyReadersOfNamesWaitInTheClient(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		openFunded(t, c, "ana:eur")
		reads := countReads(b, true)
		var wg sync.WaitGroup
		for range 100 {
			wg.Go(func() { _, _, _ = c.AccountsByName(t.Context(), NamesQuery{Names: []string{"ana:eur"}}) })
		}
		synctest.Wait()
		sent := reads()
		wg.Wait()
		require.Equal(t, namesWindow, sent)
	})
}

func TestAccountsByNameFollowASplit(t *testing.T) {
	// The split comes after each of the replies in turn.
	for replies := 1; replies <= 5; replies++ {
		inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
			names := customerNames(16)
			for i, name := range names {
				must(c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR", CreditLine: Units(uint64(i)), Metadata: &Metadata{"crm": name}}))
			}
			want := readByName(t, c, names...)
			reader := b.client()
			must(reader.Balance(t.Context(), 1))

			b.splitAfter(replies, 1, true)
			require.Equal(t, want, readByName(t, reader, names...))
			require.Equal(t, want, readByName(t, reader, names...))
			require.Len(t, reader.latest().topology.Clusters, 3)
		})
	}
}

func TestSilentClusterMakesNoNameMissing(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		names := customerNames(8)
		openFunded(t, c, names...)
		uncached := b.client()
		b.silence(3-c.homeOf(names[0]), true)

		for _, c := range []*Client{c, uncached} {
			infos, notFound, err := c.AccountsByName(ctx, NamesQuery{Names: names})
			require.ErrorIs(t, err, ErrUnavailable)
			require.Nil(t, infos)
			require.Nil(t, notFound)
		}

		// For an owner, the others' names are not found, and their cluster is not needed.
		infos, notFound, err := uncached.AccountsByName(ctx, NamesQuery{Names: names, Owner: "user-0"})
		require.NoError(t, err)
		require.Len(t, infos, 1)
		require.Equal(t, names[1:], notFound)
	})
}

func TestInvalidListsOfNames(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		for want, names := range map[string][]string{
			"1 to 100 names, not 0":           nil,
			"1 to 100 names, not 101":         customerNames(MaxNames + 1),
			"name 2 of 2 is empty":            {"ana:eur", ""},
			"ana:eur is given more than once": {"ana:eur", "ben:eur", "ana:eur"},
			`"@fees" is a company account`:    {"@fees"},
			`" ana:eur" has spaces`:           {" ana:eur"},
			`capital letters; write ana:eur`:  {"Ana:EUR"},
			`"ana,ben" contains ','`:          {"ana,ben"},
			"mistaken for a number":           {"17"},
			"has 65 characters":               {strings.Repeat("a", 65)},
		} {
			// The names of other owners are checked too.
			_, _, err := c.AccountsByName(t.Context(), NamesQuery{Names: names, Owner: "zoe"})
			var e *Error
			require.ErrorAs(t, err, &e, want)
			require.Equal(t, CodeUsage, e.Code, want)
			require.Contains(t, e.Message, want)
		}
	})
}
