package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// newRankedBank has 60 owners with balances from -5 to 5, so there are many ties on each cluster.
// The owner m has further accounts: empty ones, and one at each end of its names with a balance that
// needs more than 64 bits.
func newRankedBank(t *testing.T, empty int) *indexedBank {
	b := newIndexedBank(t)
	const huge = "18446744073709551616"
	balances := map[string]string{"m": "4", "m-1": "9", "m1:a": "-9", "m:0": huge, "m:z": "-" + huge, "m:usd": "7"}
	for i := range 60 {
		balances[fmt.Sprint("user-", i)] = fmt.Sprint(i%11 - 5)
	}
	for name, balance := range balances {
		digits, negative := strings.CutPrefix(balance, "-")
		amount := must(ParseAmount(digits))
		o := Opening{Name: name, Currency: "EUR", CreditLine: amount, Metadata: &Metadata{"crm": name}}
		if name == "m:usd" {
			o.Currency = "USD"
		}
		account := must(b.c.OpenAccount(t.Context(), o))
		payment := Transfer{From: World, To: account, Amount: amount, Currency: o.Currency}
		if negative {
			payment.From, payment.To = account, World
		}
		if !amount.IsZero() {
			must(b.c.Transfer(t.Context(), payment))
		}
		if name == "user-3" || name == "user-9" {
			require.NoError(t, b.c.ChangeAccount(t.Context(), account, Settings{Version: 1, CreditLine: &amount, State: AccountFrozen}))
		}
	}
	var openings []Opening
	for i := range empty {
		openings = append(openings, Opening{Name: fmt.Sprintf("m:%05d", i), Currency: "EUR"})
	}
	must(b.c.OpenAccounts(t.Context(), openings...))
	return b
}

// listByName returns all pages of a list.
func listByName(t *testing.T, c *Client, q AccountQuery) (all []AccountInfo) {
	for {
		page, next, err := c.Accounts(t.Context(), q)
		all = append(all, must(page, err)...)
		if next == "" {
			return all
		}
		q.After = next
	}
}

// wantRanking compares a ranking with the first accounts of a list by name, sorted by balance.
func wantRanking(t *testing.T, c *Client, q AccountQuery, byName []AccountInfo) {
	t.Helper()
	want := slices.Clone(byName)
	slices.SortStableFunc(want, func(a, b AccountInfo) int {
		if q.Sort == HighestBalanceFirst {
			a, b = b, a
		}
		if a.Balance == b.Balance {
			return 0
		}
		return bigOf(a.Balance).Cmp(bigOf(b.Balance))
	})
	want = want[:min(len(want), cmp.Or(q.Limit, 256))]
	got, next, err := c.Accounts(t.Context(), q)
	require.NoError(t, err, "%+v", q)
	require.Empty(t, next, "%+v", q)
	require.Equal(t, asJSON(want), asJSON(got), "%+v", q)
}

func TestRankingEqualsTheSortedList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newRankedBank(t, ledger.MaxAccountsScanned)
		for _, x := range []struct {
			q       AccountQuery
			matches int
		}{
			{AccountQuery{Currency: "EUR"}, ledger.MaxAccountsScanned + 65},
			{AccountQuery{Currency: "USD"}, 1},
			{AccountQuery{Currency: "CHF"}, 0},
			{AccountQuery{Currency: "EUR", Owner: "m"}, ledger.MaxAccountsScanned + 3},
			{AccountQuery{Currency: "USD", Owner: "m"}, 1},
			{AccountQuery{Currency: "EUR", Owner: "m", Prefix: "m:z"}, 1},
			{AccountQuery{Currency: "EUR", Owner: "m", Prefix: "user"}, 0},
			{AccountQuery{Currency: "EUR", Owner: "m", Overdrawn: true}, 1},
			{AccountQuery{Currency: "EUR", Prefix: "user-1"}, 11},
			{AccountQuery{Currency: "EUR", Overdrawn: true}, 32},
			{AccountQuery{Currency: "EUR", State: AccountFrozen}, 2},
		} {
			byName := listByName(t, b.c, x.q)
			require.Len(t, byName, x.matches, "%+v", x.q)
			for _, x.q.Sort = range []AccountSort{LowestBalanceFirst, HighestBalanceFirst} {
				for _, x.q.Limit = range []int{0, 1, 4} {
					wantRanking(t, b.c, x.q, byName)
				}
			}
		}
	})
}

// The splits come before, between and after the slices of the cluster that splits.
func TestSplitDuringARanking(t *testing.T) {
	skip.Slow(t)
	for replies := 1; replies <= 4; replies++ {
		synctest.Test(t, func(t *testing.T) {
			b := newRankedBank(t, ledger.MaxAccountsScanned)
			byName := listByName(t, b.c, AccountQuery{Currency: "EUR"})
			b.splitAfter(replies, b.c.homeOf("m"), true)
			wantRanking(t, b.c, AccountQuery{Currency: "EUR", Sort: HighestBalanceFirst}, byName)

			// The split did happen during the ranking.
			b.set(func() {
				assert.Len(t, b.bank.Topology.Clusters, 3, "after %d", replies)
			})
		})
	}
}

func TestRankingIsNeverPartial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newRankedBank(t, 0)
		q := AccountQuery{Currency: "EUR", Sort: LowestBalanceFirst}

		// C2 is silent.
		b.set(func() { b.mute = map[shard.ServerID]bool{4: true, 5: true, 6: true} })
		got, _, err := b.c.Accounts(t.Context(), q)
		require.Nil(t, got)
		require.ErrorIs(t, err, ErrUnavailable)
	})
}

func TestRankingRefusesWhatItWouldIgnore(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for want, q := range map[string]AccountQuery{
			`invalid sort "name"`: {Sort: "name", Currency: "EUR"},
			"needs a currency":    {Sort: LowestBalanceFirst},
			"no further pages":    {Sort: LowestBalanceFirst, Currency: "EUR", After: "ann"},
			"invalid limit 257":   {Sort: LowestBalanceFirst, Currency: "EUR", Limit: 257},
			"invalid limit -1":    {Sort: LowestBalanceFirst, Currency: "EUR", Limit: -1},
			"at a past time":      {Sort: LowestBalanceFirst, Currency: "EUR", At: time.Now()},
			"by their metadata":   {Sort: LowestBalanceFirst, Currency: "EUR", Text: "mia"},
			"metadata cannot":     {Sort: LowestBalanceFirst, Currency: "EUR", Metadata: &Metadata{"crm": "1"}},
		} {
			_, _, err := c.Accounts(t.Context(), q)
			require.Contains(t, apiError(t, err, CodeUsage).Message, want, "%+v", q)
		}
	})
}
