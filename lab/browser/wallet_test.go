//go:build browser

package browser

import (
	"fmt"

	"github.com/chromedp/chromedp"
)

func testOtherAccounts(p *page, b *proxiedBank) {
	b.open(p.t, "uma:eur", "uma:savings:usd", "umar:eur")
	b.pay(p.t, "uma-saves", "", "@world uma:savings:usd 1250")
	p.visit("#/accounts/uma:eur")
	p.shows("Other accounts of uma uma:savings:usd 12.50 USD")
	p.lacks("umar")
	p.follow("uma:savings:usd")
	p.shows("Other accounts of uma uma:eur 0.00 EUR")

	p.visit("#/accounts/umar:eur")
	p.shows("No money is held.", "Opened")
	p.lacks("Other accounts")
}

func testHoldsFirstOnAPhone(p *page, b *proxiedBank) {
	b.open(p.t, "vito:eur")
	b.pay(p.t, "vito-top-up", "Pocket money", "@world vito:eur 5000")
	b.put(p.t, "holds/vito-fuel", `{"from":"vito:eur","to":"@world","amount":"900","reference":"Fuel","expires_at":"2099-01-01T00:00:00Z"}`)
	p.visit("#/accounts/vito:eur")
	p.shows("Pocket money", "Fuel", "State and limits")
	holds, statement, settings := cardBox("Open holds"), cardBox("Statement"), cardBox("State and limits")
	p.until(holds + ".top === " + statement + ".top")
	p.until(holds + ".left > " + statement + ".right")
	p.until(holds + ".left === " + settings + ".left")

	p.do("use a phone", chromedp.EmulateViewport(390, 800))
	defer p.do("use a desktop", chromedp.EmulateViewport(1400, 900))
	p.until(holds + ".bottom < " + statement + ".top")
	p.until(statement + ".bottom < " + settings + ".top")
}

// cardBox returns a JavaScript expression for the rectangle of the card with a title.
func cardBox(title string) string {
	return fmt.Sprintf("[...document.querySelectorAll('h2')].find((h) => h.textContent === %q).closest('.card').getBoundingClientRect()", title)
}
