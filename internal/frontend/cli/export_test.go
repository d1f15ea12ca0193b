package cli

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
)

// mustRun runs a command that must succeed, and returns its stdout.
func mustRun(t *testing.T, c backend, args ...string) string {
	t.Helper()
	code, out, errs := runFake(staysOpen{c}, "", map[string]string{"COLUMNS": "200"}, args...)
	if code != exit.OK {
		t.Fatalf("%q: exit %d; want success: %s", args, code, errs)
	}
	return out
}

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
	c := newBank(t)
	mustRun(t, c, "account", "open", "ann:eur", "--currency", "EUR", "--credit-line", "5000")
	const persian = "می\u200cخواهم 👩\u200d💻 Café"
	for _, x := range []struct{ reference, csv, shown string }{
		{`=HYPERLINK("x")`, `'=HYPERLINK("x")`, `=HYPERLINK("x")`},
		{"@fees", "'@fees", "@fees"},
		{"-5", "'-5", "-5"},
		{persian, persian, persian},
		{"a\u009b\u202eb", `a\u009b\u202eb`, `a\u009b\u202eb`},
	} {
		mustRun(t, c, "transfer", "ann:eur", "@fees", "1000", "--reference="+x.reference)
		history := func(format string) string { return mustRun(t, c, "history", "ann:eur", "--limit", "1", "-o", format) }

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
	number := csvOf(t, mustRun(t, c, "account", "list", "-o", "csv"))[1][1]
	require.True(t, slices.ContainsFunc(sheetOf(t, mustRun(t, c, "datastore", "-o", "xlsx")), func(row []string) bool {
		return len(row) == 19 && row[7] == number && slices.Equal(row[12:15], []string{"ann:eur", "@fees", "EUR"})
	}), "datastore has no row with the name and the number %s of ann:eur", number)
}

func TestWorkbookHasTheColumnsOfCSV(t *testing.T) {
	for _, line := range []string{"status", "audit", "balance 1", "check conservation", "in-doubt", "transfer 1 2 3", "get-transfer " + sampleID} {
		args := strings.Fields(line)
		header, _, _ := strings.Cut(mustRun(t, newMemBank(t, paid), append(args, "-o", "csv")...), "\n")
		rows := sheetOf(t, mustRun(t, newMemBank(t, paid), append(args, "-o", "xlsx")...))
		require.Equal(t, header, strings.Join(rows[0], ","), line)
	}

	// Commands that cannot write a workbook refuse the format.
	for _, line := range []string{"version", "token create x --rights read", "status --watch", "audit --accounts -"} {
		code, out, errs := runFake(nil, "", nil, strings.Fields(line+" -o xlsx")...)
		require.Equal(t, exit.Usage, code, "%s: %s", line, errs)
		require.Empty(t, out, line)
		require.Contains(t, errs, "-o xlsx", line)
	}
}

// pagedBank checks that an export prints while it reads, and can fail part way.
type pagedBank struct {
	staysOpen
	out           *bytes.Buffer
	calls, failAt int
	unbounded     bool // a query asked for more than a page
	printedEarly  bool // output was written before a query
}

func (b *pagedBank) call() error {
	b.printedEarly = b.printedEarly || b.out.Len() > 0
	if b.calls++; b.calls == b.failAt {
		return noServer(1)
	}
	return nil
}

func (b *pagedBank) Datastore(ctx context.Context, server int, q client.DatastoreQuery) (client.Datastore, error) {
	b.unbounded = b.unbounded || q.Limit == 0 || q.Limit > datastorePageRows
	if err := b.call(); err != nil {
		return client.Datastore{}, err
	}
	return b.backend.Datastore(ctx, server, q)
}

func (b *pagedBank) History(ctx context.Context, a client.Account, o client.HistoryOptions) (client.History, error) {
	if err := b.call(); err != nil {
		return client.History{}, err
	}
	return b.backend.History(ctx, a, o)
}

func (b *pagedBank) run(t *testing.T, line string) int {
	b.out = &bytes.Buffer{}
	a := newApp(nil, b.out, &bytes.Buffer{})
	a.Getenv = func(string) string { return "" }
	a.connect = func(clienthook.Hook, client.Options) (backend, error) { return b, nil }
	return Run(t.Context(), a, strings.Fields(line))
}

// longHistory is a bank whose server 1 has 9,000 rows, of which two thirds involve account 1.
type longHistory struct{ *memBank }

func (longHistory) Datastore(_ context.Context, _ int, q client.DatastoreQuery) (client.Datastore, error) {
	s := client.ServerDatastore{Server: 1, Shard: 1, Cluster: "C1", Up: true, Entries: []client.Entry{}}
	end := uint64(9000)
	if q.Before != 0 {
		end = q.Before
	}
	for row := end; row > q.From; row-- {
		if len(s.Entries) == q.Limit && q.Limit > 0 {
			s.Next = row
			if q.Account == "" {
				s.Truncated, s.Total, s.FirstIndex = row-q.From, end-q.From, q.From
			}
			break
		}
		if from := fmt.Sprint(1 + row%3/2); q.Account == "" || q.Account == from {
			s.Entries = append(s.Entries, client.Entry{Row: row - 1, Index: row - 1, From: from, To: "9", Amount: "1"})
			s.Total, s.FirstIndex = s.Total+1, row-1
		}
	}
	slices.Reverse(s.Entries)
	return client.Datastore{Servers: []client.ServerDatastore{s}}, nil
}

func (longHistory) History(_ context.Context, _ client.Account, o client.HistoryOptions) (client.History, error) {
	return client.History{Lines: make([]client.HistoryLine, o.Limit), Next: o.Cursor + "x"}, nil
}

func TestDatastoreIsPrintedPageByPage(t *testing.T) {
	long := longHistory{newMemBank(t)}
	for flags, q := range map[string]client.DatastoreQuery{
		"--all": {}, "--limit 7000": {Limit: 7000}, "--all --from 100": {From: 100},
		"--all --account 1": {Account: "1"}, "--limit 5000 --account 1": {Limit: 5000, Account: "1"},
	} {
		b := &pagedBank{staysOpen: staysOpen{long}}
		code := b.run(t, "datastore --server 1 -o json "+flags)
		var got client.Datastore
		err := json.Unmarshal(b.out.Bytes(), &got)
		want, _ := long.Datastore(t.Context(), 1, q)

		// All rows arrive, and are read and printed page by page.
		require.NoError(t, err, flags)
		require.Equal(t, exit.OK, code, flags)
		require.False(t, b.unbounded, flags)
		require.True(t, b.printedEarly, flags)
		require.Equal(t, want, got, flags)
	}
}

func TestFailedExportIsMarkedIncomplete(t *testing.T) {
	for _, line := range []string{"datastore --server 1 --all", "history 1 --limit 100000"} {
		b := &pagedBank{staysOpen: staysOpen{longHistory{newMemBank(t)}}, failAt: 4}
		code := b.run(t, line+" -o json")

		// The output is valid JSON, with an error after the first rows.
		var got struct{ Error *client.Error }
		err := json.Unmarshal(b.out.Bytes(), &got)
		require.NoError(t, err, line)
		require.Equal(t, exit.Unavailable, code, line)
		require.NotNil(t, got.Error, line)
		require.True(t, b.printedEarly, line)
	}
}

func TestAuditCountsAccountsByCurrency(t *testing.T) {
	c := newBank(t)
	for _, name := range []string{"ann:eur", "bob:eur", "ann:usd"} {
		mustRun(t, c, "account", "open", name, "--currency", strings.ToUpper(name[4:]))
	}
	out := mustRun(t, c, "audit", "-o", "csv")
	for _, want := range []string{"\nall,,2000,", "\nall,EUR,2,", "\nall,USD,1,"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q:\n%s", want, out)
		}
	}
}
