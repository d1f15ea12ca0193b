//go:build browser

package browser

import (
	"fmt"

	"github.com/stretchr/testify/require"
)

// testTrueWords has the dialogs that could report what has not happened, or do what cannot be undone.
func testTrueWords(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	p.visit("#/accounts")
	p.press("Open an account")
	p.fill("name", d.payer)
	p.fill("currency", "EUR")
	p.press("Open")
	p.shows(d.payer + " exists already")
	p.visit("#/books/accounts")
	p.press("Open an account")
	p.fill("name", "@fees")
	p.fill("type", "revenue")
	p.press("Open")
	p.shows("@fees exists already")

	// The time in an error of the bank is local, as all others.
	p.visit("#/holds/" + d.name)
	p.press("Extend")
	p.fill("until", "2099-01-01T12:00")
	p.press("Set expiry")
	p.until("document.querySelector('dialog .dot.no')?.textContent.includes('1 January 2100, 01:00')")
	p.press("Cancel")

	p.press("Decrease")
	p.fill("amount", "31")
	p.press("Decrease by 31.00 EUR")
	p.shows("Only 30.00 EUR is held.")
	p.fill("amount", "30")
	p.press("Decrease by 30.00 EUR")
	p.shows("the hold would end")
	d.has(p, untouched)
	p.fill("confirmed", "on")
	p.press("Decrease by 30.00 EUR")
	p.shows("Decreased the hold by 30.00 EUR.")

	// A colleague freezes an account while its form is open.
	b.open(p.t, "idle:eur")
	p.visit("#/accounts/idle:eur")
	p.press("Change")
	send[record](p.t, b.bank, "PATCH /v1/accounts/idle:eur", `{"version":0,"state":"frozen"}`)
	p.fill("credit_line", "5")
	p.press("Save")
	p.shows("idle:eur has been changed since you opened this form. Nothing was saved.", "Frozen, in EUR")
	p.press("Cancel")

	p.press("Change")
	p.fill("state", "closed")
	p.press("Save")
	p.shows("A closed account can never be opened again.")
	require.Equal(p.t, "frozen", b.get(p.t, "accounts/idle:eur").State)
	p.fill("confirmed", "on")
	p.press("Save")
	p.shows("Closed, in EUR")
	p.lacks("Move money", "Place a hold")

	p.visit("#/accounts/" + d.payer)
	p.press("Place a hold")
	p.fill("to", "idle:eur")
	p.fill("amount", "1")
	p.press("Hold 1")
	p.shows("idle:eur is closed")
}

func testTypedAmounts(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	p.visit("#/transfers")
	p.press("Move money")
	for _, c := range [][4]string{
		{d.payer, d.payee, "0", "The amount must be more than 0."},
		{d.payer, d.payee, "-5", "The amount must not be negative."},
		{d.payer, d.payee, "1.005", "1.005 has too many decimal places: EUR has 2."},
		{d.payer, d.payee, "5 usd", "The amount must be in EUR, not in USD."},
		{d.payer, d.payee, fmt.Sprintf("1%040d", 0), "The amount is larger than the bank allows."},
		{d.payer, d.payer, "5", d.payer + " cannot pay itself. No money was moved."},
		{"@world", "@fees", "80", "Add one to the amount, as in 80 EUR"},
		{"@world", "@fees", "80.00", "Add one to the amount, as in 80.00 EUR"},
	} {
		p.send(c[0], c[1], c[2])
		p.shows(c[3])
		p.lacks("aborted:", "minor units")
	}
	send[record](p.t, b.bank, "POST /v1/books/accounts", `{"name":"@float","type":"asset"}`)
	p.send("@world", "@float", "80.00 EUR")
	p.shows("Moved 80.00 EUR.")
	require.Equal(p.t, map[string]string{"EUR": "8000"}, b.get(p.t, "accounts/@float").Balances)

	// The account gets a second currency while its page is open.
	p.visit("#/accounts/@float")
	p.shows("80.00")
	p.press("Move money")
	p.send("", "@world", "7.50 USD")
	p.fill("currency", "USD")
	p.shows("by admin −7.50 −7.50")
	p.until("document.querySelector('main > div > .card').innerText.includes('−7.50')")
}

func testFinding(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	b.pay(p.t, "lamp", "A desk lamp", d.payer+" "+d.payee+" 4290")
	b.awaitIndex(p.t, "q=lamp", 1)
	p.visit("#/audits")
	p.slash()
	p.keys("€42,90")
	p.shows("Payments of 42.90 EUR")
	b.pay(p.t, "bulbs", "50 bulbs", d.payer+" "+d.payee+" 100")
	b.awaitIndex(p.t, "q=bulbs", 1)
	for _, c := range [][2]string{{"EUR 42.90", "42.90"}, {"42,90eur", "42.90"}, {"1.234,50", "1,234.50"}, {"1 234,50 €", "1,234.50"}, {"1'234.50", "1,234.50"}, {"1,234", "1,234.00"}, {"50", "50.00"}} {
		p.fill("search", c[0])
		p.shows("Results for “"+c[0]+"”", "Payments of "+c[1]+" EUR")
	}
	p.shows("50 bulbs")
	p.inspect("a search by amount", screens)
	p.fill("search", "42.90")
	p.shows("Results for “42.90”")
	p.follow("Payments of 42.90 EUR in the last 30 days")
	p.shows("A desk lamp", "Amount: 42.90 EUR")

	// The payee's page has what was declined because it is frozen.
	send[record](p.t, b.bank, "PATCH /v1/accounts/"+d.payee, `{"version":0,"state":"frozen"}`)
	_, _, err := b.try("PUT", "/v1/transfers/shade", fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"700"}],"reference":"A shade"}`, d.payer, d.payee))
	must(p.t, err)
	b.awaitIndex(p.t, "declined=true&q=shade", 1)
	p.visit("#/accounts/" + d.payee)
	p.shows("Declined payments to this account A shade 7.00 EUR")

	// The search finds it by its payee and by its amount, and the list of a payer links to it.
	p.visit("#/audits")
	p.slash()
	p.fill("search", d.payee)
	p.shows("A shade")
	p.fill("search", "7.00")
	p.follow("Declined payments of 7.00 EUR in the last 30 days")
	p.shows("A shade", "Kind: Declined payments")
	p.visit("#/transfers?kind=declined&account=" + d.payee)
	p.shows("Nothing matches.")
	p.follow("Show what was declined for " + d.payee + " as the payee")
	p.shows("A shade", "Payee: "+d.payee)

	p.visit("#/transfers")
	p.press("Place a hold")
	p.fill("from", d.payer)
	p.fill("to", d.payee)
	p.fill("amount", "2.50")
	p.fill("until", "2020-01-01T12:00")
	p.press("Hold 2.50")
	p.shows("The expiry must be in the future.")
	p.fill("until", "2099-01-01T12:00")
	p.press("Hold 2.50")
	p.follow("View details")
	p.shows("Held: 2.50 EUR until 1 January 2099, 12:00.")
}

// testGoingBack opens a payment far down a list, and returns.
func testGoingBack(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	for i := range 110 {
		b.put(p.t, fmt.Sprint("transfers/line-", i), fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"1"}]}`, d.payer, d.payee))
	}
	b.awaitIndex(p.t, "limit=200&account="+d.payee, 111)
	const line = "[...document.querySelectorAll('main a')].find((a) => a.textContent === 'line-20' && a.checkVisibility())"
	for i, address := range []string{"#/transfers?account=" + d.payee, "#/accounts/" + d.payee} {
		p.visit(address)
		p.shows("line-109")
		for p.until("probe.loaded()"); !evaluate[bool](p, "!!"+line); p.until("probe.loaded()") {
			p.until("probe.press('Show more')")
		}
		top := p.until(line + ".scrollIntoView({block: 'center'}), Math.round(" + line + ".getBoundingClientRect().top)")
		p.follow("line-20")
		p.shows("paid 0.01 EUR")
		evaluate[bool](p, "history.back(), true")
		p.until("Math.abs("+line+"?.getBoundingClientRect().top - %s) <= 2", top)

		// The long list says that there is a new payment, and keeps its length when it is updated.
		p.lacks("This list has changed.")
		b.pay(p.t, fmt.Sprint("newest-", i), "", d.payer+" "+d.payee+" 1")
		p.shows("This list has changed.")
		p.inspect(fmt.Sprint("a changed list ", i), []screen{{390, 844, ""}})
		p.press("Update")
		p.shows(fmt.Sprint("newest-", i), "line-30")
		p.lacks("This list has changed.")
	}
}
