package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// lastTime returns the time of an account's newest line.
func lastTime(t *testing.T, c *Client, a Account) time.Time {
	t.Helper()
	h, err := c.History(t.Context(), a, HistoryOptions{Limit: 1})
	require.NoError(t, err)
	return time.Unix(0, h.Lines[0].TimeNs)
}

func TestAccountsAtAPastTime(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.StepNs = 1 })
		open := func(name string) Account {
			a, err := c.OpenAccount(t.Context(), Opening{Name: name, CreditLine: Units(5)})
			require.NoError(t, err)
			return a
		}
		set := func(a Account, s Settings) {
			require.NoError(t, c.ChangeAccount(t.Context(), a, s))
		}
		first, second, third := open("shop:1"), open("shop:2"), open("shop:4")
		set(third, Settings{CreditLine: new(Units(0)), State: AccountFrozen})
		mustTransfer(t, c, uint64(first), uint64(second), 3)
		at := lastTime(t, c, first)

		// These changes come after the time of the queries.
		mustTransfer(t, c, uint64(second), uint64(first), 1)
		set(first, Settings{CreditLine: new(Units(90)), State: AccountFrozen})
		late := open("shop:3")

		// Each line has the name, balance, available funds, credit line and state at that time.
		for state, want := range map[AccountState][]string{
			"":            {"shop:1 -3 2 5 open", "shop:2 3 8 5 open", "shop:4 0 0 0 frozen"},
			AccountFrozen: {"shop:4 0 0 0 frozen"},
		} {
			var got []string
			for q, more := (AccountQuery{At: at, State: state, Limit: 1}), true; more; more = q.After != "" {
				page, next, err := c.Accounts(t.Context(), q)
				require.NoError(t, err)
				for _, a := range page {
					got = append(got, fmt.Sprint(a.Name, " ", a.Balance, " ", a.Available, " ", a.CreditLine, " ", a.State))
				}
				q = AccountQuery{After: next, Limit: 1} // the cursor has the time and the state
			}
			require.Equal(t, want, got, "state %q", state)
		}

		// An account that was opened later is not found.
		infos, err := c.AccountAt(t.Context(), late, at)
		require.NoError(t, err)
		require.Empty(t, infos)

		// An answer about the future is provisional.
		for when, provisional := range map[time.Time]bool{at: false, at.AddDate(9000, 0, 0): true} {
			infos, err := c.AccountAt(t.Context(), first, when)
			require.NoError(t, err, "at %s", when)
			require.Equal(t, provisional, infos[0].Provisional, "at %s", when)
		}

		// A malformed cursor and closing balances of the future are rejected.
		_, _, err = c.Accounts(t.Context(), AccountQuery{After: "shop:1~soon~"})
		apiError(t, err, CodeRefused)
		_, _, err = c.ClosingAt(t.Context(), at.AddDate(100, 0, 0), "")
		apiError(t, err, CodeUsage)
	})
}

func TestAuditAtNamesTheClusterThatItWaitsFor(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// A transfer stays prepared on C2, while later ones commit.
		stuck := ledger.Transfer{ID: ledger.TransferID(NewID()), Debit: 11, Credit: 1, Amount: ledger.Units(1)}.Record()
		n.set(func() {
			n.bank.StepNs = 1
			for _, leader := range []shard.ServerID{n.bank.Leaders[1], n.bank.Leaders[2]} {
				n.bank.Handle(leader, &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}})
			}
			n.bank.Handle(n.bank.Leaders[2], &wire.PrepareRequest{Records: []ledger.Record{stuck}, Digests: []ledger.Digest{ledger.DigestOf(stuck)}})
		})
		for range 4 {
			mustTransfer(t, c, 3, 4, 1)
			mustTransfer(t, c, 13, 14, 1)
		}

		// The audit waits for it, says so, and gives up.
		at := lastTime(t, c, 3).Add(-1)
		var waits []string
		o := AuditAtOptions{Wait: 3 * time.Second, Waiting: func(cluster, why string) { waits = append(waits, cluster+": "+why) }}
		_, err := c.AuditAt(t.Context(), at, o)
		require.Equal(t, 2, apiError(t, err, CodeUnavailable).Shard)
		require.Equal(t, []string{"C2: transfer " + stuck.ID().String() + " is not finished there"}, waits)

		// Once the transfer is finished, the past can be audited, though not the future.
		_, err = c.Transfer(t.Context(), Transfer{ID: ID(stuck.ID()), From: 11, To: 1, Amount: Units(1)})
		require.NoError(t, err)
		_, err = c.AuditAt(t.Context(), at.AddDate(1, 0, 0), o)
		apiError(t, err, CodeUsage)
		v, err := c.AuditAt(t.Context(), at, o)
		require.NoError(t, err)
		require.True(t, v.OK)
		require.Equal(t, int64(20), v.Accounts)
		require.Equal(t, "200", v.Totals[0].Customers)
	})
}
