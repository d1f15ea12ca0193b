package client

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
		if err != nil || len(page) > limit {
			b.t.Fatalf("%+v: %d accounts, %v; want at most %d accounts", q, len(page), err, limit)
		}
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
		for _, name := range strings.Fields("a b:1 c m m-1 n:1 o p") {
			all = append(all, Opening{Name: name, Currency: "USD", Metadata: gold})
		}
		numbers := must(b.c.OpenAccounts(t.Context(), append(all,
			Opening{Name: "berg", Currency: "EUR", Metadata: &Metadata{"email": "berg.mia@example.com", "crm": "88410"}},
			Opening{Name: "mia", Currency: "EUR", Metadata: &Metadata{"email": "Mia.Berg@example.com", "crm": "8841", "tier": "golden"}})...))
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
				if got := b.accountNames(x.q, limit); got != x.want {
					t.Errorf("%s in pages of %d: got %.200s, want %s", asJSON(x.q), limit, got, x.want)
				}
			}
		}

		must(b.c.EraseMetadata(t.Context(), numbers[len(numbers)-1]))
		if got := b.accountNames(AccountQuery{Text: "8841"}, 5); got != "" {
			t.Errorf("erased metadata finds %s", got)
		}
		b.splitAfter(1, 1, false)
		if got := b.accountNames(AccountQuery{Metadata: gold}, 3); got != golden {
			t.Errorf("during a split: got %.200s, want %s", got, golden)
		}

		_, next, _ := b.c.Accounts(t.Context(), AccountQuery{Metadata: gold, Limit: 1})
		for _, q := range []AccountQuery{
			{Metadata: gold, At: time.Now()}, {After: next, At: time.Now()}, {After: next[:len(next)-3]}, {Text: strings.Repeat("a", MaxSearchText+1)},
		} {
			if page, _, err := b.c.Accounts(t.Context(), q); err == nil || !strings.Contains(err.Error(), "past metadata") != q.At.IsZero() {
				t.Errorf("%s: %d accounts, %v; want a refusal", asJSON(q), len(page), err)
			}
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
		home := b.c.homeOf("m")
		v := &view.View{State: b.bank.State(home), Index: b.bank.Search[home]}
		scan := must(replica.HandleQuery(v, &wire.QueryRequest{Kind: query.AccountSearch.Number, Strong: true, Text: `{"metadata":{"crm":"1"}}`})).(*view.Scan)
		change := func(a Account, m Metadata) {
			if err := b.c.ChangeAccount(t.Context(), a, Settings{Version: 1, State: AccountOpen, Metadata: &m}); err != nil {
				t.Fatal(err)
			}
		}
		change(numbers[1], Metadata{"crm": "1", "tier": "gold"})
		scan.Run(v.State.Archive())
		change(numbers[0], Metadata{"crm": "2"})
		if got := asJSON(must(scan.Answer(v))); !strings.Contains(got, "m:stays") || strings.Contains(got, "m:leaves") {
			t.Errorf("got %s, want only m:stays", got)
		}
	})
}

// A server without an index refuses the query in the same way as one that does not know its kind.
func TestAServerThatCannotFilterByMetadataFailsTheList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newIndexedBank(t)
		b.set(func() { delete(b.bank.Search, shard.ID(2)) })
		_, _, err := b.c.Accounts(t.Context(), AccountQuery{Text: "mia"})
		if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "servers of C2 are upgraded") {
			t.Errorf("got %v, want a refusal that names C2", err)
		}
	})
}
