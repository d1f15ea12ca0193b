package client

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi/opsapi"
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

		// books audits the bank, and lists its closing balances.
		books := func() (a Audit, accounts []string) {
			a = ok[Audit](t)(c.Audit(ctx))
			err := c.balances().Closing(ctx, a.Epoch, func(page []AccountInfo) error {
				for _, x := range page {
					accounts = append(accounts, x.Account+" "+x.Balance)
				}
				return nil
			})
			require.NoError(t, err)
			require.NotNil(t, a.OK)
			require.True(t, *a.OK)
			return a, accounts
		}

		// A new bank shows no account, and has no default currency.
		a, accounts := books()
		require.Zero(t, a.Accounts)
		require.Empty(t, a.Totals)
		require.Empty(t, a.Shards[0].Totals)
		require.Nil(t, accounts)
		require.Empty(t, ok[[]AccountInfo](t)(c.BankAccount(ctx, World)))
		_, err := c.Transfer(ctx, Transfer{From: World, To: Fees, Amount: Units(5)})
		wantMessage(t, err, CodeUsage, "needs a currency")

		// A placeholder appears once it has money.
		placeholder, _ := topology.Placeholder(1)
		ok[Result](t)(c.Transfer(ctx, Transfer{From: World, To: Account(placeholder), Amount: Units(5)}))
		a, accounts = books()
		require.Equal(t, []string{"999999990001 5", "9000000000000001 -5"}, accounts)
		require.Equal(t, "5", a.Total)
		require.Len(t, a.Totals, 1)
	})
}

func TestABackupHasAClusterThatASplitLeftWithoutAccounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, topology, ctx, dir := newNetwork(), smallTopology(), t.Context(), t.TempDir()
		topology.MakeEmpty()
		n.bank = sessiontest.New(topology)
		n.bank.Split(1)
		c := n.open(t, Options{})
		defer c.Close()
		require.Empty(t, ok[opsapi.Backup](t)(c.copier().BackupTo(ctx, backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{})).Totals)
		points := ok[[]backup.Point](t)(backup.Points(ctx, backup.Plain(backup.Dir(dir))))
		require.Len(t, points[0].Shards, len(topology.Founding().Clusters)+1)
	})
}
