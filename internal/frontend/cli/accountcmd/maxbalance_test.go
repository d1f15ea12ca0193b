package accountcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestMaxBalance(t *testing.T) {
	c, _ := clitest.TwoClusters(t)
	want := func(t *testing.T, line string, code int, says string) {
		t.Helper()
		if got, text := clitest.RunLine(t, c, line); got != code || !strings.Contains(text, says) {
			t.Errorf("%s: exit %d, want %d and %q\n%s", line, got, code, says, text)
		}
	}
	t.Run("concurrent top-ups never pass it", func(t *testing.T) { topUpConcurrently(t, c) })
	t.Run("is set, shown and removed", func(t *testing.T) {
		want(t, "account open ann:eur --currency EUR --max-balance 150 -o table", exit.OK, "150.00 is the maximum balance")
		want(t, "transfer @world ann:eur 150.01", exit.Refused, "ann:eur would exceed its maximum balance")
		want(t, "account list -o csv", exit.OK, ",150.00")
		want(t, "balance ann:eur -o json", exit.OK, `"max_balance":"15000"`)
		want(t, "account set ann:eur --state open --max-balance=", exit.Usage, "invalid amount")
		want(t, "account set ann:eur --max-balance 1.001", exit.Usage, "1.001")
		want(t, "account set @fees --max-balance 1", exit.Usage, "does not apply")
		want(t, "account set ann:eur --max-balance unlimited", exit.Usage, "0 or more, or none")
		want(t, "account open bob:eur --currency EUR --max-balance=-1", exit.Usage, "0 or more, or none")
		want(t, "account open bob:eur --currency EUR --max-balance None", exit.OK, "")
		want(t, "account set ann:eur --max-balance none", exit.OK, "")
		want(t, "transfer @world ann:eur 150.01", exit.OK, "")
		want(t, "account changes ann:eur -o csv", exit.OK, ",max_balance,EUR,")
		want(t, "history ann:eur -o json", exit.OK, `"max_balance":"15000"`)
		want(t, "balance 1 -o json --at "+time.Now().Add(time.Second).Format(time.RFC3339Nano), exit.OK, `"max_balance":"41"`)
	})
	t.Run("is filled in the order of a file", func(t *testing.T) {
		want(t, "account open payer:eur --currency EUR", exit.OK, "")
		want(t, "account open wallet:eur --currency EUR --max-balance 10", exit.OK, "")
		clitest.RunLine(t, c, "file-transfer "+clitest.NewFile(t, "top-ups.csv", "from,to,amount\n@world,payer:eur,9\npayer:eur,wallet:eur,9\n@world,wallet:eur,8\n"))
		want(t, "account show wallet:eur -o json", exit.OK, `"balance":"900"`)
	})
	t.Run("is imported again after the advised change", func(t *testing.T) {
		const top = "name,currency,balance,credit_line,cap\nkept:eur,EUR,5,0,10\n"
		want(t, "account import "+clitest.NewFile(t, "first.csv", top+"cy:eur,EUR,5,0,10\ndi:eur,EUR,5,0,none\n"), exit.OK, "")
		want(t, "account set kept:eur --max-balance 99", exit.OK, "")
		again := "account import " + clitest.NewFile(t, "second.csv", top+"cy:eur,EUR,5,0,20\ndi:eur,EUR,5,7,none\ned:eur,EUR,3,0,4\n")
		want(t, again, exit.Refused, "account set cy:eur")
		want(t, "account set cy:eur --max-balance 20", exit.OK, "")
		want(t, again, exit.Refused, "account set di:eur")
		want(t, "account set di:eur --credit-line 7", exit.OK, "")
		want(t, again, exit.OK, "")
		want(t, "balance cy:eur -o json", exit.OK, `"balance":"500"`)
		want(t, "balance ed:eur -o json", exit.OK, `"balance":"300"`)
		want(t, "balance kept:eur -o json", exit.OK, `"max_balance":"9900"`)
		want(t, "account import "+clitest.NewFile(t, "third.csv", top+"cy:eur,USD,0,0,20\n"), exit.Refused, "currency cannot be changed")
	})
	t.Run("is imported and exported", func(t *testing.T) {
		file := clitest.NewFile(t, "accounts.csv", "name,currency,balance,Maximum balance\nbelow:eur,EUR,5,10\nabove:eur,EUR,20,10\nfree:eur,EUR,20,\n20,,12,15\n")
		want(t, "account import "+file+" --dry-run -o json", exit.OK, `"max_balance":"1000"`)
		for range 2 {
			want(t, "account import "+file, exit.OK, "")
		}
		exported := filepath.Join(t.TempDir(), "closing.csv")
		want(t, "audit --accounts "+exported, exit.OK, "")
		data, err := os.ReadFile(exported)
		for _, line := range []string{"below:eur,EUR,5.00,0.00,open,10.00", "above:eur,EUR,20.00,0.00,open,10.00", "free:eur,EUR,20.00,0.00,open,", "20,,12,0,open,15"} {
			if !strings.Contains(strings.ReplaceAll(string(data), "\r", ""), line+"\n") {
				t.Errorf("the export lacks %s: %v\n%s", line, err, data)
			}
		}
		want(t, "account import "+clitest.NewFile(t, "bad.csv", "name,currency,balance,max_balance\n@fees,EUR,0,1\n"), exit.Usage, "company account")
	})
}

// topUpConcurrently sends 64 payments of 2 from both clusters to account 1, which has room for 15.
func topUpConcurrently(t *testing.T, c *clitest.Client) {
	require.NoError(t, c.ChangeAccount(t.Context(), 1, client.Settings{State: client.AccountOpen, MaxBalance: new(client.Units(41))}))
	var committed atomic.Int32
	var wg sync.WaitGroup
	for i := range client.Account(64) {
		wg.Go(func() {
			_, err := c.Transfer(t.Context(), client.Transfer{From: 3 + i%16, To: 1, Amount: client.Units(2)})
			if err == nil {
				committed.Add(1)
			} else {
				assert.ErrorIs(t, err, client.ErrMaxBalance)
			}
		})
	}
	wg.Wait()

	// Exactly the top-ups that fit have committed.
	now, err := c.Balance(t.Context(), 1)
	require.NoError(t, err)
	require.Equal(t, "40", now.Balance)
	require.Equal(t, int32(15), committed.Load())
}
