//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

const (
	// longPayee and longReference are far wider than their columns.
	longPayee     = "nordic-furniture-and-interior-design-wholesale:sek"
	longReference = "Order 88120: two oak chairs, a dining table that seats eight, and delivery to the third floor"
)

var laptop = screen{1366, 768, "light"}

// testPaymentList checks the page Payments with the payments of one customer, which have the word "sofa".
func testPaymentList(p *page, b *proxiedBank) {
	payForFurniture(p, b)
	defer p.use(screen{1400, 900, "light"})
	p.use(laptop)
	p.run("table", testPaymentTable)
	p.run("filters", testPaymentFilters)
	p.run("amount", testAmountFilter)
	p.run("phone", testPaymentRows)
}

func payForFurniture(p *page, b *proxiedBank) {
	b.open(p.t, "sven:sek", "sven:jpy", "carrier:sek", longPayee)
	b.pay(p.t, "sofa-top-up", "Top-up", "@world sven:sek 125000000")
	for i := range 10 {
		b.pay(p.t, fmt.Sprint("sofa-", i), longReference, "sven:sek "+longPayee+" 1249900", "sven:sek carrier:sek 49000")
	}
	b.put(p.t, "transfers/sofa-0/refunds/sofa-back", `{"amounts":["0","49000"],"reference":"Late delivery"}`)
	b.put(p.t, "transfers/sofa-yen", `{"parts":[{"from":"sven:jpy","to":"@world","amount":"4800"}],"overdraw":true,"reference":"Cushions"}`)
	b.pay(p.t, "sofa-tip", "Tip", "sven:sek carrier:sek 5000")
	b.put(p.t, "holds/sofa-bed", `{"from":"sven:sek","to":"carrier:sek","amount":"90000","expires_at":"2100-01-01T00:00:00Z","reference":"A bed"}`)
	b.refuse(p, "transfers/sofa-castle", `{"parts":[{"from":"sven:sek","to":"carrier:sek","amount":"900000000"}],"reference":"A castle"}`)
	b.awaitIndex(p.t, "q=sofa", 14)
}

// refuse sends a PUT request that the bank must refuse.
func (b *bank) refuse(p *page, path, body string) {
	p.t.Helper()
	status, content, err := b.try("PUT", "/v1/"+path, body)
	require.NoError(p.t, err)
	require.Equal(p.t, http.StatusUnprocessableEntity, status, string(content))
}

// paymentsInView counts the rows of the list that lie wholly inside the window.
func (p *page) paymentsInView() int {
	p.t.Helper()
	return evaluate[int](p, `[...document.querySelectorAll(".payments tbody tr")]
		.filter((row) => row.checkVisibility() && row.getBoundingClientRect().bottom + scrollY <= innerHeight).length`)
}

// cellsOf returns the cells of the first row that has a reference, without its time.
func (p *page) cellsOf(reference string) []string {
	p.t.Helper()
	const cells = `[...document.querySelectorAll(".lines tbody tr")].map((row) => [...row.cells].slice(1).map(probe.name))`
	return strings.Split(p.until(cells+`.find((cells) => cells[0] === %s)?.join("|")`, reference), "|")
}

func testPaymentTable(p *page) {
	// Each fact has a column.
	p.visit("#/transfers?q=sofa")
	require.Equal(p.t, []string{"Tip", "sven", "carrier", "admin", "committed", "50.00", "SEK"}, p.cellsOf("Tip"))
	require.Equal(p.t, []string{"Time", "Reference", "Payer", "Payee", "Actor", "Status", "Amount"}, evaluate[[]string](p, "probe.names('.payments th')"))
	require.Equal(p.t, []string{"Cushions", "sven", "@world", "admin", "overdraw", "4,800", "JPY"}, p.cellsOf("Cushions"))
	require.Equal(p.t, []string{"Late delivery", "carrier", "sven", "admin", "refund", "490.00", "SEK"}, p.cellsOf("Late delivery"))

	// A laptop shows twelve payments, although their texts are long.
	require.GreaterOrEqual(p.t, p.paymentsInView(), 12)
	p.inspect("the table", []screen{laptop, {1001, 768, ""}})

	// A text that is cut off has a tooltip.
	p.do("point at the payees", chromedp.Click(chromedp.CSS(".lines tbody tr:nth-child(4) td.party + td.party")))
	p.until("document.querySelector('.lines td[title]')?.title === %s", strings.TrimSuffix(longPayee, ":sek")+" and carrier")

	// Holds and refusals have the same columns.
	p.visit("#/transfers?q=sofa&kind=holds")
	require.Equal(p.t, []string{"A bed", "sven", "carrier", "admin", "held Expires 1 Jan 2100, 01:00", "900.00", "SEK"}, p.cellsOf("A bed"))
	p.visit("#/transfers?q=sofa&kind=declined")
	require.Equal(p.t, "insufficient funds 1,119,650.00 SEK available", p.cellsOf("A castle")[4])
	p.inspect("refusals", []screen{{1001, 768, ""}})

	// The keyboard opens a payment.
	p.visit("#/transfers?q=sofa")
	p.shows("Cushions")
	p.tabTo("Tip")
	p.keys(kb.Enter)
	p.shows("sven paid 50.00 SEK to carrier.")
}

func testPaymentFilters(p *page) {
	fields := func() string { return evaluate[string](p, "probe.names('form label > span').join()") }
	expanded := func() string {
		return evaluate[string](p, "document.querySelector('[aria-controls=other-filters]').ariaExpanded")
	}

	// At first, only search and the period are in view.
	p.visit("#/transfers?q=sofa")
	p.shows("Words or id", "Cushions")
	require.Equal(p.t, "From,To", fields())
	require.Equal(p.t, "false", expanded())

	// The others open on request, and take the focus.
	p.press("More filters")
	require.Equal(p.t, "From,To,Kind,Account,Payee,Owner,Actor,Amount,Net amount,Metadata,Period by", fields())
	require.Equal(p.t, "true", expanded())
	require.Equal(p.t, "kind", evaluate[string](p, "document.activeElement.name"))
	p.fill("account", "sven:sek")
	p.fill("actor", "admin")
	p.lacks("Cushions")
	p.inspect("the open filters", screens[1:])

	// Those that are set still show once they are closed, and after a reload. Twelve payments still fit.
	p.press("More filters")
	p.shows("Account: sven:sek Actor: admin")
	p.until("location.hash === '#/transfers?q=sofa&account=sven%%3Asek&actor=admin'")
	p.do("reload", chromedp.Reload())
	p.shows("Account: sven:sek Actor: admin", "Late delivery")
	require.Equal(p.t, "From,To", fields())
	require.GreaterOrEqual(p.t, p.paymentsInView(), 12)
	p.inspect("the filters that are set", []screen{{1366, 768, "dark"}, {390, 844, ""}})

	// Removing a filter moves the focus to the next one, and at last to the button that opens them.
	p.press("Remove the filter Account: sven:sek")
	p.shows("Cushions")
	require.Equal(p.t, "Remove the filter Actor: admin", evaluate[string](p, "probe.name(document.activeElement)"))
	p.keys(kb.Enter)
	p.until("location.hash === '#/transfers?q=sofa'")
	require.Equal(p.t, "More filters", evaluate[string](p, "probe.name(document.activeElement)"))
}

func testAmountFilter(p *page) {
	// The account implies the currency, for the list and for its download.
	p.visit("#/transfers?account=sven:sek")
	p.shows("Late delivery")
	p.press("More filters")
	p.fill("amount", "50")
	p.lacks("Late delivery")
	p.shows("Tip")
	file := p.download("CSV")
	require.Contains(p.t, file, "Tip")
	require.NotContains(p.t, file, "Late delivery")

	// So does an owner with one currency. Any other must name it.
	p.visit("#/transfers?owner=carrier&kind=holds&amount=900.00")
	p.shows("A bed")
	p.visit("#/transfers?owner=sven&amount=4800")
	p.shows("the owner sven has accounts in several currencies")
	p.visit("#/transfers?owner=sven&amount=4,800+jpy")
	p.shows("Cushions")
	p.lacks("Tip")

	// The net amount is what the account's balance changed by, so it is not one of several parts.
	p.visit("#/transfers?account=sven:sek&net=490")
	p.shows("Late delivery")
	p.lacks(longReference)
	p.visit("#/transfers?owner=sven&amount=50+sek&net=50+jpy")
	p.shows("The amount must be in SEK, not in JPY.")

	// An unclear amount is an error, and not a list of all payments.
	p.visit("#/transfers?from=2020-01-01&amount=50")
	p.shows("a search by amount needs a currency")
	for amount, fault := range map[string]string{"0": "must be more than 0", "-50": "must not be negative", "50.001": "too many decimal places"} {
		p.visit("#/transfers?account=sven:sek&amount=" + amount)
		p.shows(fault)
	}
}

// testPaymentRows checks that a phone has rows with whole texts instead of columns.
func testPaymentRows(p *page) {
	p.use(screen{390, 844, "light"})
	p.visit("#/transfers?q=sofa")
	p.shows("Tip sven → carrier, by admin", longReference)
	require.Empty(p.t, evaluate[[]string](p, "probe.names('.payments th')"))
}

// testMistypedName checks that a refused request is listed with the names that it had, although no
// cluster knows them.
func testMistypedName(p *page, b *proxiedBank) {
	b.open(p.t, "tom:eur")
	p.visit("#/transfers")
	p.press("Move money")
	p.send("tom:eur", "bakrey:eur", "6.83")
	p.shows("there is no account bakrey:eur")
	p.press("Cancel")
	b.refuse(p, "holds/typo-1", `{"from":"tmo:eur","to":"tom:eur","amount":"500","expires_at":"2100-01-01T00:00:00Z"}`)
	b.refuse(p, "holds/typo-1/captures/typo-2", `{"amount":"500"}`)

	// The capture has named no accounts, and the hold's amount means nothing without a currency.
	p.visit("#/transfers")
	p.shows("tom → bakrey no account 6.83 EUR", "tmo:eur → tom:eur no account", "Request no hold")
	p.until(`!/account 0\b/.test(probe.text())`) // "no account" can precede a time such as 03:08

	// The request's own page says why it has no names.
	p.follow("tom → bakrey")
	p.shows("Refused: no account.", "The request did not reach any account")
}
