//go:build browser

package browser

// testGroups keeps loans in Norwegian kroner, which no other step uses.
func testGroups(p *page, b *proxiedBank) {
	for _, name := range []string{"debtor:loan-1", "debtor:loan-2"} {
		b.put(p.t, "accounts/"+name, `{"currency":"NOK","credit_line":"100000"}`)
	}
	b.put(p.t, "transfers/loans", `{"parts":[{"from":"debtor:loan-1","to":"@world","amount":"10000"},{"from":"@world","to":"debtor:loan-2","amount":"500"}]}`)

	p.visit("#/books/accounts")
	p.press("Add a group")
	p.fill("pattern", "*:loan-*")
	p.press("Save")
	p.shows("*:loan-* has the type asset.")

	// The loan is an asset, and the overpaid one a liability. Each line leads to its accounts.
	p.visit("#/books/balance-sheet")
	p.shows("*:loan-* customers 95.00")
	p.visit("#/books/balance-sheet?gross=true")
	p.shows("*:loan-* customers 100.00", "*:loan-* overpaid accounts 5.00")
	p.follow("*:loan-*")
	p.shows("debtor:loan-1")
	p.lacks("debtor:loan-2")

	p.visit("#/books/accounts")
	p.press("Asset: change or remove the group *:loan-*")
	p.fill("type", "none")
	p.press("Save")
	p.shows("Removed the group *:loan-*.")
}
