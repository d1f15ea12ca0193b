//go:build browser

package browser

func testMaxBalance(p *page, _ *proxiedBank) {
	p.visit("#/accounts")
	p.press("Open an account")
	p.fill("name", "wim:nzd")
	p.fill("currency", "NZD")
	p.fill("max_balance", "150")
	p.press("Open")
	p.shows("Opened wim:nzd")
	p.visit("#/accounts/wim:nzd")
	p.shows("Maximum balance 150.00 NZD")
	p.press("Change")
	p.fill("max_balance", "")
	p.press("Save")
	p.shows("Maximum balance none", "Maximum balance removed")
}

func testSupport(p *page, b *proxiedBank) {
	b.open(p.t, "wyn:nzd")
	p.press("Sign out admin")
	p.signIn(b.newToken(p.t, "staff", "--rights", "support"))
	p.visit("#/accounts/wyn:nzd")
	p.press("Freeze")
	p.press("Freeze the account")
	p.shows("Frozen, in NZD")
	p.press("Sign out staff")
	p.signIn(b.token)
}
