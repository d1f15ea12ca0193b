package client

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// lastTime returns the time of an account's newest line.
func lastTime(t *testing.T, c *Client, a Account) time.Time {
	t.Helper()
	h, err := c.History(t.Context(), a, HistoryOptions{Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	return time.Unix(0, h.Lines[0].TimeNs)
}

func TestAccountsAtAPastTime(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.StepNs = 1 })
		open := func(name string) Account {
			a, err := c.OpenAccount(t.Context(), Opening{Name: name, CreditLine: Units(5)})
			if err != nil {
				t.Fatal(err)
			}
			return a
		}
		set := func(a Account, s Settings) {
			if err := c.ChangeAccount(t.Context(), a, s); err != nil {
				t.Fatal(err)
			}
		}
		first, second, third := open("shop:1"), open("shop:2"), open("shop:4")
		set(third, Settings{State: AccountFrozen})
		mustTransfer(t, c, uint64(first), uint64(second), 3)
		at := lastTime(t, c, first)
		mustTransfer(t, c, uint64(second), uint64(first), 1)
		set(first, Settings{CreditLine: Units(90), State: AccountFrozen})
		late := open("shop:3")

		for state, want := range map[AccountState][]string{
			"":            {"shop:1 -3 2 5 open", "shop:2 3 8 5 open", "shop:4 0 0 0 frozen"},
			AccountFrozen: {"shop:4 0 0 0 frozen"},
		} {
			var got []string
			for q, more := (AccountQuery{At: at, State: state, Limit: 1}), true; more; more = q.After != "" {
				page, next, err := c.Accounts(t.Context(), q)
				if err != nil {
					t.Fatal(err)
				}
				for _, a := range page {
					got = append(got, fmt.Sprint(a.Name, " ", a.Balance, " ", a.Available, " ", a.CreditLine, " ", a.State))
				}
				q = AccountQuery{After: next, Limit: 1} // the cursor has the time and the state
			}
			if !slices.Equal(got, want) {
				t.Errorf("state %q: got %q, want %q", state, got, want)
			}
		}
		if infos, err := c.AccountAt(t.Context(), late, at); err != nil || len(infos) != 0 {
			t.Errorf("before it was opened: %+v, %v", infos, err)
		}
		for when, provisional := range map[time.Time]bool{at: false, at.AddDate(9000, 0, 0): true} {
			if infos, err := c.AccountAt(t.Context(), first, when); err != nil || infos[0].Provisional != provisional {
				t.Errorf("at %s: %+v, %v; want provisional=%t", when, infos, err, provisional)
			}
		}
		_, _, err := c.Accounts(t.Context(), AccountQuery{After: "shop:1~soon~"})
		apiError(t, err, CodeRefused)
		_, _, err = c.ClosingAt(t.Context(), at.AddDate(100, 0, 0), "")
		apiError(t, err, CodeUsage)
	})
}

func TestAuditAtNamesTheClusterThatItWaitsFor(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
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
		at := lastTime(t, c, 3).Add(-1)
		var waits []string
		o := AuditAtOptions{Wait: 3 * time.Second, Waiting: func(cluster, why string) { waits = append(waits, cluster+": "+why) }}
		_, err := c.AuditAt(t.Context(), at, o)
		if e := apiError(t, err, CodeUnavailable); e.Shard != 2 || !slices.Equal(waits, []string{"C2: transfer " + stuck.ID().String() + " is not finished there"}) {
			t.Errorf("%+v after %q", e, waits)
		}
		if _, err := c.Transfer(t.Context(), Transfer{ID: ID(stuck.ID()), From: 11, To: 1, Amount: Units(1)}); err != nil {
			t.Fatal(err)
		}
		_, err = c.AuditAt(t.Context(), at.AddDate(1, 0, 0), o)
		apiError(t, err, CodeUsage)
		if v, err := c.AuditAt(t.Context(), at, o); err != nil || !v.OK || v.Accounts != 20 || v.Totals[0].Customers != "200" {
			t.Errorf("got %+v, %v; want OK with 20 accounts and a total of 200", v, err)
		}
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				r.Status, r.Text, r.Body = wire.StatusBadRequest, "unknown query", nil
				return nil
			}
		})
		_, err = c.AuditAt(t.Context(), at, o)
		if e := apiError(t, err, CodeUsage); e.Hint != conn.FinishUpgrade || e.Shard != 1 || !strings.HasPrefix(e.Message, "C1 cannot") {
			t.Errorf("with servers of 0.2.0: %+v", e)
		}
	})
}
