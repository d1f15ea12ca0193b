package cli

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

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
		rows, err := csv.NewReader(strings.NewReader(history("csv"))).ReadAll()
		if err != nil || rows[1][9] != x.csv || rows[1][2] != "@fees" || rows[1][3] != "-1000.00" {
			t.Errorf("csv: %q, %v; want @fees, -1000.00 and the reference %q", rows, err, x.csv)
		}
		if rows := sheetOf(t, history("xlsx")); rows[1][9] != x.shown || rows[1][3] != "-1,000.00" {
			t.Errorf("xlsx: %q; want -1,000.00 and the reference %q", rows, x.shown)
		}
		if out := history("table"); !strings.Contains(out, x.shown) {
			t.Errorf("table: %q; want the reference %q", out, x.shown)
		}
		var v client.History
		out := history("json")
		if err := json.Unmarshal([]byte(out), &v); err != nil || strings.ContainsAny(out, "\u009b\u202e") || client.ParseNote(v.Lines[0].Text).Reference != x.reference {
			t.Errorf("json: %q, %v; want the reference %q, with control characters escaped", out, err, x.reference)
		}
	}
	number := csvOf(t, mustRun(t, c, "account", "list", "-o", "csv"))[1][1]
	if !slices.ContainsFunc(sheetOf(t, mustRun(t, c, "datastore", "-o", "xlsx")), func(row []string) bool {
		return len(row) == 19 && row[7] == number && slices.Equal(row[12:15], []string{"ann:eur", "@fees", "EUR"})
	}) {
		t.Errorf("datastore has no row with the name and the number %s of ann:eur", number)
	}
}

func TestWorkbookHasTheColumnsOfCSV(t *testing.T) {
	for _, line := range []string{"status", "audit", "balance 1", "check conservation", "in-doubt", "transfer 1 2 3", "get-transfer " + sampleID} {
		args := strings.Fields(line)
		header, _, _ := strings.Cut(mustRun(t, newMemBank(t, paid), append(args, "-o", "csv")...), "\n")
		if rows := sheetOf(t, mustRun(t, newMemBank(t, paid), append(args, "-o", "xlsx")...)); strings.Join(rows[0], ",") != header {
			t.Errorf("%s: %q, want %s", line, rows, header)
		}
	}
	for _, line := range []string{"version", "token create x --rights read", "status --watch", "audit --accounts -"} {
		if code, out, errs := runFake(nil, "", nil, strings.Fields(line+" -o xlsx")...); code != exit.Usage || out != "" || !strings.Contains(errs, "-o xlsx") {
			t.Errorf("%s: exit %d: %q, %s; want a usage error about -o xlsx, and nothing on stdout", line, code, out, errs)
		}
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
	a := NewApp(nil, b.out, &bytes.Buffer{})
	a.Getenv = func(string) string { return "" }
	a.connect = func(clienthook.Hook, client.Options) (backend, error) { return b, nil }
	return a.main(t.Context(), strings.Fields(line))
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
		if code != exit.OK || err != nil || b.unbounded || !b.printedEarly || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: exit %d, %v, unbounded %t, printed early %t; want the expected rows, read and printed page by page: %.300s", flags, code, err, b.unbounded, b.printedEarly, b.out)
		}
	}
}

func TestFailedExportIsMarkedIncomplete(t *testing.T) {
	for _, line := range []string{"datastore --server 1 --all", "history 1 --limit 100000"} {
		b := &pagedBank{staysOpen: staysOpen{longHistory{newMemBank(t)}}, failAt: 4}
		code := b.run(t, line+" -o json")
		var got struct{ Error *client.Error }
		if err := json.Unmarshal(b.out.Bytes(), &got); code != exit.Unavailable || err != nil || got.Error == nil || !b.printedEarly {
			t.Errorf("%s: exit %d, %v, printed early %t; want unavailable, and valid JSON with an error after the first rows", line, code, err, b.printedEarly)
		}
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
