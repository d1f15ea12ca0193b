package accountcmd_test

import (
	"encoding/csv"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// sheetOf returns the cells of a workbook's first sheet, as a spreadsheet shows them.
func sheetOf(t *testing.T, data string) [][]string {
	t.Helper()
	f, err := excelize.OpenReader(strings.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	rows, err := f.GetRows(f.GetSheetName(0))
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestUsersTextInExports(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.MustRun(t, c, "account", "open", "ann:eur", "--currency", "EUR", "--credit-line", "5000")
	const persian = "می\u200cخواهم 👩\u200d💻 Café"
	for _, x := range []struct{ reference, csv, shown string }{
		{`=HYPERLINK("x")`, `'=HYPERLINK("x")`, `=HYPERLINK("x")`},
		{"@fees", "'@fees", "@fees"},
		{"-5", "'-5", "-5"},
		{persian, persian, persian},
		{"a\u009b\u202eb", `a\u009b\u202eb`, `a\u009b\u202eb`},
	} {
		clitest.MustRun(t, c, "transfer", "ann:eur", "@fees", "1000", "--reference="+x.reference)
		history := func(format string) string {
			return clitest.MustRun(t, c, "history", "ann:eur", "--limit", "1", "-o", format)
		}

		// CSV guards the reference against formulas, but not the account or the amount.
		rows, err := csv.NewReader(strings.NewReader(history("csv"))).ReadAll()
		require.NoError(t, err)
		require.Equal(t, x.csv, rows[1][9])
		require.Equal(t, "@fees", rows[1][2])
		require.Equal(t, "-1000.00", rows[1][3])

		// A workbook and a table need no such guard.
		rows = sheetOf(t, history("xlsx"))
		require.Equal(t, x.shown, rows[1][9])
		require.Equal(t, "-1,000.00", rows[1][3])
		require.Contains(t, history("table"), x.shown, "table")

		// JSON has the exact reference, with control characters escaped.
		var v client.History
		out := history("json")
		require.NoError(t, json.Unmarshal([]byte(out), &v))
		require.False(t, strings.ContainsAny(out, "\u009b\u202e"), out)
		require.Equal(t, x.reference, client.ParseNote(v.Lines[0].Text).Reference)
	}

	// The datastore has both the number and the name of the account.
	number := clitest.CSVOf(t, clitest.MustRun(t, c, "account", "list", "-o", "csv"))[1][1]
	require.True(t, slices.ContainsFunc(sheetOf(t, clitest.MustRun(t, c, "datastore", "-o", "xlsx")), func(row []string) bool {
		return len(row) == 19 && row[7] == number && slices.Equal(row[12:15], []string{"ann:eur", "@fees", "EUR"})
	}), "datastore has no row with the name and the number %s of ann:eur", number)
}

func TestWorkbookHasTheColumnsOfCSV(t *testing.T) {
	for _, line := range []string{"status", "audit", "balance 1", "check conservation", "in-doubt", "transfer 1 2 3", "get-transfer " + clitest.SampleID} {
		args := strings.Fields(line)
		header, _, _ := strings.Cut(clitest.MustRun(t, clitest.NewMemBank(t, clitest.Paid), append(args, "-o", "csv")...), "\n")
		rows := sheetOf(t, clitest.MustRun(t, clitest.NewMemBank(t, clitest.Paid), append(args, "-o", "xlsx")...))
		require.Equal(t, header, strings.Join(rows[0], ","), line)
	}

	// Commands that cannot write a workbook refuse the format.
	for _, line := range []string{"version", "token create x --rights read", "status --watch", "audit --accounts -"} {
		code, out, errs := clitest.Run(nil, "", nil, strings.Fields(line+" -o xlsx")...)
		require.Equal(t, exit.Usage, code, "%s: %s", line, errs)
		require.Empty(t, out, line)
		require.Contains(t, errs, "-o xlsx", line)
	}
}
