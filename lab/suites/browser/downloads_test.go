//go:build browser

package browser

import (
	"encoding/csv"
	"fmt"
	"math/big"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
)

// wholeList shows all of the page's main list, and returns an expression's value for each of its rows.
// The expression can use row, and cell(n) for a cell's text as a file has it.
func (p *page) wholeList(rows, expression string) []string {
	p.t.Helper()
	const more = `[...document.querySelectorAll("main .card:has([data-action=csv]) > .more, main > .card > .more")].find((b) => b.checkVisibility())`
	for p.until("document.querySelector('[data-action=csv]') && probe.loaded()"); evaluate[bool](p, "!!"+more); p.until("probe.loaded()") {
		evaluate[bool](p, more+".click(), true")
	}
	return evaluate[[]string](p, fmt.Sprintf(`[...document.querySelectorAll(%q)].map((row) => {
		const cell = (n) => [...row.cells].at(n).textContent.replace("−", "-").replace(/^\+|(?<=\d),(?=\d)/g, "");
		const id = decodeURIComponent(row.querySelector("a")?.hash.replace(/^.*\/|\?.*$/g, "") ?? "");
		return %s;
	})`, rows, expression))
}

// file downloads the page's list, and returns each row by the names of its columns.
func (p *page) file() (rows []map[string]string) {
	p.t.Helper()
	records, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(p.download("CSV"), "\ufeff"))).ReadAll()
	require.NoError(p.t, err)
	for _, record := range records[1:] {
		row := map[string]string{}
		for i, name := range records[0] {
			row[name] = record[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// downloadable is a list with a download.
type downloadable struct {
	address string
	filters []string
	rows    string                         // the selector of the page's rows
	onPage  string                         // see wholeList
	inFile  func(map[string]string) string // "" for a row that the page shows in another way
}

func (l downloadable) compare(p *page) {
	for _, filter := range l.filters {
		p.visit("#/" + l.address + filter)
		shown := p.wholeList(l.rows, l.onPage)
		var saved []string
		for _, row := range p.file() {
			if text := l.inFile(row); text != "" {
				saved = append(saved, text)
			}
		}
		require.NotEmpty(p.t, shown, l.address+filter)
		require.ElementsMatch(p.t, shown, saved, l.address+filter)
	}
}

// runStall gives the owner "stall" one of everything. It earns 152.70, and pays out 11.00.
func runStall(p *page, b *proxiedBank, stall string) {
	eur, bob := stall+":eur", stall+"-bob:eur"
	b.open(p.t, eur, stall+":more-eur", bob)
	b.pay(p.t, stall+"-in", "", "@world "+bob+" 100000")
	b.pay(p.t, stall+"-fee-first", "Pears", eur+" @fees 30", bob+" "+eur+" 3000")
	b.pay(p.t, stall+"-card", "Plums", "@world "+eur+" 4000", eur+" @fees 200")
	b.pay(p.t, stall+"-own", "", eur+" "+stall+":more-eur 500")
	b.pay(p.t, stall+"-payout", "", eur+" @world 1100")
	b.pay(p.t, stall+"-bounced", "", eur+" @world 700")
	b.put(p.t, "transfers/"+stall+"-bounced/refunds/"+stall+"-returned", `{"all":true}`)
	b.put(p.t, "transfers/"+stall+"-card/refunds/"+stall+"-to-card", `{"amount":"1000"}`)
	for i := range 45 { // more than a page
		b.put(p.t, fmt.Sprint("transfers/", stall, "-", i), fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"210"}],"reference":"Apples"}`, bob, eur))
	}
	hold := `{"from":%q,"to":%q,"amount":%q,"expires_at":"2100-01-01T00:00:00Z"}`
	b.put(p.t, "holds/"+stall+"-crate", fmt.Sprintf(hold, eur, bob, "900"))
	_, _, err := b.try("PUT", "/v1/holds/"+stall+"-van", fmt.Sprintf(hold, eur, bob, "999900"))
	must(p.t, err)
	_, _, err = b.try("PUT", "/v1/transfers/"+stall+"-truck", fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"999900"}]}`, eur, bob))
	must(p.t, err)
	b.awaitIndex(p.t, "limit=100&owner="+stall, 52)
}

// testDownloads compares every list that can be downloaded with its file, under each filter. Those of
// a shop are in testShopFigures.
func testDownloads(p *page, b *proxiedBank) {
	runStall(p, b, "stall")
	b.put(p.t, "holds/stall-crate/captures/stall-lid", `{"amount":"100"}`)
	b.pay(p.t, "stall-two-payers", "", "stall-bob:eur stall:eur 30", "@world stall:eur 1071")
	b.open(p.t, "stall-bob:usd")
	b.pay(p.t, "stall-dollars", "", "@world stall-bob:usd 100")
	b.awaitIndex(p.t, "limit=100&owner=stall", 54)
	today := p.localTime(time.Now())[:10]
	days := "from=2020-01-01&to=2099-01-01"
	short := strings.NewReplacer(":eur", "", " + ", " and ").Replace
	nonZero := func(amount string) string { return regexp.MustCompile(`^0\.00$`).ReplaceAllString(amount, "") }
	for _, l := range []downloadable{
		{"accounts/stall:eur?", []string{"", "kind=payment", "kind=refund", "kind=world", "text=PEARS", "text=2.10", "text=stall-bob&kind=payment", "from=" + today, "by=effective&" + days},
			".statement tbody tr", `[id, cell(2), cell(3)].join(" ")`,
			func(r map[string]string) string { return r["id"] + " " + r["amount"] + " " + r["balance"] }},
		{"accounts/@fees?", []string{"currency=EUR&text=stall"}, ".statement tbody tr", `id + " " + cell(2)`,
			func(r map[string]string) string { return r["id"] + " " + r["amount"] }},
		{"accounts/stall:eur?", []string{"kind=pending"}, ".statement tbody tr", `cell(2)`,
			func(r map[string]string) string { return strings.TrimPrefix(r["pending"], "-") }},
		{"transfers?owner=stall&", []string{"", "q=pears", "account=stall:more-eur", "amount=30", "net=38", "payee=stall:more-eur", "metadata=source%3Dstall-card", days, "by=effective&" + days, "kind=declined"},
			".lines tbody tr", `[id, cell(2), cell(3), cell(-2), cell(-1)].join(" ")`,
			func(r map[string]string) string {
				return short(strings.Join([]string{r["id"], r["from"], r["to"], r["amount"], r["currency"]}, " "))
			}},
		{"transfers?", []string{"actor=admin&q=plums"}, ".lines tbody tr", `id`, func(r map[string]string) string { return r["id"] }},
		{"transfers?account=stall:eur&", []string{"kind=holds", "kind=declined-holds", "kind=holds&payee=stall-bob"}, ".lines tbody tr", `id + " " + cell(-2)`,
			func(r map[string]string) string { return r["id"] + " " + r["amount"] }},
		{"books/group?name=stall*&groups=stall*&currency=EUR&", []string{days, "overdrawn=false&" + days}, ".trial tbody tr", `id + " " + cell(-1)`,
			func(r map[string]string) string { return r["account"] + " " + nonZero(r["closing_credit"]) }},
		{"accounts?", []string{"prefix=stall", "owner=stall", "currency=eur&state=open&prefix=s", "currency=EUR&sort=-balance", "currency=EUR&sort=balance",
			"owner=stall&at=" + url.QueryEscape(p.localTime(time.Now()))},
			"[aria-label='Named accounts'] tbody tr", `id + " " + cell(-2)`, func(r map[string]string) string { return r["name"] + " " + r["balance"] }},
		{"books/trial-balance?", []string{days, "groups=stall:*&" + days, "year_start=01-01&subtotals=true"},
			".currency:has(a[href*='currency=EUR']) tbody tr:not(.section)", `[row.cells[0].firstChild.textContent.toLowerCase(), cell(-2), cell(-1)].join(" ")`,
			func(r map[string]string) string {
				if r["currency"] != "EUR" || r["kind"] == "total" {
					return ""
				}
				return r["account"] + " " + nonZero(r["closing_debit"]) + " " + nonZero(r["closing_credit"])
			}},
		{"books/income-statement?", []string{days, "subtotals=true&" + days}, reportRows, reportLine, reportRow},
		{"books/balance-sheet?", []string{days, "gross=true&" + days, "year_start=01-01&" + days}, reportRows, reportLine, reportRow},
		{"books/journal?", []string{days}, ".posting", `[cell(1), cell(2) || cell(3), cell(4)].join(" ").replace(/(\.\d*?)0+ /, "$1 ")`,
			func(r map[string]string) string {
				amount := strings.TrimPrefix(r["amount"], "-")
				if strings.Contains(amount, ".") {
					amount = strings.TrimRight(amount, "0")
				}
				return r["account"] + " " + amount + " " + r["currency"]
			}},
	} {
		l.compare(p)
	}

	p.visit("#/transfers?owner=stall")
	require.Regexp(p.t, "^\ufefftime,reference,from,to,actor,status,amount,currency,id,", p.download("CSV"))

	// A download does not wait for the pause after which a typed filter applies.
	p.visit("#/transfers?owner=stall")
	p.shows("Apples")
	require.Contains(p.t, evaluate[string](p, "probe.fill('q', 'pears'), probe.press('More filters'), location.hash"), "q=pears")
}

const (
	reportRows = ".currency:has(a[href*='currency=EUR']) tbody tr:not(.section, .total)"
	reportLine = `row.cells[0].firstChild.textContent.toLowerCase() + " " + cell(1)`
)

func reportRow(r map[string]string) string {
	if r["currency"] != "EUR" || r["kind"] == "total" {
		return ""
	}
	return r["account"] + " " + r["amount"]
}

// testShopFigures checks each card against the list below it, and each list against its file.
func testShopFigures(p *page, b *proxiedBank) {
	runStall(p, b, "booth")
	p.press("Sign out admin")
	p.signIn(b.newToken(p.t, "booth-web", "--rights", "read", "--owner", "booth"))
	const rows = "main .card:has([data-action=csv]) tbody tr, main > .card tbody tr"
	sum := func(address string) string {
		p.visit(address)
		total := new(big.Rat)
		for _, text := range p.wholeList(rows, "cell(-2)") {
			amount, _ := new(big.Rat).SetString(text)
			total.Add(total, amount)
		}
		return total.FloatString(2)
	}
	require.Equal(p.t, "11.00", sum("#/payouts"))
	p.shows("returned")
	require.Equal(p.t, "152.70", sum("#/"))
	p.shows("Paid out 11.00EUR", "between your accounts", "Plums from outside the bank 40.00 −2.00 38.00 EUR")

	// Midnight may have passed since the first payment.
	earned := new(big.Rat)
	for _, text := range p.wholeList(rows, `cell(0).includes(",") ? "0" : cell(-2)`) {
		amount, _ := new(big.Rat).SetString(text)
		earned.Add(earned, amount)
	}
	p.shows("Net today, before payouts " + earned.FloatString(2) + "EUR")

	downloadable{"", []string{"", "payouts", "refunds"}, rows, `id + " " + cell(-2)`,
		func(r map[string]string) string { return r["id"] + " " + r["net"] }}.compare(p)

	// Each list has a file name of its own, and a charge has its payee.
	for address, name := range map[string]string{"": "payments.csv", "payouts": "payouts.csv", "refunds": "refunds.csv"} {
		p.visit("#/" + address)
		require.Regexp(p.t, "^\ufefftime,reference,from,to,gross,fees,net,currency,id,", p.download("CSV"))
		require.Equal(p.t, name, p.savedAs)
	}
	b.pay(p.t, "booth-rent", "Rent", "booth:eur @fees 500")
	p.visit("#/")
	p.shows("Rent to @fees")
	p.inspect("a shop", screens)
	p.press("Sign out booth-web")
	p.signIn(b.token)
}
