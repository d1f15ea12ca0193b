//go:build browser

package browser

func testAdjustedHolds(p *page, b *proxiedBank) {
	const hold = `{"from":"uma:eur","to":"pump:eur","amount":"9000","up_to":true,"expires_at":"2100-01-01T00:00:00Z","reference":"Diesel"}`
	b.open(p.t, "pump:eur")
	b.put(p.t, "accounts/uma:eur", `{"currency":"EUR","credit_line":"5000"}`)
	b.put(p.t, "holds/fuel-1", hold)
	_, _, err := b.try("PUT", "/v1/holds/fuel-2", hold)
	must(p.t, err)
	p.visit("#/accounts/uma:eur")
	p.shows("Declined holds", "Insufficient funds", "90.00")
	p.visit("#/holds/fuel-2")
	p.shows("Declined: insufficient funds", "Diesel", "90.00")

	p.visit("#/holds/fuel-1")
	p.shows("Held: 50.00 EUR", "Up to 90.00 was requested")
	p.press("Decrease")
	p.fill("amount", "20")
	p.press("Decrease by 20.00 EUR")
	p.shows("Held: 30.00 EUR", "Hold decreased")
	p.press("Increase")
	p.fill("amount", "25")
	p.press("Increase by 25.00 EUR")
	p.shows("has 20.00 EUR available")
	p.fill("amount", "5")
	p.press("Increase by 5.00 EUR")
	p.shows("Held: 35.00 EUR", "Hold increased")
	send[record](p.t, b.bank, "DELETE /v1/holds/fuel-1?from=uma:eur", "")
	p.visit("#/accounts/uma:eur?kind=pending")
	p.shows("held for", "hold decreased for", "hold increased for", "hold ended for")

	send[record](p.t, b.bank, "DELETE /v1/holds/fuel-3?from=uma:eur", "")
	p.visit("#/holds/fuel-3")
	p.shows("Cancelled before it was placed")
}
