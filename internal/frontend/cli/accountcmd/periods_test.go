package accountcmd_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestAPeriodThatEndsBeforeItBeginsIsRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	c, _ := clitest.TwoClusters(t)
	api := operatorAPI(c)

	// The periods end on the day before they begin, which is the smallest mistake.
	const days, effective = " --from 2025-12-27 --to 2025-12-26", " --effective-from 2025-12-27 --effective-to 2025-12-26"
	const times = " --from 2025-12-27T10:00:01Z --to 2025-12-27T10:00:00Z"
	for _, line := range []string{
		"history 1" + days, "history 1" + times, "history 1" + effective, "history @world" + days,
		"find" + days, "find" + times, "find" + effective, "find --holds" + days, "totals" + days,
		"books trial-balance" + days, "books income-statement" + days, "books journal" + days, "books group * --group *" + days,
	} {
		code, text := readOf(c, api, line)
		require.Equal(t, exit.Usage, code, "%s: %s", line, text)
		require.Contains(t, text, "the period", line)
	}
	const dates, instants = "?from=2025-12-27&to=2025-12-26", "?from=2025-12-27T10:00:01Z&to=2025-12-27T10:00:00Z"
	const effectiveDates = "?effective_from=2025-12-27&effective_to=2025-12-26"
	for _, path := range []string{
		"/v1/accounts/1/entries" + instants, "/v1/accounts/1/entries" + effectiveDates, "/v1/transfers" + instants,
		"/v1/transfers" + effectiveDates, "/v1/holds" + instants, "/v1/totals" + dates, "/v1/books/journal" + dates,
		"/v1/books/trial-balance" + dates, "/v1/books/income-statement" + dates,
	} {
		code, text := readOf(c, api, path)
		require.Equal(t, http.StatusBadRequest, code, "%s: %s", path, text)
	}

	// A single day is a period, and so is the empty one of a program that polls.
	for _, line := range []string{
		"history 1 --from 2025-12-27 --to 2025-12-27", "find --from 2025-12-27T23:59:59 --to 2025-12-27",
		"find --from 2025-12-27T10:00:00Z --to 2025-12-27T10:00:00Z", "history 1 --from 2025-12-27T10:00:00Z --to 2025-12-27T10:00:00Z",
	} {
		code, text := readOf(c, api, line)
		require.Equal(t, exit.OK, code, "%s: %s", line, text)
	}
}

func TestFindSaysThatFromGoesByCommitTime(t *testing.T) {
	run := importedHistory(t)

	// The search lists a payment of 2021, and says why.
	out, errs := run("find --from 2022-01-01 --account ana:eur")
	require.Contains(t, out, "12.34")
	require.Contains(t, errs, "backdated to before 2022-01-01")

	// The command that it names leaves that payment out.
	_, command, _ := strings.Cut(strings.TrimSpace(errs), "run: raftbank ")
	require.Equal(t, "find --effective-from 2022-01-01 --account ana:eur", command)
	out, _ = run(command)
	require.NotContains(t, out, "12.34")

	// There is no hint if the payment counts in the period, or the user has chosen effective dates.
	for _, line := range []string{"find", "find --from 2021-03-04", "find --from 2022-01-01 --effective-from 2021-01-01"} {
		_, errs = run(line)
		require.NotContains(t, errs, "commit time", line)
	}
}

func TestAnExportedCommitTimeIncludesItsPayment(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	c, _ := clitest.TwoClusters(t)
	clitest.MustRun(t, c, "transfer", "1", "2", "5")

	lines := itemsBy("amount", clitest.CSVOf(t, clitest.MustRun(t, c, "history", "2", "-o", "csv")))
	balance := clitest.MustRun(t, c, "balance", "2", "--at", lines["5"]["committed_at"], "-o", "json")
	require.Contains(t, balance, `"balance":"15"`)
}
