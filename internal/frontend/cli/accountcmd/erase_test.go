package accountcmd_test

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/clitest"
)

// planting is a request that stores text about the customer ANN, which an erasure must remove. Its
// id, reference, date, metadata key and metadata value are each a word that occurs nowhere else. In
// the path, ID is replaced by the request's own id, and OF by the id of the latest root.
type planting struct {
	root       bool // erased by its own id; the other plantings are erased with their root
	path, body string
	status     int
}

const plantedHold = `"expires_at":"2999-01-01T00:00:00Z"`

// plantings are made on two clusters. A split then moves ANN to a third, at the empty entry.
var plantings = []planting{
	{true, "/v1/transfers/ID", `"parts":[{"from":"SHOP","to":"ANN","amount":"1"}]`, 200},
	{true, "/v1/transfers/ID", `"parts":[{"from":"SHOP","to":"ANN","amount":"99999"}]`, 422},
	{true, "/v1/transfers/ID", `"parts":[{"from":"ANN","to":"SHOP","amount":"99999"}]`, 422},
	{true, "/v1/batches", `"id":"ID","parts":[{"from":"@world","to":"ANN","amount":"1"}]`, 200},

	{true, "/v1/holds/ID", `"from":"SHOP","to":"ANN","amount":"50",` + plantedHold, 200},
	{true, "/v1/holds/ID", `"from":"SHOP","to":"ANN","amount":"99999",` + plantedHold, 422},
	{true, "/v1/holds/ID", `"from":"ANN","to":"SHOP","amount":"99999",` + plantedHold, 422},
	// A hold in ANN's favour ends by a capture that pays another account, which refunds it.
	{true, "/v1/holds/ID", `"from":"SHOP","to":"ANN","amount":"50",` + plantedHold, 200},
	{false, "/v1/holds/OF/adjustments/ID", `"increase":"5"`, 200},
	{false, "/v1/holds/OF/captures/ID", `"from":"SHOP","to":"POST","amount":"5","force":true`, 200},
	{false, "/v1/holds/OF/captures/ID", `"amount":"50","to":"POST"`, 200},
	{false, "/v1/transfers/PREVIOUS/refunds/ID", `"amount":"5"`, 200},

	{true, "/v1/holds/ID", `"from":"ANN","to":"SHOP","amount":"50",` + plantedHold, 200},
	{false, "/v1/holds/OF/captures/ID", `"amount":"10","parts":[{"from":"SHOP","to":"@fees","amount":"2"}]`, 200},
	{false, "/v1/transfers/PREVIOUS/refunds/ID", `"amounts":["0","1"]`, 200},
	{false, "/v1/holds/OF/captures/ID", `"amount":"41"`, 422},
	{false, "/v1/holds/OF/adjustments/ID", `"increase":"5"`, 200},
	{false, "/v1/holds/OF/adjustments/ID", `"increase":"99999"`, 422},
	{},
	{false, "/v1/holds/OF/captures/ID", `"amount":"10"`, 200},
	{false, "/v1/holds/OF/adjustments/ID", `"decrease":"5"`, 200},
	{false, "/v1/holds/OF/captures/ID", `"from":"ANN","to":"SHOP","amount":"5","force":true`, 200},

	{true, "/v1/transfers/ID", `"parts":[{"from":"ANN","to":"SHOP","amount":"100"},{"from":"SHOP","to":"POST","amount":"10"}]`, 200},
	{false, "/v1/transfers/OF/refunds/ID", `"amount":"10"`, 200},
	{false, "/v1/transfers/OF/refunds/ID", `"amounts":["0","5"]`, 200}, // it does not name ANN
	{false, "/v1/transfers/OF/refunds/ID", `"amounts":["0","9"]`, 422},
	{false, "/v1/transfers/OF/refunds/ID", `"all":true`, 200},
}

// Further words that the tests plant, besides the words of plantings.
const (
	accountKey, accountValue = "zqaccountkey", "zqaccountvalue"
	bystanderWord            = "zqbystander"
)

// plantedBank is a bank with the plantings, and all the ways to read it.
type plantedBank struct {
	*testing.T
	client   *clitest.Client
	api      *httpapi.API
	names    *strings.Replacer
	accounts []string // ANN first
	planted  []plantedOperation
	answered []string // "METHOD PATH" of the requests that have succeeded
}

type plantedOperation struct {
	planting
	id, key, method string
	hold            bool
	words           []string
}

func newPlantedBank(t *testing.T) *plantedBank {
	served := clitest.SearchableBank(t)
	b := &plantedBank{T: t, client: clitest.ClientOf(t, served)}
	b.api = httpapi.New(httpapi.Options{Bank: b.client, Listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})
	b.accounts = []string{
		ownerLike("ann", func(s uint32) bool { return s > 1100 && s < 2000 }),
		ownerLike("shop", func(s uint32) bool { return s > 3000 }),
		ownerLike("post", func(s uint32) bool { return s < 1000 }),
	}
	b.names = strings.NewReplacer("ANN", b.accounts[0], "SHOP", b.accounts[1], "POST", b.accounts[2])
	for _, name := range b.accounts {
		b.must(200, "PUT", "/v1/accounts/"+name, `{"currency":"EUR","credit_line":"1000"}`)
	}
	b.must(200, "PATCH", "/v1/accounts/ANN", fmt.Sprintf(`{"version":0,"metadata":{%q:%q}}`, accountKey, accountValue))
	b.must(200, "PUT", "/v1/transfers/other", `{"parts":[{"from":"SHOP","to":"POST","amount":"1"}],"reference":"`+bystanderWord+`"}`)
	var root, previous string
	for i, p := range plantings {
		if p.path == "" {
			served.Split(1)
			continue
		}
		word := func(place string) string { return fmt.Sprintf("zq%c%c%s", 'a'+i/26, 'a'+i%26, place) }
		o := plantedOperation{planting: p, id: word("id") + "-1", method: "PUT", hold: p.path == "/v1/holds/ID",
			words: []string{word("id"), word("reference"), fmt.Sprintf("1987-06-%02d", i+1), word("key"), word("value")}}
		ids := strings.NewReplacer("ID", o.id, "OF", root, "PREVIOUS", previous)
		o.path = ids.Replace(p.path)
		o.body = fmt.Sprintf(`{%s,"reference":%q,"date":%q,"metadata":{%q:%q}}`, ids.Replace(p.body), o.words[1], o.words[2], o.words[3], o.words[4])
		if p.path == "/v1/batches" {
			o.method = "POST"
		}
		key, _ := client.TextID(map[bool]string{true: "hold", false: "transfer"}[o.hold], "", o.id)
		b.must(p.status, o.method, o.path, o.body)
		o.key, previous = key.String(), o.id
		if p.root {
			root = o.id
		}
		b.planted = append(b.planted, o)
	}
	return b
}

// send returns the status and the text of a response. A workbook is unpacked.
func (b *plantedBank) send(method, target, body string) (int, string) {
	r, w := httptest.NewRequest(method, "http://localhost"+b.names.Replace(target), strings.NewReader(b.names.Replace(body))), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json")
	b.api.ServeHTTP(w, r)
	if w.Code == 200 {
		b.answered = append(b.answered, method+" "+r.URL.Path)
	}
	return w.Code, unpacked(w.Body.String())
}

func (b *plantedBank) must(status int, method, target, body string) string {
	b.Helper()
	got, text := b.send(method, target, body)
	if got != status {
		b.Fatalf("%s %s: status %d, want %d: %s", method, target, got, status, text)
	}
	return text
}

func unpacked(text string) string {
	files, err := zip.NewReader(strings.NewReader(text), int64(len(text)))
	if err != nil {
		return text
	}
	var all strings.Builder
	for _, f := range files.File {
		if r, err := f.Open(); err == nil {
			_, _ = io.Copy(&all, r)
		}
	}
	return all.String()
}

// documentedRoute is an operation of the OpenAPI description.
type documentedRoute struct {
	Parameters []struct {
		Name, In string
		Required bool
		Schema   struct{ Items struct{ Enum []string } }
	}
}

func (b *plantedBank) routes() map[string]map[string]documentedRoute {
	var doc struct {
		Paths map[string]map[string]documentedRoute
	}
	if err := json.Unmarshal([]byte(b.must(200, "GET", "/v1/openapi.json", "")), &doc); err != nil {
		b.Fatal(err)
	}
	return doc.Paths
}

// readings has the text of every response, by the kind of request and then by the request.
type readings map[string]map[string]string

func (r readings) add(kind, request, text string) {
	if r[kind] == nil {
		r[kind] = map[string]string{}
	}
	r[kind][request] = text
}

// find returns a request of the given kind whose response contains word, or "" if there is none.
func (r readings) find(kind, word string) string {
	for request, text := range r[kind] {
		if strings.Contains(text, word) {
			return request
		}
	}
	return ""
}

func (b *plantedBank) readEverything() readings {
	all := readings{}
	b.readRoutes(all)
	b.readCommands(all)
	for _, o := range b.planted {
		// A retry is answered with the stored text. Only the id is the request's.
		all.add("retry", o.path, strings.ReplaceAll(b.must(o.status, o.method, o.path, o.body), o.id, ""))
	}
	for _, word := range b.words(true) {
		for _, path := range []string{"/v1/transfers?q=", "/v1/holds?q="} {
			if strings.Contains(b.must(200, "GET", path+word, ""), `"key"`) {
				all.add("search", path+word, word)
			}
		}
	}
	all.add("backup", "a new directory", b.backUp(b.TempDir()))
	return all
}

// readRoutes calls every documented GET for every account and operation, and as every export.
func (b *plantedBank) readRoutes(all readings) {
	var audit struct{ Epoch int }
	if err := json.Unmarshal([]byte(b.must(200, "POST", "/v1/audits", "")), &audit); err != nil {
		b.Fatal(err)
	}
	values := map[string][]string{"account": b.accounts, "currency": {"EUR"}, "audit": {fmt.Sprint(audit.Epoch)}}
	for _, o := range b.planted {
		values["id"] = append(values["id"], o.key)
	}
	for path, methods := range b.routes() {
		get, ok := methods["get"]
		if !ok {
			continue
		}
		targets, query := []string{path}, "?"
		for _, p := range get.Parameters {
			switch {
			case p.In == "path":
				var filled []string
				for _, target := range targets {
					for _, v := range values[p.Name] {
						filled = append(filled, strings.ReplaceAll(target, "{"+p.Name+"}", v))
					}
				}
				targets = filled
			case p.Name == "types":
				query += "types=" + strings.Join(p.Schema.Items.Enum, ",") + "&"
			case p.Name == "wait":
				query += "wait=0&"
			case p.Name == "at" && p.Required:
				query += "at=2023-11-14T22:13:35Z&"
			case path == "/v1/books/group":
				query = "?name=other&"
			case path == "/v1/totals":
				query = "?from=2023-11-14&to=2023-11-14&"
			}
		}
		for _, target := range targets {
			b.readPages(all, target+query)
			for _, format := range []string{"csv", "xlsx"} {
				_, text := b.send("GET", target+query+"format="+format, "") // most routes refuse it
				all.add(format, target, text)
			}
		}
	}
}

func (b *plantedBank) readPages(all readings, target string) {
	kind := map[bool]string{true: "events", false: "route"}[strings.HasPrefix(target, "/v1/events")]
	for after := ""; ; {
		status, text := b.send("GET", target+after, "")
		if status != 200 && status != 404 {
			b.Errorf("GET %s: status %d: %s", target+after, status, text)
		}
		all.add(kind, target+after, text)
		var page struct{ Next string }
		if json.Unmarshal([]byte(text), &page) != nil || page.Next == "" || after == "after="+page.Next {
			return
		}
		after = "after=" + page.Next
	}
}

func (b *plantedBank) readCommands(all readings) {
	read := func(line string) {
		code, text := clitest.RunLine(b.T, b.client, line)
		all.add("command", line, text)
		if code != 0 && code != 3 { // 3: the transfer was refused
			b.Errorf("%s: exit %d: %s", line, code, text)
		}
	}
	lines := []string{"find", "account list", "events --types committed,hold_placed,hold_extended,hold_adjusted,hold_ended,account_opened,account_changed,text_erased", "datastore --all"}
	for _, name := range b.accounts {
		lines = append(lines, "history "+name, "account show "+name, "account changes "+name, "hold list "+name)
	}
	for _, line := range lines {
		read(line + " -o json")
		read(line + " -o csv")
	}
	for _, o := range b.planted {
		read("get-transfer -o json " + o.key)
		if o.hold {
			read("hold show -o json " + o.key)
			read("hold show -o table " + o.key)
		}
	}
	closing := filepath.Join(b.TempDir(), "closing.csv")
	read("audit --accounts " + closing)
	file, err := os.ReadFile(closing)
	all.add("command", "the closing", string(file))
	if err != nil {
		b.Fatal(err)
	}
}

// backUp makes a backup, and returns the text in all its rows.
func (b *plantedBank) backUp(dir string) string {
	_, err := b.client.BackupTo(b.Context(), backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{})
	if err != nil {
		b.Fatal(err)
	}
	points, err := backup.Points(b.Context(), backup.Dir(dir))
	rows, unlisted := backup.ListRows(b.Context(), backup.Dir(dir))
	if err := errors.Join(err, unlisted); err != nil {
		b.Fatal(err)
	}
	op, last := ledger.Operation{{}}, points[len(points)-1]
	for _, s := range last.Shards {
		if err := rows.Read(b.Context(), &last, backup.Range{Shard: s.Shard, To: s.Rows}, func(raw []byte) error {
			for row := range slices.Chunk(raw, ledger.RowSize) {
				if r := ledger.Record(row); ledger.TransferOf(&r).Kind == ledger.KindText {
					op = append(op, r)
				}
			}
			return nil
		}); err != nil {
			b.Fatal(err)
		}
	}
	return op.Text()
}

func (b *plantedBank) words(ofAccount bool) (words []string) {
	for _, o := range b.planted {
		words = append(words, o.words...)
	}
	if ofAccount {
		words = append(words, accountKey, accountValue)
	}
	return words
}

func (b *plantedBank) command(line, want string) {
	b.Helper()
	if code, text := clitest.RunLine(b.T, b.client, b.names.Replace(line)); code != 0 || !strings.Contains(text, want) {
		b.Fatalf("%s: exit %d, want 0 with %s: %s", line, code, want, text)
	}
}

// erasures are the ways to erase the plantings.
var erasures = []struct {
	name      string
	byAccount bool
	erase     func(*plantedBank)
}{
	{"command by id", false, func(b *plantedBank) {
		line := "erase -o json"
		for _, o := range b.planted {
			if o.root {
				line += " " + o.id
			}
		}
		b.command(line, `{"erased":10,"related":16}`)
	}},
	{"command by account", true, func(b *plantedBank) {
		b.command("erase --account ANN -o json", `{"erased":20,"related":6,"account_metadata":true}`)
	}},
	{"HTTP by id", false, func(b *plantedBank) {
		for _, o := range b.planted {
			if o.root && o.hold {
				b.must(map[int]int{200: 200, 422: 404}[o.status], "DELETE", "/v1/holds/"+o.id+"/text", "")
			} else if o.root {
				b.must(200, "DELETE", "/v1/transfers/"+o.id+"/text", "")
			}
		}
	}},
	{"HTTP by account", true, func(b *plantedBank) {
		text := b.must(200, "DELETE", "/v1/accounts/ANN/text", "")
		require.Contains(b, text, `"erased":20,"related":6,"account_metadata":true`)
	}},
}

// TestErasedTextIsNowhere plants words in every place that holds text, erases them, and looks for them
// in everything that can be read.
func TestErasedTextIsNowhere(t *testing.T) {
	if testing.Short() {
		t.Skip("reads every route")
	}
	t.Parallel()
	for _, x := range erasures {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			b := newPlantedBank(t)

			// At first, every word can be found.
			words, before := b.words(x.byAccount), b.readEverything()
			for _, word := range words {
				for _, kind := range []string{"command", "backup"} {
					require.NotEmpty(t, before.find(kind, word), "before the erasure, no %s has %s", kind, word)
				}
			}

			// After the erasure, none can, by any kind of read that found one before.
			x.erase(b)
			after := b.readEverything()
			for kind := range strings.FieldsSeq("route csv xlsx events search retry command backup") {
				require.True(t, slices.ContainsFunc(words, func(word string) bool { return before.find(kind, word) != "" }), "before the erasure, no word was found by %s", kind)
				for _, word := range words {
					require.Empty(t, after.find(kind, word), "%s still has %s", kind, word)
				}
			}

			// Other text is kept.
			require.NotEmpty(t, after.find("route", bystanderWord))
			if !x.byAccount {
				require.NotEmpty(t, after.find("route", accountValue))
			}
			b.checkErasureEvents(x.byAccount)
			b.checkOtherRoutes(words)
		})
	}
}

// checkErasureEvents checks that the feed names all that was erased, and nothing else.
func (b *plantedBank) checkErasureEvents(byAccount bool) {
	want := map[string]bool{}
	for _, o := range b.planted {
		want[map[bool]string{true: "hold ", false: "transfer "}[o.hold]+o.key] = true
	}
	if byAccount {
		want["account "+b.accounts[0]] = true
	}
	_, printed := clitest.RunLine(b.T, b.client, "events --types text_erased -o json")
	_, table := clitest.RunLine(b.T, b.client, "events --types text_erased -o csv")
	for _, text := range []string{printed, b.must(200, "GET", "/v1/events/page?types=text_erased", "")} {
		var page struct {
			Events []struct {
				Erased struct{ Kind, Key, Name string }
			}
		}
		if err := json.Unmarshal([]byte(text), &page); err != nil {
			b.Fatal(err, text)
		}
		got := map[string]bool{}
		for _, e := range page.Events {
			subject := e.Erased.Key + e.Erased.Name
			got[e.Erased.Kind+" "+subject] = true
			if !strings.Contains(table, subject) {
				b.Errorf("the CSV file lacks the erasure of %s", subject)
			}
		}
		if !maps.Equal(got, want) {
			b.Errorf("erasure events for %v, want %v", got, want)
		}
	}
}

// checkOtherRoutes looks for erased words in the answers of the routes that change something, and
// then checks that no documented route was left out.
func (b *plantedBank) checkOtherRoutes(words []string) {
	refused, hold := b.planted[1].key, b.planted[4].key
	declined := b.planted[5].key
	for _, line := range []string{
		`PUT /v1/holds/` + hold + `/expiry {"expires_at":"3000-01-01T00:00:00Z"}`, "PUT /v1/holds/" + hold + "/release",
		"DELETE /v1/holds/" + hold + "?from=SHOP", "DELETE /v1/holds/" + declined + "?from=SHOP",
		"DELETE /v1/holds/" + hold + "/text", "DELETE /v1/transfers/" + refused, "DELETE /v1/transfers/" + refused + "/text",
		`PUT /v1/accounts/ANN {"currency":"EUR","credit_line":"1000"}`, "DELETE /v1/accounts/ANN/metadata", "DELETE /v1/accounts/ANN/text",
		`POST /v1/erasures {"accounts":["ANN"]}`,
		`POST /v1/books/accounts {"name":"@vat","type":"liability","refundable":true}`, `PATCH /v1/books/accounts/@vat {"type":"equity"}`,
		`PUT /v1/books/groups/*:loan {"type":"asset"}`, "DELETE /v1/books/groups/*:loan",
		`PUT /v1/books/time-zone {"time_zone":"UTC"}`, `POST /v1/books/close {"through":"2023-10-31"}`, `POST /v1/books/reopen {"from":"2023-10-01"}`,
	} {
		request := append(strings.SplitN(line, " ", 3), "")
		text := b.must(200, request[0], request[1], request[2])
		if slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) }) {
			b.Errorf("%s still has an erased word: %s", line, text)
		}
	}
	for path, methods := range b.routes() {
		for method := range methods {
			route := regexp.MustCompile("^" + strings.ToUpper(method) + " " + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "[^/]+") + "$")
			if !slices.ContainsFunc(b.answered, route.MatchString) {
				b.Errorf("this test has not called %s %s successfully", method, path)
			}
		}
	}
}

// TestLaterBackupSharesErasedRowsWithEarlierOnes checks a documented limit: a backup taken after an
// erasure still has the erased text if it shares a directory with an earlier backup.
func TestLaterBackupSharesErasedRowsWithEarlierOnes(t *testing.T) {
	b, dir := newPlantedBank(t), t.TempDir()
	b.backUp(dir)
	b.command("erase --account ANN", "")
	if !strings.Contains(b.backUp(dir), accountValue) {
		t.Error("a later backup no longer has the erased text: update docs/guide/erase-text.md and the help of erase")
	}
}
