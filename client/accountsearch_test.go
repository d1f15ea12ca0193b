package client

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi/query"
)

// accountNames follows the pages of a list with nothing but its cursors.
func (b *indexedBank) accountNames(q AccountQuery, limit int) string {
	b.t.Helper()
	var names []string
	for {
		q.Limit = limit
		page, next, err := b.c.Accounts(b.t.Context(), q)
		require.NoError(b.t, err, "%+v", q)
		require.LessOrEqual(b.t, len(page), limit, "%+v", q)
		for _, a := range page {
			names = append(names, a.Name)
		}
		q = AccountQuery{After: next}
		if next == "" {
			return strings.Join(names, " ")
		}
	}
}

// One owner has more accounts than a request examines, and more metadata than it reads.
func TestAccountsAreFoundByTheirMetadata(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, gold := newIndexedBank(t), &Metadata{"tier": "gold"}
		var all []Opening
		for i := range ledger.MaxAccountsScanned + 300 {
			all = append(all, Opening{Name: fmt.Sprintf("m:%05d", i), Currency: "EUR"})
			if i < 1100 {
				all[i].Metadata = &Metadata{"filler": strings.Repeat("x", 1000)}
			}
		}
		all[3].Metadata, all[1090].Metadata, all[8490].Metadata = gold, gold, gold
		for name := range strings.FieldsSeq("a b:1 c m m-1 n:1 o p") {
			all = append(all, Opening{Name: name, Currency: "USD", Metadata: gold})
		}
		numbers := must(b.c.OpenAccounts(t.Context(), append(all,
			Opening{Name: "berg", Currency: "EUR", Metadata: &Metadata{"email": "berg.mia@example.com", "crm": "88410"}},
			Opening{Name: "mia", Currency: "EUR", Metadata: &Metadata{"email": "Mia.Berg@example.com", "crm": "8841", "tier": "golden"}})...))

		// Each filter finds the same accounts, whatever the size of the pages.
		const golden = "a b:1 c m m-1 m:00003 m:01090 m:08490 n:1 o p"
		for _, x := range []struct {
			q    AccountQuery
			want string
		}{
			{AccountQuery{Metadata: gold}, golden},
			{AccountQuery{Text: "GOLD"}, golden},
			{AccountQuery{Metadata: gold, Owner: "m"}, "m m:00003 m:01090 m:08490"},
			{AccountQuery{Metadata: gold, Owner: "b"}, "b:1"},
			{AccountQuery{Metadata: gold, Owner: "mia"}, ""},
			{AccountQuery{Metadata: gold, Prefix: "m", Currency: "USD"}, "m m-1"},
			{AccountQuery{Metadata: gold, State: AccountFrozen}, ""},
			{AccountQuery{Metadata: &Metadata{"crm": "8841"}}, "mia"},
			{AccountQuery{Metadata: &Metadata{"crm": "8841", "tier": "gold"}}, ""},
			{AccountQuery{Metadata: &Metadata{"unknown": ""}}, ""},
			{AccountQuery{Text: "mia.berg@example.com"}, "mia"},
			{AccountQuery{Text: "crm"}, ""},
		} {
			for _, limit := range []int{2, 256} {
				require.Equal(t, x.want, b.accountNames(x.q, limit), "%s in pages of %d", asJSON(x.q), limit)
			}
		}

		// Erased metadata is no longer found.
		must(b.c.EraseMetadata(t.Context(), numbers[len(numbers)-1]))
		require.Empty(t, b.accountNames(AccountQuery{Text: "8841"}, 5))

		// A split between two pages does not change the list.
		b.splitAfter(1, 1, false)
		require.Equal(t, golden, b.accountNames(AccountQuery{Metadata: gold}, 3), "during a split")

		// Invalid queries are refused, and so are searches of past metadata.
		_, next, _ := b.c.Accounts(t.Context(), AccountQuery{Metadata: gold, Limit: 1})
		for _, q := range []AccountQuery{
			{Metadata: gold, At: time.Now()}, {After: next, At: time.Now()}, {After: next[:len(next)-3]}, {Text: strings.Repeat("a", MaxSearchText+1)},
		} {
			_, _, err := b.c.Accounts(t.Context(), q)
			require.Error(t, err, asJSON(q))
			require.Equal(t, q.At.IsZero(), !strings.Contains(err.Error(), "past metadata"), asJSON(q))
		}
	})
}

func TestAnAccountThatChangesDuringASearchIsCheckedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newIndexedBank(t)
		var numbers []Account
		for _, name := range []string{"m:leaves", "m:stays"} {
			numbers = append(numbers, must(b.c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR", Metadata: &Metadata{"crm": "1"}})))
		}

		// Both accounts change while the server scans, but only one stops matching.
		home := b.c.homeOf("m")
		v := &view.View{State: b.bank.State(home), Index: b.bank.Search[home]}
		scan := must(replica.HandleQuery(v, query.AccountSearch.With(query.AccountSearchArgs{Query: `{"metadata":{"crm":"1"}}`}).Message(wire.Header{}, true))).(*view.Scan)
		change := func(a Account, m Metadata) {
			require.NoError(t, b.c.ChangeAccount(t.Context(), a, Settings{Version: 1, State: AccountOpen, Metadata: &m}))
		}
		change(numbers[1], Metadata{"crm": "1", "tier": "gold"})
		scan.Run(v.State.Archive())
		change(numbers[0], Metadata{"crm": "2"})
		got := asJSON(must(scan.Answer(v)))
		require.Contains(t, got, "m:stays")
		require.NotContains(t, got, "m:leaves")
	})
}

func TestAServerThatCannotFilterByMetadataFailsTheList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newIndexedBank(t)
		b.set(func() { delete(b.bank.Search, shard.ID(2)) })
		_, _, err := b.c.Accounts(t.Context(), AccountQuery{Text: "mia"})
		require.ErrorIs(t, err, ErrRefused)
	})
}
