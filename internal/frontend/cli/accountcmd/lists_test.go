package accountcmd_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// The sizes of the lists in listBank. Each is more than a page and more than any default limit.
const (
	listedPayments   = 1010
	listedHolds      = 1010
	annsHolds        = 260 // included in listedHolds
	listedAccounts   = 260
	foundingAccounts = 750 // a closing has them too
	listedChanges    = 260
	listedRefunds    = 60
)

// exportedList is a list with its command and its route. In both, AT is a time after all payments,
// and AUDIT the number of an audit.
type exportedList struct {
	command, route string
	identity       string // a column that identifies the items in both
	items          int    // the number of distinct values in that column
	// own lists the columns that only one interface has. differ lists the columns whose cells may
	// differ between the interfaces.
	own, differ string
}

var exportedLists = []exportedList{
	{command: "find --from 2001-01-01 --to AT", route: "/v1/transfers?from=2001-01-01T00:00:00Z&to=AT", identity: "key", items: listedPayments + listedRefunds, own: "part parts"},
	{command: "find --refund-of order-0", route: "/v1/transfers?refund_of=order-0", identity: "key", items: listedRefunds, own: "part parts"},
	{command: "find --holds", route: "/v1/holds", identity: "key", items: listedHolds, own: "part refund_of hold total"},
	{command: "history shop:eur --to AT", route: "/v1/accounts/shop:eur/entries?to=AT", identity: "key", items: 1 + listedPayments + listedRefunds, own: "pending reason", differ: "time"},
	{command: "hold list ann:eur", route: "/v1/accounts/ann:eur/holds", identity: "key", items: annsHolds, own: "until", differ: "id"},
	{command: "hold list hotel:eur --incoming", route: "/v1/accounts/hotel:eur/incoming-holds", identity: "key", items: annsHolds, own: "until", differ: "id"},
	{command: "account list", route: "/v1/accounts", identity: "name", items: listedAccounts},
	{command: "account changes hotel:eur", route: "/v1/accounts/hotel:eur/changes", identity: "version", items: 1 + listedChanges},
	{command: "audit --accounts FILE", route: "/v1/audits/AUDIT/balances", identity: "name", items: listedAccounts + foundingAccounts + 1},
	{command: "audit --at AT --accounts FILE", route: "/v1/audit/balances?at=AT", identity: "name", items: listedAccounts + foundingAccounts + 1},
	{command: "totals --from YESTERDAY", route: "/v1/totals?from=YESTERDAY", identity: "currency", items: 1},
	{command: "events", route: "/v1/events/page", identity: "event_id", items: listedPayments + listedRefunds, differ: "after"},
	{command: "events --types account_opened", route: "/v1/events/page?types=account_opened", identity: "event_id", items: listedAccounts, differ: "after"},
	{command: "books", route: "/v1/books", identity: "name", items: 3},
	{command: "books journal", route: "/v1/books/journal", identity: "key", items: 1 + listedPayments + listedRefunds},
	{command: "books group numbered --known-at AT", route: "/v1/books/group?name=numbered&known_at=AT", identity: "account", items: foundingAccounts},
	{command: "books trial-balance --known-at AT", route: "/v1/books/trial-balance?known_at=AT", identity: "account", items: 4},
	{command: "books balance-sheet --known-at AT", route: "/v1/books/balance-sheet?known_at=AT", identity: "account", items: 6},
	{command: "books income-statement", route: "/v1/books/income-statement", identity: "account"},
	{command: "datastore --account shop:eur", identity: "id", items: 1 + listedPayments + listedRefunds},
}

// Commands and routes that look like lists, but are not exported like them.
var (
	unpagedCommands = []string{"backup list", "check ids", "in-doubt", "token list"} // each prints one answer or directory
	unexportedPaths = []string{
		"/v1/events", "/v1/audits/{audit}/accounts", // streams of lists that have another route
		"/v1/clusters", // the state of the servers
	}
)

// listBank is a bank of two real clusters whose lists are long.
type listBank struct {
	client *clitest.Client
	api    http.Handler
	words  *strings.Replacer // for the placeholders of exportedList
}

func newListBank(t *testing.T) *listBank {
	ports, err := freeport.Take(2)
	if err != nil {
		t.Fatal(err)
	}
	topology := loadtest.Topology(2, foundingAccounts, ports)
	t.Cleanup(clitest.RunServers(t, topology, t.TempDir()))
	c := clitest.AwaitBank(t, topology)
	b := &listBank{client: c, api: httpapi.New(httpapi.Options{Bank: c, Listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})}
	put := func(n int, path func(int) string, body string) {
		var wg sync.WaitGroup
		for first := range min(n, 64) {
			wg.Go(func() {
				for i := first; i < n; i += 64 {
					b.send(t, "PUT", path(i), body)
				}
			})
		}
		wg.Wait()
	}
	numbered := func(prefix string) func(int) string { return func(i int) string { return fmt.Sprint(prefix, i) } }
	const text = `"reference":"Order","date":"2026-05-01","metadata":{"k":"v"}`
	put(3, func(i int) string { return "/v1/accounts/" + []string{"ann", "shop", "hotel"}[i] + ":eur" }, `{"currency":"EUR","credit_line":"9000000"}`)
	put(listedAccounts-3, numbered("/v1/accounts/user"), `{"currency":"EUR","metadata":{"crm":"7"}}`)
	put(listedPayments, numbered("/v1/transfers/order-"), `{"parts":[{"from":"ann:eur","to":"shop:eur","amount":"100"}],`+text+`}`)
	hold := `"amount":"5","expires_at":"` + time.Now().Add(time.Hour).Format(time.RFC3339) + `",` + text
	put(annsHolds, numbered("/v1/holds/stay-"), `{"from":"ann:eur","to":"hotel:eur",`+hold+`}`)
	put(listedHolds-annsHolds, numbered("/v1/holds/other-"), `{"from":"hotel:eur","to":"ann:eur",`+hold+`}`)
	for i := range listedRefunds {
		b.send(t, "PUT", fmt.Sprint("/v1/transfers/order-0/refunds/back-", i), `{"amount":"1",`+text+`}`)
	}
	for i := range listedChanges {
		clitest.MustRun(t, c, "account", "set", "hotel:eur", "--credit-line", fmt.Sprint(i))
	}
	var audit struct{ Epoch int }
	if err := json.Unmarshal([]byte(b.send(t, "POST", "/v1/audits", "")), &audit); err != nil {
		t.Fatal(err)
	}
	now := time.Now().UTC()
	b.words = strings.NewReplacer("AUDIT", fmt.Sprint(audit.Epoch), "AT", now.Format(time.RFC3339Nano), "YESTERDAY", now.AddDate(0, 0, -1).Format(time.DateOnly))
	clitest.MustRun(t, c, "audit", "--at", now.Format(time.RFC3339Nano)) // waits until that time is final
	return b
}

func (b *listBank) send(t *testing.T, method, target, body string) string {
	r, w := httptest.NewRequest(method, "http://localhost"+target, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	b.api.ServeHTTP(w, r)
	if w.Code/100 != 2 {
		t.Errorf("%s %s: status %d; want 2xx: %s", method, target, w.Code, w.Body)
	}
	return w.Body.String()
}

// fromCommand returns a command's export in a format.
func (b *listBank) fromCommand(t *testing.T, line, format string) string {
	if !strings.Contains(line, "FILE") {
		return clitest.MustRun(t, b.client, strings.Fields(b.words.Replace(line)+" -o "+format)...)
	}
	file := t.TempDir() + "/list." + format
	clitest.MustRun(t, b.client, strings.Fields(strings.Replace(b.words.Replace(line), "FILE", file, 1))...)
	return contentOf(t, file)
}

// fromRoute returns a route's export in a format.
func (b *listBank) fromRoute(t *testing.T, route, format string) string {
	separator := "?"
	if strings.Contains(route, "?") {
		separator = "&"
	}
	return strings.TrimPrefix(b.send(t, "GET", b.words.Replace(route)+separator+"format="+format, ""), "\ufeff")
}

// TestEveryListExportsCompletely compares the CSV and the workbook of each list on the command line
// and in HTTP.
func TestEveryListExportsCompletely(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	b := newListBank(t)
	for _, l := range exportedLists {
		t.Run(l.command, func(t *testing.T) {
			command := l.check(t, b.fromCommand(t, l.command, "csv"), b.fromCommand(t, l.command, "xlsx"))
			if l.route != "" {
				l.compare(t, command, l.check(t, b.fromRoute(t, l.route, "csv"), b.fromRoute(t, l.route, "xlsx")))
			}
		})
	}
	t.Run("plain output is complete too, unless it has a limit", func(t *testing.T) {
		for line, want := range map[string]int{"find": listedPayments + listedRefunds, "find --limit 7": 7, "history shop:eur --limit 7": 7} {
			if got := strings.Count(b.fromCommand(t, line, "plain"), "\n") - 1; got != want {
				t.Errorf("%s has %d rows, want %d", line, got, want)
			}
		}
	})
}

// check verifies that a list's CSV has all items, and that its workbook has the same rows.
func (l exportedList) check(t *testing.T, text, book string) map[string]map[string]string {
	rows, sheet := clitest.CSVOf(t, text), sheetOf(t, book)
	if len(sheet) != len(rows) {
		t.Fatalf("the workbook has %d rows, and the CSV %d", len(sheet), len(rows))
	}
	for i, row := range rows {
		shown := append(sheet[i], make([]string, len(row)-len(sheet[i]))...) // empty cells at the end are absent
		for c, name := range rows[0] {
			same := sameInSheet(row[c], shown[c])
			if name == "known_at" { // it stays text, because a spreadsheet would round it
				same = row[c] == shown[c]
			}
			if !same {
				t.Fatalf("row %d is %q in the CSV, and %q in the workbook", i, row, shown)
			}
		}
	}
	items := itemsBy(l.identity, rows)
	if len(items) != l.items {
		t.Errorf("%d values of %s, want %d", len(items), l.identity, l.items)
	}
	return items
}

// itemsBy indexes a table's rows by their value in column. Each row maps column names to cells. It
// leaves out the pending lines of a statement, whose payments have another line.
func itemsBy(column string, rows [][]string) map[string]map[string]string {
	items := map[string]map[string]string{}
	for _, row := range rows[1:] {
		item := map[string]string{}
		for c, name := range rows[0] {
			item[name] = row[c]
		}
		if item["pending"] == "" {
			items[item[column]] = item
		}
	}
	return items
}

// sameInSheet reports whether the text that a spreadsheet shows matches a CSV cell. The spreadsheet
// rounds times to seconds.
func sameInSheet(cell, shown string) bool {
	if at, err := time.Parse(time.RFC3339, cell); err == nil {
		got, err := time.ParseInLocation(time.DateTime, shown, at.Location())
		return err == nil && got.Sub(at).Abs() <= time.Second
	}
	return cell == shown || cell == strings.ReplaceAll(shown, ",", "")
}

// compare verifies that both interfaces have the same items with the same fields.
func (l exportedList) compare(t *testing.T, command, route map[string]map[string]string) {
	for id, a := range command {
		b := route[id]
		for _, name := range slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b))) {
			x, inCommand := a[name]
			y, inRoute := b[name]
			at, err := time.Parse(time.RFC3339, x)
			if err == nil && name != "known_at" { // the command line has the local zone
				x = at.UTC().Format("2006-01-02T15:04:05.000000000Z")
			}
			switch {
			case inCommand != inRoute && !slices.Contains(strings.Fields(l.own), name):
				t.Fatalf("%s: only one interface has %s:\n%v\n%v", id, name, a, b)
			case inCommand && inRoute && x != y && !slices.Contains(strings.Fields(l.differ), name):
				t.Fatalf("%s: %s is %q on the command line, and %q in HTTP", id, name, x, y)
			}
		}
	}
}

// TestEveryListHasAnExportTest finds the lists among the commands and the routes, so that a new one
// must be added to exportedLists.
func TestEveryListHasAnExportTest(t *testing.T) {
	// A command is a list if it has pages, or if its help says so.
	var visit func(*cobra.Command)
	var commands []string
	visit = func(cmd *cobra.Command) {
		pages := slices.ContainsFunc([]string{"limit", "cursor", "after"}, func(name string) bool { return cmd.Flags().Lookup(name) != nil })
		if cmd.Runnable() && !cmd.Hidden && !cmd.HasSubCommands() && (pages || strings.HasPrefix(cmd.Short, "List ")) {
			commands = append(commands, strings.TrimPrefix(cmd.CommandPath(), "raftbank "))
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(cli.NewRootCmd(app.New(nil, nil, nil)))
	for _, name := range commands {
		tested := slices.ContainsFunc(exportedLists, func(l exportedList) bool { return strings.HasPrefix(l.command+" ", name+" ") })
		if !tested {
			require.Contains(t, unpagedCommands, name, "the command %s is not in exportedLists", name)
		}
	}

	// The same goes for the routes.
	paths := listingPaths(t)
	for _, path := range paths {
		pattern := regexp.MustCompile("^" + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "[^/]+") + `(\?|$)`)
		tested := slices.ContainsFunc(exportedLists, func(l exportedList) bool { return pattern.MatchString(l.route) })
		if !tested {
			require.Contains(t, unexportedPaths, path, "GET %s is not in exportedLists", path)
		}
	}

	// Both searches have found the lists that are known to exist.
	require.Contains(t, commands, "hold list")
	require.Contains(t, commands, "history")
	require.Contains(t, paths, "/v1/transfers")
}

// listingPaths returns the paths in the OpenAPI description that have pages, or are named as lists.
func listingPaths(t *testing.T) (paths []string) {
	b := listBank{api: httpapi.New(httpapi.Options{Listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})}
	type parameter struct{ Name string }
	var description struct {
		Paths map[string]struct {
			Get struct {
				OperationID, Description string
				Parameters               []parameter
			}
		}
	}
	if err := json.Unmarshal([]byte(b.send(t, "GET", "/v1/openapi.json", "")), &description); err != nil {
		t.Fatal(err)
	}
	for path, item := range description.Paths {
		pages := slices.ContainsFunc(item.Get.Parameters, func(p parameter) bool { return p.Name == "after" || p.Name == "limit" })
		if pages || regexp.MustCompile("^(list|search)").MatchString(item.Get.OperationID) || strings.Contains(item.Get.Description, "format=csv") {
			paths = append(paths, path)
		}
	}
	return paths
}
