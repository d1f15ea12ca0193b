package client

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRetriedRefusalNamesAccount retries in both directions, so that in one of them the cluster
// that knows only the reason answers first.
func TestRetriedRefusalNamesAccount(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, x := range []Transfer{{From: 1, To: 12}, {From: 11, To: 2}, {From: 3, To: 14, Note: Note{Reference: "a"}}, {From: 13, To: 4, Note: Note{Reference: "b"}}} {
			x.ID, x.Amount = NewID(), Units(1)
			require.NoError(t, c.ChangeAccount(t.Context(), x.To, Settings{State: AccountNoCredits}))
			first, _ := c.Transfer(t.Context(), x)
			<-time.After(time.Second) // lets both clusters learn the outcome
			again, _ := c.Transfer(t.Context(), x)
			resolved, _ := c.Resolve(t.Context(), x.ID)
			batch, _ := c.TransferBatch(t.Context(), []Transfer{x})
			tally, _ := c.TransferMany(t.Context(), []Transfer{x})
			for i, r := range []Result{first, again, resolved, batch[0], tally.Others[0].Result} {
				require.Equal(t, ReasonNoCredits, r.Reason, "%s -> %s, answer %d", x.From, x.To, i)
				require.Equal(t, x.To, r.Account, "%s -> %s, answer %d", x.From, x.To, i)
			}
		}
	})
}

func TestRefusalWithoutAccount(t *testing.T) {
	for _, reason := range []Reason{ReasonInsufficientFunds, ReasonNoAccount, ReasonOverflow, ReasonAccountClosed,
		ReasonBadCurrency, ReasonNoDebits, ReasonNoCredits, ReasonFull, ReasonHoldExceeded} {
		for _, already := range []time.Time{{}, time.Unix(1, 0)} {
			r := Result{Transfer: Transfer{From: 1, To: 12, Amount: Units(1)}, Kind: Cross, Outcome: Aborted, Reason: reason, Already: already}
			advice := 0
			if !already.IsZero() || reason == ReasonNoAccount {
				advice = 1
			}
			why := r.Why()
			require.NotContains(t, why, " 0 ", "%s", reason)
			require.Equal(t, advice, strings.Count(why, "new id"), "%s", reason)
			why = r.ReasonIn(Account.String, Amount.String)
			require.NotContains(t, why, "new id", "%s: the reason alone has advice", reason)
		}
	}
}
