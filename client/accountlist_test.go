package client

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// TestAccountFilters compares paged lists with the accounts that were opened. One cluster has more
// accounts than it examines per request, so its pages end at different names than the others'.
func TestAccountFilters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		// Owner m has many accounts, of which one near each end is in USD. Account r is frozen.
		var all []Opening
		for i := range ledger.MaxAccountsScanned + 300 {
			all = append(all, Opening{Name: fmt.Sprintf("m:%05d", i), Currency: "EUR"})
		}
		all[3].Currency, all[len(all)-2].Currency = "USD", "USD"
		for name := range strings.FieldsSeq("a b:1 c m m-1 m1:1 n:1 n:2 o p q r") {
			all = append(all, Opening{Name: name, Currency: "USD"})
		}
		numbers, err := c.OpenAccounts(t.Context(), all...)
		require.NoError(t, err)
		err = c.ChangeAccount(t.Context(), numbers[len(all)-1], Settings{State: AccountFrozen})
		require.NoError(t, err)

		// Each filter finds the same accounts, whatever the size of the pages.
		const last = "m:08490"
		for _, x := range []struct {
			q    AccountQuery
			want string
		}{
			{AccountQuery{Currency: "USD"}, "a b:1 c m m-1 m1:1 m:00003 " + last + " n:1 n:2 o p q r"},
			{AccountQuery{Currency: "USD", Owner: "m"}, "m m:00003 " + last},
			{AccountQuery{Currency: "USD", Owner: "m", Prefix: "m:08"}, last},
			{AccountQuery{Currency: "USD", Prefix: "m"}, "m m-1 m1:1 m:00003 " + last},
			{AccountQuery{State: AccountFrozen}, "r"},
			{AccountQuery{State: AccountFrozen, Currency: "EUR"}, ""},
			{AccountQuery{State: AccountFrozen, Owner: "m"}, ""},
		} {
			for _, limit := range []int{1, 5, 256} {
				var got []string
				for q := x.q; ; {
					q.Limit = limit
					page, next, err := c.Accounts(t.Context(), q)
					require.NoError(t, err, "%+v", q)
					require.LessOrEqual(t, len(page), limit, "%+v", q)
					for _, a := range page {
						got = append(got, a.Name)
					}
					q = AccountQuery{After: next}
					if next == "" { // the cursor has the filters
						break
					}
				}
				require.Equal(t, x.want, strings.Join(got, " "), "%+v in pages of %d", x.q, limit)
			}
		}
	})
}
