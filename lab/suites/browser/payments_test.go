//go:build browser

package browser

import (
	"fmt"
	"strings"

	"github.com/chromedp/chromedp"
)

// hostile is a reference that must stay text in a page and in a spreadsheet.
const hostile = `=1+1 <img id=injected src=x onerror="alert(1)"> </td>`

// send fills in the dialog "Move money" and sends it. An empty from keeps the payer.
func (p *page) send(from, to, amount string) {
	p.t.Helper()
	if from != "" {
		p.fill("from", from)
	}
	p.fill("to", to)
	p.fill("amount", amount)
	p.press("Send " + amount)
}

func testEmptyBank(p *page, b *proxiedBank) {
	p.shows("Your bank is ready.", "All is well: 9 of 9 servers")
	for _, name := range []string{"mia:eur", "bakery:eur"} {
		p.press("Open an account")
		p.fill("name", name)
		p.fill("currency", "eur")
		p.press("Open")
		p.shows("Opened " + name)
	}
	p.press("Move money")
	p.send("mia:eur", "bakery:eur", "6.83")
	p.shows("account mia:eur has 0.00 EUR available, 6.83 requested. No money was moved.")
	p.press("Cancel")
	p.press("Pay in")
	p.send("", "mia:eur", "50")
	p.shows("Moved 50.00 EUR", "Latest payments", "@world → mia", "Owed to customers 50.00EUR")
	b.hasBalances(p.t, "mia:eur 5000", "bakery:eur 0")

	b.pay(p.t, "bread", "Bread", "mia:eur bakery:eur 683", "bakery:eur @fees 13")
	p.visit("#/")
	p.shows("Volume 6.83EUR", "Fees 0.13EUR", "Owed to customers 49.87EUR", "Bread mia → bakery, by admin 6.83 EUR")

	p.visit("#/accounts/mai:eur")
	p.shows("There is no account mai:eur.", "Did you mean one of these?", "mia:eur 43.17")
	p.press("Open mai:eur")
	p.press("Open")
	p.shows("Open, in EUR")
	equal(p.t, "the state of mai:eur", b.get(p.t, "accounts/mai:eur").State, "open")

	p.visit("#/transfers/bred")
	p.shows("There is no payment or hold bred.")
	p.until("probe.press('Search', 'main button')")
	p.pressed["search-instead"] = true
	p.shows("No payments, holds or accounts match.")
	p.press("Close")
	p.visit("#/nowhere")
	p.shows("Page not found")
}

func testPay(p *page, b *proxiedBank) {
	b.open(p.t, "ada:eur", "ada:jpy", "bo:eur")
	p.visit("#/transfers")
	p.press("Move money")
	p.send("@world", "ada:eur", "1,5")
	p.shows("1,5 is not a valid amount. Use digits, and a point before the decimals, as in 12.50.")
	p.send("@world", "ada:jpy", "0.5")
	p.shows("0.5 is not a whole number, and JPY has no decimal places.")
	p.send("@world", "ada:eur", "90,071,992,547,409.93") // 2^53 + 1, which a float cannot hold
	p.shows("Moved 90,071,992,547,409.93 EUR")
	b.hasBalances(p.t, "ada:eur 9007199254740993", "ada:jpy 0")

	p.visit("#/accounts/ada:eur")
	p.press("Move money")
	p.send("", "@world", "all")
	p.shows("Moved 90,071,992,547,409.93 EUR", "Available 0.00")
	b.pay(p.t, "ada-top-up", "Top-up", "@world ada:eur 4855")
	p.press("Move money")
	p.send("", "bo:eur", "60")
	p.shows("account ada:eur has 48.55 EUR available, 60.00 requested")
	p.send("", "bo:eur", "40") // a refusal has used up its id
	p.shows("Moved 40.00 EUR")
	b.hasBalances(p.t, "ada:eur 855", "bo:eur 4000")

	// Three parties on three clusters pay in one transfer. A part that was removed is not sent.
	p.visit("#/transfers")
	p.shows("insufficient funds: 48.55 EUR available")
	p.press("Move money")
	for i, payer := range []string{"32", "31", "1031", "2031"} {
		if i > 0 {
			p.press("Add part")
		}
		p.fill("from", payer)
		p.fill("to", "30")
		p.fill("amount", "2")
	}
	p.press("Remove part")
	p.press("Send 3 parts")
	p.follow("View details")
	p.shows("account 31, account 1031 and account 2031 paid 6 to account 30.")
	p.lacks("All 3 clusters prepared it")
	p.follow("Across the clusters")
	p.shows("All 3 clusters prepared it")
	p.follow("Log entries")
	p.shows("prepared, voted YES")
	b.hasBalances(p.t, "30 16", "31 8", "32 10", "1031 8", "2031 8")

	// A burst is listed whole.
	for i := range 30 {
		b.pay(p.t, fmt.Sprint("burst-", i), fmt.Sprint("Burst ", i), "bo:eur ada:eur 1")
	}
	b.awaitIndex(p.t, "q=burst", 30)
	p.visit("#/transfers?q=burst")
	p.press("Show more")
	p.until("probe.names('tbody a').filter((name) => name.startsWith('Burst')).length === 30")
}

func testRefund(p *page, b *proxiedBank) {
	b.open(p.t, "cem:eur", "cem:usd", "books:eur", "post:eur")
	b.pay(p.t, "cem-top-up", "Top-up", "@world cem:eur 10000")
	b.pay(p.t, "order-9", hostile, "cem:eur books:eur 5910", "books:eur @fees 118", "cem:eur post:eur 490")
	p.visit("#/transfers/order-9")
	p.shows(hostile, "cem paid 64.00 EUR to books and post.", "59.10 to books, fee 1.18, 4.90 to post")

	p.press("Refund")
	p.shows("Amount (up to 64.00)")
	p.fill("part", "1")
	p.fill("amount", "59.11")
	p.shows("Only 59.10 EUR can still be refunded.")
	p.fill("amount", "12.50")
	p.fill("reference", "A damaged book")
	p.shows("cem gets 12.50 EUR from books.")
	p.clickSubmit(1, 2)
	p.shows("Refunded 12.50 EUR.", "and was refunded 12.50.", "Refund: A damaged book")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/order-9").Refunded, "[1250 0 0]")

	// Another user refunds while the dialog is open.
	p.press("Refund")
	p.fill("part", "2")
	b.put(p.t, "transfers/order-9/refunds/order-9:postage", `{"amounts":["0","0","400"]}`)
	p.press("Refund 4.90 EUR")
	p.shows("The order has been refunded in the meantime, by admin via start. Nothing was sent.")
	p.press("Cancel")

	p.visit("#/transfers/order-9:postage") // a refund leads to its payment
	p.follow("Across the clusters")        // it stays open when the page changes
	p.press("Refund 1")
	p.until("probe.names('[aria-pressed=true]').join() === 'Refund 1'")
	p.press("Reverse")
	p.shows("books → cem 46.60 EUR", "post → cem 0.90 EUR")
	p.press("Reverse 47.50 EUR")
	p.shows("and was refunded 64.00.")
	p.offers("Search", "Sign out admin", "Payment", "Refund 1", "Refund 2", "Refund 3", "Erase the text")
	b.hasBalances(p.t, "cem:eur 10000", "books:eur 0", "post:eur 0")

	p.visit("#/accounts/cem:eur")
	p.shows(hostile)
	if csv := p.download("CSV"); !strings.Contains(csv, "-64.00") || !strings.Contains(csv, "id=injected") || strings.Contains(csv, `"=1+1`) {
		p.t.Errorf("the statement lacks the payment, or has a formula:\n%s", csv)
	}
	p.follow(hostile)
	p.press("Erase the text")
	p.press("Erase")
	p.shows("The text is erased.")
	p.lacks("injected", "A damaged book")
	equal(p.t, "the reference", b.get(p.t, "transfers/order-9").Reference, "")

	b.pay(p.t, "exchange-1", "Dollars", "cem:eur @fx 1000", "@fx cem:usd 1100")
	p.visit("#/transfers/exchange-1")
	p.shows("cem:eur exchanged 10.00 EUR.")
	p.offers("Search", "Sign out admin", "Reverse", "Erase the text")
	p.press("Reverse")
	p.press("Reverse 10.00 EUR")
	p.shows("and was refunded")
	b.hasBalances(p.t, "cem:eur 10000", "cem:usd 0")
}

// testRefundShares checks that the console leaves shares and totals to the API.
func testRefundShares(p *page, b *proxiedBank) {
	b.open(p.t, "una:eur", "revenue:eur", "vat:eur", "psp:eur", "costs:eur")
	b.pay(p.t, "una-top-up", "Top-up", "@world una:eur 2900", "@world psp:eur 10000", "@world costs:eur 175")
	b.pay(p.t, "invoice-3", "Invoice 3", "una:eur revenue:eur 2437", "una:eur vat:eur 463")
	p.visit("#/transfers/invoice-3")
	p.press("Refund")
	p.shows("Amount (up to 29.00)")
	p.fill("amount", "10")
	p.press("Refund 10.00 EUR")
	p.shows("Refunded 10.00 EUR: 8.40 from revenue, 1.60 from vat.")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/invoice-3").Refunded, "[840 160]")

	// The smaller of two sources comes first, so the API would refuse an amount.
	b.pay(p.t, "card-7", "Card payment 7", "costs:eur psp:eur 175", "psp:eur una:eur 10000")
	b.awaitIndex(p.t, "q=card-7", 1)
	p.visit("#/transfers?q=card-7")
	p.shows("Card payment 7", "100.00 EUR")
	p.visit("#/transfers/card-7")
	p.shows("paid 100.00 EUR")
	p.press("Refund")
	p.shows("Amount (up to 100.00)")
	p.fill("amount", "40")
	p.press("Refund 40.00 EUR")
	p.shows("and was refunded 40.00.")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/card-7").Refunded, "[70 4000]")
}

func testHolds(p *page, b *proxiedBank) {
	b.open(p.t, "eli:eur", "inn:eur")
	b.pay(p.t, "eli-top-up", "Top-up", "@world eli:eur 20000")
	key := b.put(p.t, "holds/booking-12", `{"from":"eli:eur","to":"inn:eur","amount":"12000","expires_at":"2100-01-01T00:00:00Z","reference":"Two nights"}`).Key
	p.visit("#/accounts/inn:eur")
	p.shows("Held for this account Two nights 120.00 EUR")
	p.visit("#/accounts/eli:eur")
	p.shows("Balance 200.00 − Held 120.00 + Credit line 0.00 = Available 80.00")
	p.follow("Two nights")
	p.shows("Held: 120.00 EUR until 1 January 2100, 01:00.")
	p.visit("#/transfers/" + key)
	p.shows("Held for inn")
	p.lacks("committed")

	p.press("Extend")
	p.fill("until", "2099-06-15T12:00")
	p.press("Set expiry")
	p.shows("already lasts until")
	p.fill("until", "2101-06-15T12:00")
	p.press("Set expiry")
	p.shows("Held: 120.00 EUR until 15 June 2101")
	equal(p.t, "the expiry", b.get(p.t, "holds/booking-12").ExpiresAt, "2101-06-15 10:00:00 +0000 UTC")

	p.press("Capture")
	p.fill("amount", "70")
	p.press("Capture 70.00 EUR")
	p.shows("Held: 50.00 EUR", "eli paid 70.00 EUR.")
	p.press("Release")
	p.press("Release 50.00 EUR")
	p.shows("The hold was released")
	b.hasBalances(p.t, "eli:eur 13000", "inn:eur 7000")
	equal(p.t, "what eli has available", b.get(p.t, "accounts/eli:eur").Available, "13000")

	p.press("Refund") // of the capture
	p.press("Refund 70.00 EUR")
	p.shows("eli paid 70.00 EUR and was refunded 70.00.")
	b.hasBalances(p.t, "eli:eur 20000")
}

func testSearch(p *page, b *proxiedBank) {
	b.open(p.t, "fay:eur", "maps:eur")
	b.pay(p.t, "fay-top-up", "Top-up", "@world fay:eur 10000")
	b.pay(p.t, "order-4711", "Order 4711: an atlas", "fay:eur maps:eur 3150")
	b.pay(p.t, "order-4712", "Order 4712: "+hostile, "fay:eur maps:eur 100")
	b.put(p.t, "holds/globe", `{"from":"fay:eur","to":"maps:eur","amount":"900","expires_at":"2100-01-01T00:00:00Z","reference":"A globe"}`)
	b.put(p.t, "accounts/c-17:eur", `{"currency":"EUR","metadata":{"email":"ida.berg@example.com","crm":"88417"}}`)
	b.awaitIndex(p.t, "account=fay:eur", 3)
	p.visit("#/audits")
	p.press("Search")
	for _, c := range [][]string{
		{"atlas", "Order 4711: an atlas 31.50 EUR fay → maps · order-4711 · by admin"},
		{"#order-4712", hostile},
		{"globe", "Holds A globe 9.00 EUR held"},
		{"Fay", "Order 4711: an atlas", "Holds A globe", "Accounts fay:eur 67.50 EUR"},
		{"Ida.Berg@example.com", "Accounts c-17:eur 0.00 EUR"},
		{"berg.ida@example.com", "No payments, holds or accounts match."},
		{"2,021", "Account 2021 10"},
		{"<b>nothing", "No payments, holds or accounts match."},
	} {
		p.fill("search", c[0])
		p.shows("Results for “" + strings.TrimPrefix(c[0], "#") + "”")
		p.shows(c[1:]...)
	}
	p.press("Close")

	p.visit("#/accounts")
	p.fill("metadata", "crm=88417")
	p.shows("c-17:eur")
	p.lacks("fay:eur")

	p.visit("#/transfers")
	p.press("More filters")
	p.fill("account", "maps:eur")
	p.lacks("Top-up")
	p.shows("Order 4711", "Order 4712")
	p.fill("metadata", "source=order-4711")
	p.lacks("Order 4712")
	p.do("reload", chromedp.Reload()) // the address keeps the filters
	p.shows("Order 4711")
	if csv := p.download("CSV"); !strings.Contains(csv, "an atlas") || strings.Contains(csv, "4712") {
		p.t.Errorf("the download ignores the filters:\n%s", csv)
	}
	if book := p.download("Excel"); !strings.HasPrefix(book, "PK") {
		p.t.Errorf("the download is not a workbook: %.100q", book)
	}
	p.press("More filters")
	p.fill("metadata", "")
	p.fill("kind", "holds")
	p.shows("A globe fay maps admin held")
	if csv := p.download("CSV"); !strings.Contains(csv, "A globe") || !strings.Contains(csv, "+01:00,") && !strings.Contains(csv, "+02:00,") {
		p.t.Errorf("the download lacks the hold, or is not in the browser's time zone:\n%s", csv)
	}
	p.fill("to", "2001-01-01")
	p.shows("Nothing matches.")
	p.fill("account", "nobody:eur")
	p.shows("no account nobody:eur")
}
