package accountcmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/clitest"
)

// TestOwnerListsOnlyOwnAccounts pages through an owner's accounts. Neither a page nor its cursor
// may reveal the name of another owner's account.
func TestOwnerListsOnlyOwnAccounts(t *testing.T) {
	c := clitest.NewBank(t)
	for _, name := range []string{"ann", "ann:eur", "ann:usd", "ann-b:eur", "ann.c", "anna:eur", "bob:eur"} {
		_, err := c.OpenAccount(t.Context(), client.Opening{Name: name, Currency: "EUR"})
		require.NoError(t, err)
	}
	for _, x := range []struct{ owner, prefix, want string }{
		{"ann", "", "ann ann:eur ann:usd"}, {"ann", "a", "ann ann:eur ann:usd"}, {"ann", "ann:u", "ann:usd"}, {"ann", "b", ""}, {"bob", "ann", ""}, {"an", "", ""},
	} {
		for limit := 1; limit < 5; limit++ {
			var names []string
			q := client.AccountQuery{Owner: x.owner, Prefix: x.prefix, Limit: limit}
			for more := true; more; more = q.After != "" {
				infos, next, err := c.Accounts(t.Context(), q)
				name, _, _ := strings.Cut(next, ",") // the filters follow it
				require.NoError(t, err, "%+v", q)
				require.LessOrEqual(t, len(infos), limit, "%+v", q)
				if next != "" && name != x.owner {
					require.True(t, strings.HasPrefix(name, x.owner+":"), name)
				}
				for _, i := range infos {
					names = append(names, i.Name)
				}
				q = client.AccountQuery{After: next, Limit: limit} // the cursor keeps the filters
			}
			require.Equal(t, x.want, strings.Join(names, " "), "%+v, limit %d", x, limit)
		}
	}
}
