//go:build browser

package browser

import (
	"strings"

	"raftbank/client"
)

// testRoles has a top-up, a fee and a payout that involve neither @world nor @fees.
func testRoles(p *page, b *proxiedBank) {
	for name, kind := range map[string]string{"@giro": "asset", "@vault": "asset", "@cut": "revenue", "@levy": "liability"} {
		send[record](p.t, b.bank, "POST /v1/books/accounts", companyOpening(name, kind))
	}
	b.open(p.t, "potter:chf", "uli:chf")
	b.pay(p.t, client.NewID().String(), "", "@giro potter:chf 5000", "@vault uli:chf 5000")
	b.pay(p.t, "vase", "A vase", "uli:chf potter:chf 3000", "potter:chf @cut 60")
	b.pay(p.t, "levy", "A levy", "potter:chf @levy 100")
	b.pay(p.t, client.NewID().String(), "", "potter:chf @giro 2000")
	b.awaitIndex(p.t, "account=potter:chf", 4)
	showsStatement := func() {
		p.visit("#/accounts/potter:chf?kind=world")
		p.shows("Top-up from @giro", "Payout to @giro")
		p.lacks("A vase", "A levy")
	}
	showsStatement()

	potter := &bank{url: b.url, token: b.newToken(p.t, "potter-web", "--rights", "transfer", "--owner", "potter")}
	for _, path := range []string{"/v1/transfers", "/v1/accounts/potter:chf/entries"} {
		_, content, err := potter.try("GET", path, "")
		must(p.t, err)
		equal(p.t, "whether "+path+" reveals another account of the chart", strings.Contains(string(content), "@vault"), "false")
	}
	p.press("Sign out admin")
	p.signIn(potter.token)
	p.shows("Net today, before payouts 78.40CHF", "Paid out 20.00CHF", "A vase from uli 30.00 −0.60 29.40 CHF")
	p.follow("A vase")
	p.shows("uli paid 30.00 CHF to potter.", "fee 0.60")
	p.follow("Payouts")
	p.shows("Payout 20.00 CHF")
	p.lacks("A levy")
	showsStatement()
	p.press("Sign out potter-web")
	p.signIn(b.token)
}
