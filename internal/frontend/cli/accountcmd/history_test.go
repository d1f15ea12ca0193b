package accountcmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// A payment between clusters has two lines, of which the table shows one.
func TestLimitCountsTheRowsOfAHistoryTable(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	c, _ := clitest.TwoClusters(t)
	for i := range 7 {
		clitest.MustRun(t, c, "transfer", "1", "11", "1", "--id", fmt.Sprint("pay-", i))
		_, err := c.Balance(t.Context(), client.Account(1)) // waits until the payment is posted
		require.NoError(t, err)
	}

	for _, period := range []string{"", " --from 2020-01-01"} {
		// Follow the commands for the next page, and note the last word of each row.
		var pages []string
		for line := "history 1 --limit 3 -o table" + period; line != ""; {
			code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, strings.Fields(line)...)
			require.Equal(t, exit.OK, code, errs)
			var ends []string
			for _, row := range strings.Split(strings.TrimSpace(out), "\n")[1:] {
				ends = append(ends, row[strings.LastIndex(row, " ")+1:])
			}
			pages = append(pages, strings.Join(ends, " "))
			_, line, _ = strings.Cut(errs, "older lines: raftbank ")
		}

		// The last row is the opening, which ends with its balance.
		require.Equal(t, []string{"pay-6 pay-5 pay-4", "pay-3 pay-2 pay-1", "pay-0 10"}, pages, period)
	}
}

func TestHistoryFromNamesTheDatedCommandIfItListsEarlierPayments(t *testing.T) {
	run := importedHistory(t)
	for line, want := range map[string]string{
		"history ana:eur --from 2021-03-05 -o csv":                  "history ana:eur --effective-from 2021-03-05 --output csv",
		"history ana:eur --from 2021-03-05 -o json":                 "history ana:eur --effective-from 2021-03-05 --output json",
		"history ana:eur --from 2021-03-05 --to 2100-01-01 --stale": "history ana:eur --effective-from 2021-03-05 --effective-to 2100-01-01",
		"history @world --from 2021-03-05 --currency EUR":           `history "@world" --effective-from 2021-03-05 --currency EUR`,
	} {
		out, errs := run(line)
		require.Contains(t, out, "2021-03-04", line)
		_, command, _ := strings.Cut(errs, "to go by effective date, run: raftbank ")
		command, _, _ = strings.Cut(command, "\n")
		require.Equal(t, want, strings.ReplaceAll(command, "'", `"`))

		// The command leaves out the payment.
		out, _ = run(command)
		require.NotContains(t, out, "2021-03-04", command)
	}

	for name, line := range map[string]string{
		"the payment counts in the period": "history ana:eur --from 2021-03-04",
		"no period":                        "history ana:eur",
		"no backdated payment":             "history 1 --from 2021-03-05 -o table",
		"no payment since":                 "history 1 --from 2100-01-01 -o table",
		"quiet":                            "history ana:eur --from 2021-03-05 --quiet",
	} {
		_, errs := run(line)
		require.NotContains(t, errs, "--effective-from", name)
	}
}
