//go:build browser

package browser

import (
	"net/url"
	"strings"
)

// inspectBusiness inspects the pages that differ between businesses. It inspects all other pages for
// the credits business, whose amounts are the longest. TestConsole inspects the dialogs.
func inspectBusiness(p *page, b *bank, kind business) {
	p.press("Sign out finance")
	p.signIn(b.token)
	own := []string{"", "accounts/" + kind.customer, "transfers", "transfers/" + kind.payment}
	if kind.name != "credits" {
		p.inspectPages(otherScreens, own...)
		return
	}
	b.put(p.t, "holds/job", `{"from":"`+kind.customer+`","to":"@revenue:usage","amount":"1234123456789","expires_at":"2100-01-01T00:00:00Z"}`)
	p.inspectPages(screens, own...)
	p.inspectPages(screens, "accounts", "accounts/@revenue:usage", "holds/job", "audits",
		"books", "books/income-statement", "books/balance-sheet", "books/journal", "books/accounts", "books/periods",
		"books/group?currency=CRD&name="+url.QueryEscape("*:crd"))
	p.slash()
	p.keys("acme")
	p.shows("Results for “acme”")
	p.inspect("the search", screens)
	p.press("Close")

	owner, _, _ := strings.Cut(kind.customer, ":")
	p.press("Sign out admin")
	p.shows("This bank requires a token")
	p.inspect("the sign-in", screens)
	p.signIn(b.newToken(p.t, "customer", "--rights", "transfer", "--owner", owner))
	p.inspectPages(screens, "?owner", "payouts", "refunds")
}
