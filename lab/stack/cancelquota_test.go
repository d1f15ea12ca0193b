package stack

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// commandLine returns the client of a user who types commands.
func (b *bank) commandLine() app.Backend {
	hook := clienthook.Hook{Topology: b.topology, Connect: b.network.Start(namedClientNode).Connect}
	c, err := app.Connect(hook, client.Options{Token: b.admin})
	require.NoError(b.t, err)
	b.t.Cleanup(func() { _ = c.Close() })
	return c
}

// requireRefusals runs a command that must finish, with some lines refused.
func requireRefusals(t *testing.T, c app.Backend, args ...string) {
	code, _, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, args...)
	require.Equal(t, exit.Refused, code, errs)
}

// writeLines writes a payment file with a header and some lines, and returns its path.
func writeLines(t *testing.T, header string, lines int, line func(n int) string) string {
	text := []string{header}
	for n := range lines {
		text = append(text, line(n))
	}
	path := filepath.Join(t.TempDir(), "payments.csv")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(text, "\n")+"\n"), 0o600))
	return path
}

// tooLarge is a payment within C1 of more than its payer has.
func tooLarge(n int) string { return fmt.Sprintf("%d,1000,999", 1+n%999) }

func TestManyRefusedLinesAreRetried(t *testing.T) {
	// At the higher concurrency, the last lines wait for the quota for longer than a deadline.
	for _, concurrency := range []string{"256", "4096"} {
		t.Run("concurrency "+concurrency, func(t *testing.T) {
			withBank(t, 2, func(t *testing.T, b *bank) {
				commands := b.commandLine()
				original := writeLines(t, "from,to,amount", 2500, tooLarge)
				requireRefusals(t, commands, "file-transfer", original, "--batch", "may")
				text, err := os.ReadFile(original)
				require.NoError(t, err)
				corrected := strings.ReplaceAll(string(text), ",1000,999", ",1000,1")
				require.NoError(t, os.WriteFile(original, []byte(corrected), 0o600))

				out := clitest.MustRun(t, commands, "file-transfer", original, "--batch", "may", "--retry", "--concurrency", concurrency, "-o", "json")
				require.Contains(t, out, `"committed":2500,`)
			})
		})
	}
}

func TestManyMarkersAreWritten(t *testing.T) {
	skip.Slow(t)
	withBank(t, 2, func(t *testing.T, b *bank) {
		commands := b.commandLine()
		line := func(n int) string {
			if n == 0 { // only a batch that has paid something can be undone
				return "1,2,1,INV-0"
			}
			return fmt.Sprintf("%s,INV-%d", tooLarge(n), n)
		}
		clitest.MustRun(t, commands, "file-transfer", writeLines(t, "from,to,amount,id", 1, line), "--batch", "first")

		// One id is used, so the batch gets ids of its own, and marks the others as seen.
		file := writeLines(t, "from,to,amount,id", 2500, line)
		began := time.Now()
		requireRefusals(t, commands, "file-transfer", file, "--batch", "second", "--again", "--concurrency", "4096")
		require.Greater(t, time.Since(began), 4*time.Second, "the quota was not reached")

		// Undoing the batch marks each refused line.
		began = time.Now()
		clitest.MustRun(t, commands, "reverse", "--file", file, "--batch", "second", "--concurrency", "4096")
		require.Greater(t, time.Since(began), 4*time.Second, "the quota was not reached")
	})
}

// batchToNobody returns a batch of payments to an account that does not exist.
func (b *bank) batchToNobody(payments int) request {
	var all []string
	for n := range payments {
		all = append(all, fmt.Sprintf(`{"id": "p-%d", "parts": [{"from": "1", "to": "nobody:eur", "amount": "1"}]}`, n))
	}
	return request{token: b.admin, method: "POST", path: "/v1/batches", body: `{"transfers": [` + strings.Join(all, ",") + `]}`}
}

// verdicts counts the results of a batch by their code and advice.
func (r response) verdicts() map[string]int {
	counts := map[string]int{}
	for _, result := range r.Results {
		counts[result.Problem.Code+" "+result.Problem.Retry]++
	}
	return counts
}

func TestBatchReportsTheQuotaForWhatItCannotCancel(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// The same client server has a flood of other cancellations, which leaves the batch 16 a second.
		ctx, endFlood := context.WithCancel(t.Context())
		var flood sync.WaitGroup
		for range 1000 {
			flood.Go(func() {
				for ctx.Err() == nil {
					_, err := b.fronts[0].client.Cancel(t.Context(), client.NewID())
					assert.NoError(t, err)
				}
			})
		}
		const payments = 800
		batch := b.batchToNobody(payments)
		r := b.fronts[0].send(batch)
		endFlood()
		flood.Wait()
		requireStatus(t, http.StatusOK, r)
		refused := r.verdicts()["no_account new_id"]
		require.NotZero(t, refused)
		require.Equal(t, map[string]int{"no_account new_id": refused, "too_many_requests same_id": payments - refused}, r.verdicts())

		// The id of every final refusal is used up.
		for _, result := range r.Results {
			if result.Problem.Retry == "new_id" {
				copied := request{token: b.admin, method: "PUT", path: "/v1/transfers/" + result.ID, body: `{"parts": [{"from": "1001", "to": "1002", "amount": "1"}]}`}
				require.Equal(t, "no_account", b.fronts[1].send(copied).Code)
			}
		}

		// The same batch finishes the others.
		require.Equal(t, map[string]int{"no_account new_id": payments}, b.fronts[0].send(batch).verdicts())
	})
}

func TestBatchDoesNotReportAnOutageAsTheQuota(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// C2 would have the account, and answers. The ids also need C1.
		batch := b.batchToNobody(400)
		b.isolate(b.serversOf(1)...)
		require.Equal(t, map[string]int{"outcome_unknown same_id": 400}, b.fronts[0].send(batch).verdicts())
	})
}

func TestBatchDoesNotReportSlowDisksAsTheQuota(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// C1 does not count as down, so its cancellations time out one by one, until the batch's time is up.
		b.setSyncTime(2600*time.Millisecond, b.serversOf(1)...)
		verdicts := b.fronts[0].send(b.batchToNobody(400)).verdicts()
		b.setSyncTime(0, b.serversOf(1)...)

		require.Contains(t, verdicts, "outcome_unknown same_id")
		require.NotContains(t, verdicts, "too_many_requests same_id")
	})
}
