package client

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/sessiontest"
)

func TestAnEmptyBankHidesItsPlaceholdersUntilTheyHaveMoney(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, topology, ctx := newNetwork(), smallTopology(), t.Context()
		topology.MakeEmpty()
		n.bank = sessiontest.New(topology)
		n.bank.NowNs = booksStart.UnixNano()
		n.bank.RaiseTo(ledger.Level)
		c := n.open(t, Options{})
		defer c.Close()
		books := func() (a Audit, accounts []string) {
			a = ok[Audit](t)(c.Audit(ctx))
			err := c.Closing(ctx, a.Epoch, func(page []AccountInfo) error {
				for _, x := range page {
					accounts = append(accounts, x.Account+" "+x.Balance)
				}
				return nil
			})
			if err != nil || a.OK == nil || !*a.OK {
				t.Fatalf("audit %+v, closing: %v", a, err)
			}
			return a, accounts
		}
		if a, accounts := books(); a.Accounts != 0 || len(a.Totals) != 0 || len(a.Shards[0].Totals) != 0 || accounts != nil {
			t.Errorf("a new bank has the audit %+v and the accounts %v", a, accounts)
		}
		if shares := ok[[]AccountInfo](t)(c.BankAccount(ctx, World)); len(shares) != 0 {
			t.Errorf("@world has %+v", shares)
		}
		_, err := c.Transfer(ctx, Transfer{From: World, To: Fees, Amount: Units(5)})
		wantMessage(t, err, CodeUsage, "needs a currency")

		placeholder, _ := topology.Placeholder(1)
		ok[Result](t)(c.Transfer(ctx, Transfer{From: World, To: Account(placeholder), Amount: Units(5)}))
		a, accounts := books()
		if want := []string{"999999990001 5", "9000000000000001 -5"}; !slices.Equal(accounts, want) || a.Total != "5" || len(a.Totals) != 1 {
			t.Errorf("audit %+v with the accounts %v, want %v", a, accounts, want)
		}
	})
}

func TestAPastAuditOfAnEmptyBankHasNoPlaceholders(t *testing.T) {
	topology := smallTopology()
	topology.MakeEmpty()
	a := PastAudit{At: time.Unix(1, 0), Accounts: 3,
		Totals: []PastTotal{{Accounts: 1, Customers: "0", Bank: "0", InTransit: "0"}, {Currency: "EUR", Accounts: 2, Customers: "0", Bank: "0"}},
		Shards: []PastShard{{Shard: 1, Totals: []PastTotal{{Accounts: 1, Customers: "0", Bank: "0"}}}}}
	hideInPastAudit(topology, &a)
	if a.Accounts != 2 || len(a.Totals) != 1 || a.Totals[0].Accounts != 2 || len(a.Shards[0].Totals) != 0 {
		t.Errorf("got %+v, want only the two accounts in EUR", a)
	}
}

func TestABackupHasAClusterThatASplitLeftWithoutAccounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, topology, ctx, dir := newNetwork(), smallTopology(), t.Context(), t.TempDir()
		topology.MakeEmpty()
		n.bank = sessiontest.New(topology)
		n.bank.Split(1)
		c := n.open(t, Options{})
		defer c.Close()
		if b := ok[Backup](t)(c.Backup(ctx, dir, BackupOptions{})); len(b.Totals) != 0 {
			t.Errorf("the backup reports the totals %+v", b.Totals)
		}
		if points := ok[[]backup.Point](t)(backup.Points(ctx, backup.Plain(backup.Dir(dir)))); len(points[0].Shards) != len(topology.Founding().Clusters)+1 {
			t.Errorf("the backup has the clusters %+v", points[0].Shards)
		}
	})
}
