//go:build browser

package browser

// testConditions checks that a payment's page shows its conditions, and the account that failed one.
func testConditions(p *page, b *proxiedBank) {
	const parts = `"parts":[{"from":"@world","to":"loan-7:nok","amount":"2500"}]`
	b.open(p.t, "loan-7:nok", "loan-7:sek")
	b.put(p.t, "transfers/repaid", `{`+parts+`,"conditions":[{"account":"loan-7:nok","min":"-500","max":"0"},{"account":"loan-7:sek","max":"100"}]}`)
	p.visit("#/transfers/repaid")
	p.shows("Only if the balance of loan-7:nok is from −5.00 NOK to 0.00 NOK", "Only if the balance of loan-7:sek is at most 1.00 SEK")

	send[any](p.t, b.bank, "POST /v1/batches", `{"id":"outdated",`+parts+`,"conditions":[{"account":"loan-7:nok","min":"0","max":"0"}]}`)
	p.visit("#/transfers/outdated")
	p.shows("the balance of loan-7:nok did not meet a condition", "Only if the balance of loan-7:nok is 0.00 NOK")
}
