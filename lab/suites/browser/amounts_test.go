//go:build browser

package browser

import "github.com/chromedp/chromedp"

// testCompanyCosts checks that what the company books beside a payment is not put down to the payer.
func testCompanyCosts(p *page, b *proxiedBank) {
	const cost = `{"from":"@fees","to":"@world","amount":"2","currency":"NOK"}`
	b.open(p.t, "ana:nok")
	b.pay(p.t, "ana-top-up", "Top-up", "@world ana:nok 20000")
	b.put(p.t, "transfers/fuel-1", `{"parts":[{"from":"ana:nok","to":"@world","amount":"6000"},`+cost+`]}`)
	b.put(p.t, "holds/pump", `{"from":"ana:nok","to":"@world","amount":"6000","expires_at":"2100-01-01T00:00:00Z"}`)
	b.put(p.t, "holds/pump/captures/fuel-2", `{"amount":"6000","parts":[`+cost+`]}`)
	for id, sentence := range map[string]string{"fuel-1": "ana paid 60.00 NOK to @world.", "fuel-2": "ana paid 60.00 NOK."} {
		p.visit("#/transfers/" + id)
		p.shows(sentence, "ana −60.00 @world +60.02 @fees −0.02")
		p.lacks("60.02 NOK")
	}
	b.awaitIndex(p.t, "q=fuel", 2)
	p.visit("#/transfers?q=fuel")
	p.shows("fuel-1 ana @world admin committed 60.00 NOK", "fuel-2 ana @world admin committed 60.00 NOK")
}

// testShortfall checks that an account's equation holds when more is held than the account has.
func testShortfall(p *page, b *proxiedBank) {
	b.open(p.t, "odd:nok")
	b.pay(p.t, "odd-top-up", "Top-up", "@world odd:nok 10000")
	b.put(p.t, "holds/odd-1", `{"from":"odd:nok","to":"@world","amount":"9000","expires_at":"2100-01-01T00:00:00Z"}`)
	b.put(p.t, "transfers/odd-2", `{"parts":[{"from":"odd:nok","to":"@world","amount":"5000"}],"overdraw":true}`)
	for _, width := range []int64{390, 1400} {
		p.do("resize the window", chromedp.EmulateViewport(width, 900))
		p.visit("#/accounts/odd:nok")
		p.shows("Balance 50.00 − Held 90.00 + Credit line 0.00", "Available 0.00 − Shortfall 40.00")
	}
}

func testLabel(p *page, b *proxiedBank) {
	equal(p.t, "the header's label", evaluate[string](p, `probe.names("header #label").join()`), label)
	type labelled struct{ Label string }
	status := send[struct {
		labelled
		Shards []struct{ Servers []labelled }
	}](p.t, b.bank, "GET /v1/status", "")
	equal(p.t, "the bank's label", status.Label, label)
	equal(p.t, "a server's label", status.Shards[0].Servers[0].Label, label)
}

// testNinePlaces checks that amounts lose only their trailing zeros, and that long ones fit.
func testNinePlaces(p *page, b *proxiedBank) {
	b.open(p.t, "nina:sol", "nino:sol")
	b.pay(p.t, "nine-1", "Nine", "@world nina:sol 999999123456789")
	b.pay(p.t, "nine-2", "Nine", "nina:sol nino:sol 123456123456789", "nina:sol @fees 1234123456789")
	b.put(p.t, "holds/nine-3", `{"from":"nina:sol","to":"nino:sol","amount":"123456123456789","expires_at":"2100-01-01T00:00:00Z"}`)
	b.pay(p.t, "nine-4", "Nine", "nina:sol nino:sol 12500000000")
	b.pay(p.t, "nine-5", "Nine", "nina:sol nino:sol 4200000")
	b.awaitIndex(p.t, "q=nine", 4)
	p.visit("#/transfers?q=nine")
	p.shows(" 0.0042 SOL", " 12.50 SOL", " 999,999.123456789 SOL")
	headline := `import("./console/dom.js").then(({headline}) => { window.headlines = %s.map((n) => [...headline(n, "SOL").children].map((e) => e.textContent).join(" ")) }) && window.headlines?.join("; ")`
	equal(p.t, "the headline figures", p.until(headline, []string{"0", "12500000000", "4213456", "7", "-1999995000000"}),
		"0.00 SOL; 12.50 SOL; 0.00421 SOL exactly 0.004213456; 0.000000007 SOL; −2,000.00 SOL exactly −1,999.995")

	p.inspectPages([]screen{{1360, 900, ""}, {800, 900, ""}, {390, 844, ""}},
		"", "accounts?prefix=nin", "accounts/nina:sol", "accounts/@fees", "transfers?q=nine", "transfers/nine-2", "books", "holds/nine-3")
	p.press("Capture")
	p.inspect("a capture", []screen{{390, 844, ""}})
	p.press("Cancel")
}
