//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// beforeCards is the last release without force, adjustments, partial holds and maximum balances.
const beforeCards release = "4514a13"

// Parts of request bodies.
const (
	anaToShop = `"from":"ana:eur","to":"shop:eur",`
	farExpiry = `,"expires_at":"2099-01-01T00:00:00Z","reference":"card"}`
)

// cardSetUp needs nothing new. The two accounts are on different clusters.
var cardSetUp = []string{
	`200 PUT accounts/ana:eur {"currency":"EUR"}`,
	`200 PUT accounts/shop:eur {"currency":"EUR"}`,
	`200 PUT transfers/top-up {"parts":[{"from":"@world","to":"ana:eur","amount":"10000"}]}`,
	`200 PUT holds/hotel {` + anaToShop + `"amount":"3000"` + farExpiry,
	`200 PUT holds/dinner {` + anaToShop + `"amount":"2000"` + farExpiry,
	`200 PUT holds/taxi {` + anaToShop + `"amount":"900"` + farExpiry,
}

// cardOperations has each new kind of request.
var cardOperations = []string{
	`200 PUT accounts/kid:eur {"currency":"EUR","max_balance":"500"}`,
	`200 PATCH accounts/ana:eur {"version":0,"max_balance":"15000"}`,
	`200 PUT holds/hotel/adjustments/hotel:more {"increase":"1000","reference":"card"}`,
	`200 PUT holds/hotel/adjustments/hotel:less {"decrease":"300"}`,
	`200 PUT holds/taxi/adjustments/taxi:less {"decrease":"5000"}`,
	`200 PUT holds/fuel {` + anaToShop + `"amount":"7500","up_to":true` + farExpiry,
	`200 PUT holds/advice {` + anaToShop + `"amount":"800","force":true` + farExpiry,
	`200 PUT holds/hotel/adjustments/hotel:advice {"increase":"50","force":true}`,
	`200 PUT holds/dinner/captures/dinner:1 {` + anaToShop + `"amount":"2400","force":true,"release_rest":true,"reference":"card",` +
		`"parts":[{"from":"ana:eur","to":"@fees","amount":"36"}]}`,
	`200 PUT holds/hotel/captures/hotel:1 {` + anaToShop + `"amount":"600","force":true}`,
	`200 PUT holds/lost/captures/lost:1 {"from":"ana:eur","to":"@world","amount":"70","force":true,"release_rest":true}`,
	`200 PUT transfers/post {"force":true,"parts":[{` + anaToShop + `"amount":"110"}]}`,
	`200 PUT transfers/top-up/refunds/top-up:back {"amount":"5","force":true}`,
}

// send makes requests of the form "STATUS METHOD PATH [BODY]" to the client server, and returns the
// last response.
func (b *bank) send(lines ...string) (answer string) {
	b.t.Helper()
	for _, line := range lines {
		f := strings.Fields(line)
		status, _, body, err := request(f[1], "http://"+b.addr(0)+"/v1/"+f[2], strings.Join(f[3:], " "))
		must(b.t, err)
		if fmt.Sprint(status) != f[0] {
			b.t.Errorf("%s: %d %s", line, status, body)
		}
		answer = body
	}
	return answer
}

// withClient returns the same bank as another program sees it, with a client server of its own.
func (b *bank) withClient(program string) *bank {
	other := *b
	other.client = program
	other.ports = slices.Clone(b.ports)
	other.ports[0] = b.ports[len(b.ports)-1]
	other.do("serve")
	return &other
}

// TestCardRequestsWaitForTheUpgrade sends each new request to the servers of the release, and then to
// current servers at its format level. The refusals must not use up the ids.
func TestCardRequestsWaitForTheUpgrade(t *testing.T) {
	b := newBank(t, programs{server: beforeCards.build(t).server, client: current.client})
	b.do("start")
	b.do("serve")
	b.send(cardSetUp...)
	refused := func() {
		for _, line := range cardOperations {
			if answer := b.send("400" + strings.TrimPrefix(line, "200")); !strings.Contains(answer, "upgrade finish") {
				t.Errorf("%s: the refusal does not name the remedy: %s", line, answer)
			}
		}
	}
	refused()
	b.do("kill")
	b.server = current.server
	b.do("start")
	refused()
	b.ask(new(any), "upgrade", "finish")
	b.send(cardOperations...)
}

// TestOldProgramsReadCardOperations gives the release's commands, client server and Go client a bank
// with every new kind of operation.
func TestOldProgramsReadCardOperations(t *testing.T) {
	b := newBank(t, current)
	b.do("start")
	b.do("serve")
	b.send(cardSetUp...)
	b.send(cardOperations...)
	b.send(
		`200 PUT transfers/dinner:1/refunds/dinner:back {"amounts":["400","0"],"force":true}`,
		`422 PUT transfers/over-cap {"parts":[{"from":"shop:eur","to":"kid:eur","amount":"501"}]}`,
		`422 PUT holds/hotel/adjustments/hotel:refused {"increase":"99999"}`,
		`200 DELETE holds/reversed?from=ana:eur`,
	)
	b.awaitIdle()
	old := b.withClient(beforeCards.build(t).client)
	b.await("the search index has the payments", func() (bool, string) {
		answer := b.send("200 GET transfers?account=ana:eur")
		return strings.Contains(answer, "dinner:back") && !strings.Contains(answer, `"behind":["`), answer
	})
	for _, read := range cardReads() {
		got, want := old.read(read), b.read(read)
		if diff := contradictions("", got, want); len(diff) > 0 {
			t.Errorf("%s:\n%s", read, strings.Join(diff, "\n"))
		}
	}

	want, err := os.ReadFile("testdata/cards/output.txt")
	must(t, err)
	program := buildProgram(t, "testdata/cards", beforeCards.source(t))
	if got := tool(t, b.dir, program, b.addr(1)+","+b.addr(4)); got != string(want) {
		t.Errorf("the Go program printed:\n%s\nwant:\n%s", got, want)
	}
	checkOldWrites(b, old)
}

// checkOldWrites checks what the release does where it cannot understand an operation or a setting.
func checkOldWrites(b, old *bank) {
	old.send(
		`404 GET transfers/hotel:more`, // an adjustment must not look like a payment
		`404 GET holds/reversed`,
		`409 PUT holds/fuel {`+anaToShop+`"amount":"4300"`+farExpiry,
		`400 PUT transfers/new {"force":true,"parts":[{`+anaToShop+`"amount":"1"}]}`,
		`200 PATCH accounts/kid:eur {"version":0,"credit_line":"1"}`,
		`500 PUT transfers/over-cap-2 {"parts":[{"from":"shop:eur","to":"kid:eur","amount":"501"}]}`, // an unknown reason
	)
	for _, step := range []struct {
		by   *bank
		line string
		exit int
	}{
		{old, "transfer shop:eur kid:eur 5.01", 3}, // its change has kept the cap
		{old, "get-transfer taxi:less", 3},
		{old, "refund hotel:more 1.00 --id not-a-payment", 3},
		{old, "refund dinner:1 1.00 --id dinner:old", 0},
		{old, "hold capture hotel 31.51 --id too-much", 3},
		{old, "hold release fuel", 0},
		{old, "check conservation", 0},
		{old, "backup backups", 0},
		{old, "backup verify backups", 7},
		{old, "restore backups --to by-old", 1},
		{b, "backup verify backups", 0},
		{b, "restore backups --to by-current", 0},
	} {
		if o := step.by.run(words(step.line)...); o.Code != step.exit {
			b.t.Errorf("want exit code %d: %s", step.exit, o)
		}
	}
}

// cardReads returns commands, and paths that begin with a slash.
func cardReads() []string {
	reads := []string{
		"account show ana:eur", "account list", "account changes ana:eur", "hold list ana:eur", "history ana:eur",
		"find card", "find --holds card", "events", "audit", "books trial-balance", "books journal",
		"/accounts/ana:eur", "/accounts/@fees", "/accounts/ana:eur/entries", "/accounts/shop:eur/entries", "/accounts/ana:eur/holds",
		"/accounts/shop:eur/incoming-holds", "/transfers?account=ana:eur", "/holds?q=card", "/books/balance-sheet", "/books/journal",
		"/events/page?types=committed,hold_placed,hold_extended,hold_ended,account_opened,account_changed",
	}
	for _, id := range strings.Fields("hotel dinner taxi fuel advice") {
		reads = append(reads, "/holds/"+id)
	}
	for _, id := range strings.Fields("dinner:1 hotel:1 lost:1 post dinner:back") {
		reads = append(reads, "get-transfer "+id, "/transfers/"+id)
	}
	return reads
}

// read returns the JSON values of one of cardReads, which must succeed.
func (b *bank) read(what string) (values []any) {
	b.t.Helper()
	var text string
	if path, ok := strings.CutPrefix(what, "/"); ok {
		text = b.send("200 GET " + path)
	} else {
		o := b.run(words(what + " -o json")...)
		if o.Code != 0 {
			b.t.Error(o)
		}
		text = o.Out
	}
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var v any
		must(b.t, d.Decode(&v))
		values = append(values, v)
	}
	return values
}

// varying names the fields that differ between two reads of the same bank.
var varying = []string{"known_at", "duration_us", "book_time_ns", "cut_index", "epoch", "retries"}

// contradictions lists where an old program's answer differs from the current one's, which may have
// more fields.
func contradictions(path string, old, now any) (found []string) {
	switch old := old.(type) {
	case map[string]any:
		fields, _ := now.(map[string]any)
		for name, value := range old {
			if !slices.Contains(varying, name) {
				found = append(found, contradictions(path+"."+name, value, fields[name])...)
			}
		}
		return found
	case []any:
		if elements, _ := now.([]any); len(elements) == len(old) {
			for i := range old {
				found = append(found, contradictions(fmt.Sprint(path, "[", i, "]"), old[i], elements[i])...)
			}
			return found
		}
	default:
		if old == now {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %v, want %v", path, old, now)}
}
