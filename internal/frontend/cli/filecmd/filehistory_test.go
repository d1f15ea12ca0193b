package filecmd_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/lab/fixtures/clitest"
)

const historyHeader = "from,to,amount,effective_date\n"

func TestHistoryKeepsItsOrderOnEachCustomersAccount(t *testing.T) {
	const lines = 8 // enough for a payer to count as solvent
	for name, c := range map[string]struct {
		accounts string // %d is different in each line
		days     int
		flags    []string
		together int
	}{
		"one payee":            {accounts: "%d,9", days: 2, together: 1},
		"one solvent payer":    {accounts: "9,%d", days: 2, together: 1},
		"only company account": {accounts: "@world,%d", days: 2, together: lines},
		"one date":             {accounts: "%d,9", days: 1, together: lines},
		"unordered":            {accounts: "%d,9", days: 2, flags: []string{"--unordered"}, together: lines},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := clitest.NewMemBank(t)
				b.Gate = func(client.Transfer) { <-time.After(time.Millisecond) } // all lines that may be sent overlap
				file := historyHeader
				for i := range lines {
					file += fmt.Sprintf(c.accounts+",1,1999-01-0%d\n", i+1, 1+i*c.days/lines)
				}

				code, _, errs := clitest.Run(b, file, nil, append([]string{"file-transfer", "-", "--batch", "x"}, c.flags...)...)

				require.Equal(t, exit.OK, code, errs)
				require.Len(t, b.Sent, lines)
				require.Equal(t, c.together, b.Peak)
			})
		})
	}
}

// undecidedPayer is a bank that no transfer of one payer reaches.
type undecidedPayer struct {
	app.Backend
	payer   client.Account
	outcome client.Outcome
}

func (b undecidedPayer) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	if t.From == b.payer {
		return client.Result{Transfer: t, Outcome: b.outcome}, client.ErrUnavailable
	}
	return b.Backend.Transfer(ctx, t)
}

func TestHistoryWaitsForALineWithoutAnOutcome(t *testing.T) {
	// Account 1 pays 2, which pays 3, which is paid again. Only the last line is independent of the first.
	const first, last = "1,2,1,2020-01-01\n", "2,3,1,2020-01-02\n@world,3,1,2020-01-03\n4,5,1,2020-01-03\n"
	for outcome, code := range map[client.Outcome]int{client.Unknown: exit.Unknown, client.Unavailable: exit.Unavailable} {
		t.Run(string(outcome), func(t *testing.T) {
			o := newOffice(t)
			bank := o.Backend
			o.Backend = undecidedPayer{bank, 1, outcome}
			o.want("file-transfer --batch a", "a.csv", historyHeader+first+last, code, "1 committed", "2 not sent", "2 later lines", "!interrupted")

			// Continuing the batch sends the rest.
			o.Backend = bank
			o.want(carefully+"--batch a", "a.csv", historyHeader+first+last, exit.OK, "3 committed")
		})
	}

	t.Run("next window", func(t *testing.T) {
		o := newOffice(t)
		o.Backend = undecidedPayer{o.Backend, 1, client.Unknown}
		o.want("file-transfer --batch a", "a.csv", historyHeader+strings.Repeat(first, payrun.WindowLines)+last, exit.Unknown, "1 committed, 1 unknown")
	})

	t.Run("one date", func(t *testing.T) {
		o := newOffice(t)
		o.Backend = undecidedPayer{o.Backend, 1, client.Unknown}
		o.want("file-transfer --batch a", "a.csv", historyHeader+first+"2,3,1,2020-01-01\n", exit.Unknown, "1 committed, 1 unknown")
	})
}
