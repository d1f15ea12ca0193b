//go:build browser

package browser

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// chartedAmounts is a JavaScript expression that goes through a chart with the keyboard, and returns
// the amount of each point.
const chartedAmounts = `(() => {
	const chart = document.querySelector(".plot [role=slider]");
	const press = (key) => chart.dispatchEvent(new KeyboardEvent("keydown", { key }));
	press("Home");
	return Array.from({ length: Number(chart.ariaValueMax) }, () => {
		const text = chart.ariaValueText;
		press("ArrowRight");
		return text.split(" ").at(-2).replaceAll(",", "").replace("−", "-");
	});
})()`

// exportedBalances returns the column balance of a statement's export, oldest first.
func (b *bank) exportedBalances(t *testing.T, account string) (balances []string) {
	_, content, err := b.try("GET", "/v1/accounts/"+account+"/entries?format=csv", "")
	must(t, err)
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(content), "\ufeff"))).ReadAll()
	must(t, err)
	column := slices.Index(rows[0], "balance")
	for _, row := range rows[1:] {
		balances = append(balances, row[column])
	}
	return balances
}

func testBalanceChart(p *page, b *bank) {
	expectChart := func(want []string) {
		p.t.Helper()
		if got := evaluate[[]string](p, chartedAmounts); !slices.Equal(got, want) {
			p.t.Errorf("the chart has the balances %v, and the export %v", got, want)
		}
	}
	b.put(p.t, "accounts/yara:chf", `{"currency":"CHF","credit_line":"100000"}`)
	b.open(p.t, "kiosk:chf")
	p.visit("#/accounts/yara:chf")
	p.shows("Account opened")
	p.lacks("Balance over time")

	b.pay(p.t, "yara-top-up", "Salary", "@world yara:chf 123456")
	b.put(p.t, "holds/yara-hold", `{"from":"yara:chf","to":"kiosk:chf","amount":"900","expires_at":"2099-01-01T00:00:00Z"}`)
	b.pay(p.t, "yara-rent", "Rent", "yara:chf kiosk:chf 150000")
	p.visit("#/accounts/yara:chf")
	p.shows("Whole statement, from")
	expectChart([]string{"0.00", "1234.56", "-265.44"})

	for batch := range 11 {
		var transfers []string
		for i := range 100 {
			transfers = append(transfers, fmt.Sprintf(`{"id":"yara-%d-%d","parts":[{"from":"yara:chf","to":"kiosk:chf","amount":"%d"}]}`, batch, i, i+1))
		}
		send[record](p.t, b, "POST /v1/batches", `{"transfers":[`+strings.Join(transfers, ",")+`]}`)
	}
	p.visit("#/accounts/yara:chf")
	p.shows("Newest 1,000 lines, from")
	exported := b.exportedBalances(p.t, "yara:chf")
	newest := exported[len(exported)-1000:]
	expectChart(newest)

	// The page refreshes everything after a change, except the chart.
	b.pay(p.t, "yara-late", "Late bonus", "@world yara:chf 1")
	p.until("dispatchEvent(new Event('bankchange'))")
	p.shows("Late bonus")
	expectChart(newest)

	p.visit("#/accounts/@world?currency=CHF")
	p.shows("Whole statement, from")
	expectChart([]string{"-1234.56", "-1234.57"})
}

func testDeclinedTransfers(p *page, b *bank) {
	b.open(p.t, "zoe:eur", "zeno:eur", "florist:eur")
	b.pay(p.t, "zoe-top-up", "Pocket money", "@world zoe:eur 500")
	for id, body := range map[string]string{
		"zoe-roses":  `{"reference":"Roses","parts":[{"from":"zoe:eur","to":"florist:eur","amount":"1250"}]}`,
		"zoe-tulips": `{"reference":"Tulips","parts":[{"from":"zoe:eur","to":"florist:eur","amount":"100"},{"from":"zeno:eur","to":"florist:eur","amount":"200"}]}`,
		"zeno-all":   `{"reference":"Savings","parts":[{"from":"zeno:eur","to":"florist:eur","amount":"all"}]}`,
	} {
		_, _, err := b.try("PUT", "/v1/transfers/"+id, body)
		must(p.t, err)
	}
	equal(p.t, "declines by actor", len(b.get(p.t, "transfers?declined=true&actor=admin").Transfers), "3")
	p.visit("#/accounts/zeno:eur")
	p.shows("Savings Everything Insufficient funds (0.00 EUR available then) To florist")
	p.visit("#/accounts/zoe:eur")
	p.shows("Declined transfers", "Roses 12.50 EUR Insufficient funds (5.00 EUR available then) To florist",
		"Tulips 3.00 EUR Insufficient funds: zeno (0.00 EUR available then) From zoe and zeno to florist")
	p.lacks("Declined holds")
	p.follow("Roses")
	p.shows("insufficient funds (5.00 EUR available then)")
	p.slash()
	p.keys("tulips")
	p.shows("Declined payments", "Tulips")
	p.keys(kb.Escape)

	b.put(p.t, "holds/zoe-vase", `{"from":"zoe:eur","to":"florist:eur","amount":"100","reference":"Vase","expires_at":"2099-06-15T12:00:00Z"}`)
	p.visit("#/transfers?kind=holds&account=zoe:eur")
	p.shows("Vase", "Expires 15 Jun 2099")
}

func TestAccountPage(t *testing.T) {
	b := startProtected(t)
	p := browse(t, b.url)
	p.signIn(b.token)
	p.run("balance chart", func(p *page) { testBalanceChart(p, b) })
	p.run("declined transfers", func(p *page) { testDeclinedTransfers(p, b) })
	p.run("goodwill", func(p *page) { testGoodwill(p, b) })
}

func testGoodwill(p *page, b *bank) {
	b.open(p.t, "goodwill.kim:eur")
	b.pay(p.t, "budget", "Budget", "@world goodwill.kim:eur 9000")
	p.press("Sign out admin")
	p.signIn(b.newToken(p.t, "kim", "--rights", "support", "--pays-from", "goodwill.kim:eur", "--up-to", "20.00 EUR"))
	p.visit("#/accounts/zeno:eur")
	p.press("Move money")
	p.shows("You can pay customers from goodwill.kim:eur, up to 20.00 EUR at a time.")
	p.lacks("Add part")
	p.fill("amount", "20.01")
	p.keys(kb.Enter)
	p.shows("can pay only up to 20.00 EUR")
	p.fill("amount", "20")
	p.keys(kb.Enter)
	p.shows("by kim")
	equal(p.t, "Zeno's balance", b.get(p.t, "accounts/zeno:eur").Balance, "2000")
}
