//go:build browser

package browser

import (
	"github.com/chromedp/chromedp"
)

func testOtherAccounts(p *page, b *proxiedBank) {
	b.open(p.t, "wilma:eur", "wilma:savings:usd", "wilmar:eur")
	b.pay(p.t, "wilma-saves", "", "@world wilma:savings:usd 1250")
	p.visit("#/accounts/wilma:eur")
	p.shows("Other accounts of wilma wilma:savings:usd 12.50 USD")
	p.lacks("wilmar")
	p.follow("wilma:savings:usd")
	p.shows("Other accounts of wilma wilma:eur 0.00 EUR")

	p.visit("#/accounts/wilmar:eur")
	p.shows("No money is held.", "Opened")
	p.lacks("Other accounts")
}

func testHoldsFirstOnAPhone(p *page, b *proxiedBank) {
	b.open(p.t, "vito:eur")
	b.pay(p.t, "vito-top-up", "Pocket money", "@world vito:eur 5000")
	b.put(p.t, "holds/vito-fuel", `{"from":"vito:eur","to":"@world","amount":"900","reference":"Fuel","expires_at":"2099-01-01T00:00:00Z"}`)
	p.visit("#/accounts/vito:eur")
	p.shows("Pocket money", "Fuel", "State and limits")
	holds, statement, settings := "Open holds", "Statement", "State and limits"
	p.until(cardBox+".top === "+cardBox+".top", holds, statement)
	p.until(cardBox+".left > "+cardBox+".right", holds, statement)
	p.until(cardBox+".left === "+cardBox+".left", holds, settings)

	p.do("use a phone", chromedp.EmulateViewport(390, 800))
	defer p.do("use a desktop", chromedp.EmulateViewport(1400, 900))
	p.until(cardBox+".bottom < "+cardBox+".top", holds, statement)
	p.until(cardBox+".bottom < "+cardBox+".top", statement, settings)
}

// cardBox is a JavaScript expression for the rectangle of the card with a title.
const cardBox = "[...document.querySelectorAll('h2')].find((h) => h.textContent === %s).closest('.card').getBoundingClientRect()"
