//go:build browser

package browser

// testCompanyParts checks that the console asks about company parts, and about an early date.
func testCompanyParts(p *page, b *proxiedBank) {
	b.open(p.t, "ida:sek")
	b.pay(p.t, "ida-top-up", "Top-up", "@world ida:sek 20000")
	b.put(p.t, "transfers/sale-5", `{"parts":[{"from":"ida:sek","to":"@fees","amount":"11900"},{"from":"@fees","to":"@world","amount":"1900","currency":"SEK"}]}`)
	p.visit("#/transfers/sale-5")
	p.press("Refund")
	p.fill("amount", "11.90")
	p.press("Refund 11.90 SEK")
	p.shows("19.00 SEK from @fees to @world", "Choose whether the parts between company accounts")
	p.fill("company_parts", "yes")
	p.press("Refund 11.90 SEK")
	p.shows("Refunded 11.90 SEK", "and was refunded 11.90")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/sale-5").Refunded, "[1190 190]")

	p.press("Reverse")
	p.fill("company_parts", "no")
	p.press("Reverse 107.10 SEK")
	p.shows("The 17.10 SEK from @fees to @world", "reverse the payment again", "Refund 2")

	p.press("Reverse")
	p.follow("Effective date, overdraw and force")
	p.fill("effective_date", "2020-05-04")
	p.press("Reverse the rest")
	p.shows("The refund would count before its payment.", "Book it on 4 May 2020")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/sale-5").Refunded, "[11900 190]")
	p.fill("confirmed", "on")
	p.press("Reverse the rest")
	p.shows("Refund 3")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/sale-5").Refunded, "[11900 1900]")

	b.put(p.t, "transfers/sale-6", `{"parts":[{"from":"ida:sek","to":"@fees","amount":"5950"},{"from":"@fees","to":"@world","amount":"950","currency":"SEK"}]}`)
	p.visit("#/transfers/sale-6")
	p.shows("59.50")
	p.press("Refund")
	p.fill("amount", "11.90")
	p.fill("company_parts", "no")
	p.press("Refund 11.90 SEK")
	p.shows("refund 1.90 SEK of “Only @fees → @world”")
}

// testOpenedCapture checks that the dialogs begin with the capture whose page is open.
func testOpenedCapture(p *page, b *proxiedBank) {
	b.open(p.t, "jon:sek", "inn:sek")
	b.pay(p.t, "jon-top-up", "Top-up", "@world jon:sek 900")
	b.put(p.t, "holds/stay", `{"from":"jon:sek","to":"inn:sek","amount":"900","expires_at":"2100-01-01T00:00:00Z"}`)
	b.put(p.t, "holds/stay/captures/night-1", `{"amount":"400"}`)
	b.put(p.t, "holds/stay/captures/night-2", `{"amount":"500"}`)
	b.awaitIndex(p.t, "hold=stay", 2)
	p.visit("#/transfers/night-2")
	p.shows("Capture 1", "Capture 2")
	p.press("Refund")
	p.shows("Amount (up to 5.00)")
	p.press("Cancel")
	p.press("Reverse")
	p.press("Reverse 5.00 SEK")
	p.shows("and was refunded 5.00")
	equal(p.t, "the refunded amount", b.get(p.t, "transfers/night-2").Refunded, "[500]")
	p.press("Reverse")
	p.shows("The capture that you opened cannot be refunded any further")
	p.press("Cancel")
}
