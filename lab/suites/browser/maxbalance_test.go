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

func testForce(p *page, b *proxiedBank) {
	b.open(p.t, "wes:nzd")
	b.put(p.t, "accounts/wil:nzd", `{"currency":"NZD","max_balance":"100"}`)
	p.visit("#/transfers")
	p.press("Move money")
	p.follow("Effective date, overdraw and force")
	p.fill("force", "on")
	p.send("wes:nzd", "wil:nzd", "7") // above both the payer's funds and the payee's maximum
	p.shows("Moved 7.00 NZD")
	p.follow("View details")
	p.shows("forced 7.00")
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
