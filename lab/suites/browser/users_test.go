//go:build browser

package browser

import (
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testKeyboard finds a payment and refunds it without a mouse.
func testKeyboard(p *page, b *proxiedBank) {
	b.open(p.t, "ian:eur", "cafe:eur")
	b.pay(p.t, "ian-top-up", "Top-up", "@world ian:eur 2000")
	b.pay(p.t, "tea-1", "Oolong for one", "ian:eur cafe:eur 500")
	b.pay(p.t, "tea-2", "Oolong for two", "ian:eur cafe:eur 900")
	b.awaitIndex(p.t, "q=oolong", 2)
	p.visit("#/")
	p.shows("Latest payments")
	p.slash()
	p.keys(kb.Escape)
	p.lacks("choose")
	p.slash()
	p.keys("oolong")
	p.shows("Results for “oolong”")
	p.keys(kb.ArrowDown + kb.Enter)
	p.shows("ian paid 5.00 EUR")
	p.tabTo("Refund")
	p.keys(kb.Enter)
	p.shows("Amount (up to 5.00)")
	p.keys(kb.Escape)
	p.until("probe.name(document.activeElement) === 'Refund'")
	p.keys(kb.Enter + "1.5\tCold / weak" + kb.Enter + kb.Enter)
	p.shows("Refunded 1.50 EUR.", "Refund: Cold / weak")
	p.keys(kb.Enter + kb.Enter) // a key that is held down does not start another refund
	p.slash()
	p.keys("ian:eur" + kb.Enter)
	p.shows("Balance 7.50 −")
	equal(p.t, "the refunded amount", b.get(p.t, "transfers/tea-1").Refunded, "[150]")
}

// testPhone shows every page and dialog at 390 pixels, with the longest texts and a large amount.
// Each wait fails if the page can be scrolled sideways.
func testPhone(p *page, b *proxiedBank) {
	long, word := strings.Repeat("w", 60)+":eur", strings.Repeat("W", 140)
	b.open(p.t, long, "jo:eur")
	b.pay(p.t, "jo-top-up", word, "@world jo:eur 99999999999")
	b.pay(p.t, strings.Repeat("x", 64), word, "jo:eur "+long+" 55555555555", long+" @fees 100")
	b.put(p.t, "holds/jo-1", `{"from":"jo:eur","to":"`+long+`","amount":"900","expires_at":"2100-01-01T00:00:00Z","reference":"`+word+`"}`)
	p.do("use a phone", chromedp.EmulateViewport(390, 844))
	defer p.do("use a desktop", chromedp.EmulateViewport(1400, 900))
	for _, c := range []struct {
		hash, shows string
		buttons     []string
	}{
		{"#/?servers", "Server 9", []string{"Search"}},
		{"#/transfers", word, []string{"Move money"}},
		{"#/transfers/" + strings.Repeat("x", 64), word, []string{"Refund", "Reverse", "Erase the text"}},
		{"#/holds/jo-1", word, []string{"Capture", "Extend", "Release"}},
		{"#/accounts", long, []string{"Open an account"}},
		{"#/accounts/" + long, word, []string{"Change"}},
		{"#/accounts/jo:eur", word, nil},
		{"#/accounts/@fees", "EUR", nil},
		{"#/books", "Closing balance", []string{"Close a period"}},
		{"#/books/balance-sheet", "Total assets", nil},
		{"#/books/group?name=*:eur&currency=EUR", long, nil},
		{"#/books/journal", "Debit Credit", nil},
		{"#/books/accounts", "@fees", []string{"Open an account"}},
		{"#/audits", "The books balance", nil},
	} {
		p.visit(c.hash)
		p.shows(c.shows)
		for _, name := range c.buttons {
			p.press(name)
			p.until("[...document.querySelectorAll('dialog')].some((d) => d.scrollWidth <= d.clientWidth && d.offsetWidth <= 390)")
			p.keys(kb.Escape)
			p.until("!document.querySelector('dialog')")
		}
	}
	p.visit("#/accounts")
	p.shows(long)
	p.lacks("Metadata")
	p.press("More filters")
	p.until("document.activeElement === document.querySelectorAll('form [name]')[1]")
	p.visit("#/accounts?metadata=vip") // a filter that is in use is never hidden
	p.shows("Metadata")
}

// testShop signs in as a shop that shares a customer and an order with a rival.
func testShop(p *page, b *proxiedBank) {
	b.open(p.t, "kim:eur", "florist:eur", "rival:eur")
	b.pay(p.t, "kim-top-up", "Private top-up", "@world kim:eur 50000")
	roses := b.pay(p.t, "order-20", "Order 20: roses", "kim:eur florist:eur 3000", "florist:eur @fees 60", "kim:eur rival:eur 777")
	secret := b.pay(p.t, "order-21", "Order 21: secret roses", "kim:eur rival:eur 4444")
	b.put(p.t, "transfers/order-21/refunds/order-21:r", `{"amount":"444","reference":"A secret refund"}`)
	b.pay(p.t, "rival-payout", "A secret payout", "rival:eur @world 1111")
	b.awaitIndex(p.t, "q=secret", 3)
	private := []string{"rival", "secret", "Private", "7.77", "44.44", "Server", "server", "cluster", "Audits", "Books"}

	p.press("Sign out admin")
	florist := &bank{url: b.url, token: b.newToken(p.t, "florist-web", "--rights", "transfer", "--owner", "florist")}
	status, _, err := florist.try("GET", "/console/order?payments="+secret.Key, "")
	must(p.t, err)
	equal(p.t, "the status of a rival's sums", status, "404")
	p.signIn(florist.token)
	p.shows("Balance 29.40EUR", "Net today, before payouts 29.40EUR", "Order 20: roses from kim 30.00 −0.60 29.40 EUR", "No refunds yet.")
	p.lacks(private...)
	p.offers("Search", "Sign out florist-web", "Pay out", "CSV", "Excel")

	p.follow("Order 20: roses")
	p.shows("kim paid 30.00 EUR to florist.", "kim −30.00 florist +29.40 @fees +0.60")
	p.lacks(private...)
	p.offers("Search", "Sign out florist-web", "Refund")
	p.press("Refund")
	p.fill("amount", "5")
	p.fill("reference", "Wilted")
	p.shows("kim gets 5.00 EUR from florist. What florist passed on, such as a fee, stays paid.") // returning the fee would debit the bank
	p.press("Refund 5.00 EUR")
	p.shows("and was refunded 5.00.")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/"+roses.Key).Refunded, "[500 0 0]")

	p.follow("Money")
	p.press("Pay out")
	p.fill("amount", "20")
	p.press("Send 20")
	p.shows("Balance 4.40EUR", "Paid out 20.00EUR")
	b.hasBalances(p.t, "florist:eur 440")
	b.awaitIndex(p.t, "account=florist:eur", 3)
	csv := p.download("CSV")
	for _, word := range private {
		if strings.Contains(csv, word) || !strings.Contains(csv, "Wilted") {
			p.t.Errorf("the shop's download has %q, or lacks its refund:\n%s", word, csv)
		}
	}
	p.follow("Payouts")
	p.shows("Payout 20.00 EUR")
	p.lacks(private...)
	p.follow("Refunds")
	p.shows("Wilted to kim −5.00 EUR")
	p.lacks(private...)

	p.press("Search")
	p.fill("search", "roses")
	p.shows("Results for “roses”", "Order 20")
	p.lacks(private...)
	for _, text := range []string{"secret", "rival", "order-21", "kim:eur", "@fees", secret.Key} {
		p.fill("search", text)
		p.shows("Results for “"+text[:min(len(text), 24)], "No payments, holds or accounts match.")
	}
	for hash, want := range map[string]string{
		"#/transfers/" + secret.Key: "There is no payment or hold", "#/accounts/rival:eur": "You have no account rival:eur.", "#/audits": "Page not found",
		"#/books": "Page not found",
	} {
		p.visit(hash)
		p.shows(want)
	}
	p.visit("#/accounts/florist:eur")
	p.shows("Wilted", "Opened")
	p.lacks(private...)
	p.offers("Search", "Sign out florist-web", "Place a hold", "Move money", "CSV", "Excel", "Show")

	// A token that may only read has no button that moves money. This is also the shop on a phone.
	p.press("Sign out florist-web")
	p.do("use a phone", chromedp.EmulateViewport(390, 844))
	p.signIn(b.newToken(p.t, "accountant", "--rights", "read", "--owner", "florist"))
	p.shows("Order 20: roses", "Wilted")
	p.offers("Search", "Sign out accountant", "CSV", "Excel")
	p.follow("Order 20: roses")
	p.shows("kim paid")
	p.offers("Search", "Sign out accountant")
}
