package accountcmd_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

func contentOf(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// lacksCluster is a bank of which C2 does not answer, or whose closing breaks off.
type lacksCluster struct{ app.Backend }

var silentC2 = client.Coverage{Silent: []string{"C2"}}

func (lacksCluster) Search(context.Context, client.SearchQuery) (client.SearchPage, error) {
	found := client.FoundTransfer{Key: client.ID{1}, Outcome: client.Committed, Parts: []client.Part{{From: 1, To: 2, Amount: client.Units(3)}}}
	return client.SearchPage{Transfers: []client.FoundTransfer{found}, Coverage: silentC2}, silentC2.Incomplete()
}

func (lacksCluster) PaymentTotals(context.Context, client.TotalsQuery) (client.PaymentTotals, error) {
	return client.PaymentTotals{Coverage: silentC2}, silentC2.Incomplete()
}

func (lacksCluster) EventsOf(context.Context, client.EventQuery) (client.Events, error) {
	return client.Events{Next: "position", Silent: silentC2.Silent}, nil
}

func (lacksCluster) History(_ context.Context, _ client.Account, o client.HistoryOptions) (client.History, error) {
	if o.Cursor != "" {
		return client.History{}, clitest.NoServer(2)
	}
	return client.History{Lines: make([]client.HistoryLine, 60), Next: "more"}, nil
}

func (lacksCluster) Datastore(context.Context, int, opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	return opsapi.Datastore{Servers: []opsapi.ServerDatastore{{Server: 1, Shard: 1, Cluster: "C1", Up: true}, {Server: 2, Shard: 2, Cluster: "C2"}}}, nil
}

func (lacksCluster) InDoubt(context.Context) (opsapi.InDoubt, error) {
	return opsapi.InDoubt{Shards: []opsapi.InDoubtShard{{Cluster: "C1", Total: 5}}}, nil
}

func (lacksCluster) CheckIDs(context.Context) (opsapi.IDCheck, error) {
	return opsapi.IDCheck{More: true}, nil
}

func (lacksCluster) Closing(_ context.Context, _ uint32, page func([]client.AccountInfo) error) error {
	_ = page([]client.AccountInfo{{Account: "1", Balance: "10"}})
	return clitest.NoServer(2)
}

func TestIncompleteExportDoesNotLookWhole(t *testing.T) {
	b := clitest.StaysOpen{Backend: lacksCluster{clitest.NewBank(t)}}
	run := func(line string) string {
		code, out, errs := clitest.Run(b, "", nil, strings.Fields(line)...)
		if code != exit.Unavailable {
			t.Errorf("%s: exit %d; want unavailable: %s", line, code, errs)
		}
		return out
	}
	for _, line := range []string{"find", "history 1", "totals", "events", "datastore", "in-doubt", "check ids"} {
		if out := run(line + " -o csv"); !strings.HasSuffix(out, "\nINCOMPLETE: the export failed and rows are missing\n") {
			t.Errorf("%s -o csv looks whole:\n%s", line, out)
		}
		if out := run(line + " -o xlsx"); out != "" {
			t.Errorf("%s -o xlsx wrote %d bytes; want no output", line, len(out))
		}
	}
	if out := run("audit --accounts -"); !strings.Contains(out, "\nINCOMPLETE") {
		t.Errorf("the balances look whole:\n%s", out)
	}
	dir := t.TempDir()
	run("audit --accounts " + filepath.Join(dir, "closing.csv"))
	run("audit --accounts " + filepath.Join(dir, "closing.xlsx"))
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("the audits left %v; want no files", files)
	}
}

func TestFilesHaveTheFormatOfTheirNames(t *testing.T) {
	c, dir := clitest.NewBank(t), t.TempDir()
	clitest.MustRun(t, c, "account", "open", "ann:eur", "--currency", "EUR", "--credit-line", "5")
	clitest.MustRun(t, c, "account", "open", "bob:eur", "--currency", "EUR")
	clitest.MustRun(t, c, "transfer", "ann:eur", "bob:eur", "1.25")

	closing := filepath.Join(dir, "closing.XLSX")
	clitest.MustRun(t, c, "audit", "--accounts", closing)
	if rows := sheetOf(t, contentOf(t, closing)); strings.Join(rows[0], ",") != "name,currency,balance,credit_line,state,max_balance" {
		t.Errorf("the closing begins with %q; want the header name,currency,balance,credit_line,state,max_balance", rows[0])
	}
	asCSV := filepath.Join(dir, "closing.csv")
	clitest.MustRun(t, c, "audit", "--accounts", asCSV)
	imported := func(file string) string {
		return clitest.MustRun(t, clitest.NewBank(t), "account", "import", file, "--dry-run", "-o", "csv")
	}
	if got, want := imported(closing), imported(asCSV); got != want {
		t.Errorf("account import reads the workbook as\n%.500s\nand the CSV as\n%.500s", got, want)
	}

	rejected := filepath.Join(dir, "rejected.xlsx")
	payments := clitest.NewFile(t, "pay.csv", "from,to,amount,reference,id\nann:eur,bob:eur,1.00,paid,a\nann:eur,bob:eur,1234.50,\"-5, or \"\"more\"\"\",007\n")
	clitest.MustRun(t, c, "file-transfer", payments, "--rejected", rejected, "--fail-on-abort=false")
	const want = `ann:eur|bob:eur|1,234.50|EUR|-5, or "more"||007|insufficient_funds`
	if rows := sheetOf(t, contentOf(t, rejected)); len(rows) != 2 || !strings.Contains(strings.Join(rows[1], "|"), want) {
		t.Errorf("the report has %q; want one row with %q", rows, want)
	}

	for _, line := range []string{"audit --accounts X.xls", "audit --at 2026-01-01 --accounts X.json", "file-transfer " + payments + " --batch b --rejected X.ods"} {
		code, text := clitest.RunLine(t, c, strings.Replace(line, "X", filepath.Join(dir, "other"), 1))
		if code != exit.Usage || !strings.Contains(text, "a name that ends in") {
			t.Errorf("%s: exit %d; want a usage error about the file's extension: %s", line, code, text)
		}
	}
}

func TestRefundLeadsToItsPayment(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseLevel()
	c := clitest.ClientOf(t, served)
	clitest.MustRun(t, c, "transfer", "1", "1001", "5", "--id", "order")
	key, _ := client.TransferID("order")
	refundKey, _ := client.TransferID("back")
	if out := clitest.MustRun(t, c, "refund", "order", "2", "--id", "back", "-o", "csv"); !strings.HasSuffix(out, ",back,"+key.String()+"\n") {
		t.Errorf("the refund does not name its payment:\n%s", out)
	}
	clitest.MustRun(t, c, "audit") // finishes the refund on both clusters
	for _, line := range []string{"events", "history 1", "get-transfer order"} {
		items := itemsBy("key", clitest.CSVOf(t, clitest.MustRun(t, c, strings.Fields(line+" -o csv")...)))
		if items[items[refundKey.String()]["refund_of"]]["key"] != key.String() {
			t.Errorf("%s: refund_of is not the key of the payment's row: %v", line, items)
		}
	}
	for _, format := range []string{"json", "table"} {
		if out := clitest.MustRun(t, c, "events", "-o", format); strings.Count(out, key.String()) != map[string]int{"json": 2, "table": 1}[format] {
			t.Errorf("events -o %s lacks refund_of:\n%s", format, out)
		}
	}
}
