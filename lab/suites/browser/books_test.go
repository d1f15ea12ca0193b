//go:build browser

package browser

import (
	"fmt"
	"strings"
	"time"

	"github.com/chromedp/cdproto/emulation"

	"raftbank/client"
)

// testBooks keeps the books of January of last year in Danish kroner, which no other step uses.
func testBooks(p *page, b *proxiedBank) {
	year := fmt.Sprint(time.Now().Year() - 1)
	setUpChart(p, b)
	payInJanuary(p, b, year)
	readReports(p, year)
	closeJanuary(p, b, year)
	refundAsAgent(p, b)
}

func setUpChart(p *page, b *proxiedBank) {
	p.visit("#/books/accounts")
	for _, name := range []string{"@vat", "@revenue:usage"} {
		p.press("Open an account")
		p.fill("name", name)
		p.fill("type", "liability")
		p.press("Open")
		p.shows("a new liability needs the setting refundable.")
		p.fill("refundable", "yes")
		p.press("Open")
		p.shows("Opened "+name, name+" Liability")
	}
	p.press("Liability: set type of @revenue:usage")
	p.fill("type", "asset")
	p.press("Save")
	p.press("Asset: set type of @revenue:usage")
	p.fill("type", "liability")
	p.press("Save")
	p.shows("a new liability needs the setting refundable.")
	p.fill("refundable", "yes")
	p.press("Save")
	p.press("Liability: set type of @revenue:usage")
	p.fill("type", "revenue")
	p.press("Save")
	p.shows("@revenue:usage Revenue")
	p.press("Yes: set whether @vat is refundable")
	p.fill("refundable", "no")
	p.press("Save")
	p.shows("@vat is not refundable.", "@vat Liability No")
	p.press("No: set whether @vat is refundable")
	p.fill("refundable", "yes")
	p.press("Save")
	p.shows("@vat Liability Yes No")
	p.press("No: set whether @vat is a payout account")
	p.fill("payout", "yes")
	p.press("Save")
	p.shows("@vat is a payout account.", "@vat Liability Yes Yes")
	p.follow("Periods")

	// Chromium reports these zones by their former names.
	useZone := func(name string) {
		p.do("use the zone "+name, command(emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name}))
	}
	for _, name := range []string{"Asia/Kolkata", "Europe/Kyiv", "Asia/Ho_Chi_Minh"} {
		useZone(name)
		p.press("Set time zone")
		equal(p.t, "the suggestion", p.until("document.querySelector('[name=time_zone]')?.value"), name)
		p.until("document.querySelector(`#zones [value='${%s}']`)", name)
		p.press("Cancel")
		useZone("")
	}
	p.press("Close a period")
	p.shows("only after the bank's time zone is set")
	p.fill("time_zone", "Europe/Copenhagen")
	p.press("Set permanently")
	p.shows("Close the books?")
	p.press("Cancel")
	p.shows("The zone can no longer be changed.")
	equal(p.t, "the time zone", send[client.Chart](p.t, b.bank, "GET /v1/books", "").TimeZone, "Europe/Copenhagen")
	p.visit("#/accounts")
	p.shows("@vat liability", "@revenue:usage revenue")
}

// payDated sends a transfer with an effective date, and leaves the dialog to the caller if it is refused.
func (p *page) payDated(from, to, amount, date string, overdraw bool) {
	p.t.Helper()
	p.visit("#/transfers")
	p.press("Move money")
	p.follow("Effective date, overdraw and force")
	p.fill("effective_date", date)
	if overdraw {
		p.fill("overdraw", "on")
	}
	p.send(from, to, amount)
}

func payInJanuary(p *page, b *proxiedBank, year string) {
	b.open(p.t, "lea:dkk", "max:dkk")
	p.payDated("@world", "lea:dkk", "100", year+"-01-05", false)
	p.shows("Moved 100.00 DKK")
	p.payDated("max:dkk", "@world", "7", year+"-01-20", true)
	p.follow("View details")
	p.shows("overdraw 7.00 to @world, by admin via start Effective 20 Jan " + year)
	b.put(p.t, "transfers/usage-1", `{"reference":"January's usage","effective_date":"`+year+`-01-31","parts":[`+
		`{"from":"lea:dkk","to":"@revenue:usage","amount":"4000"},{"from":"lea:dkk","to":"@vat","amount":"1000"}]}`)
	b.put(p.t, "holds/lea-1", `{"from":"lea:dkk","to":"@revenue:usage","amount":"300","expires_at":"2100-01-01T00:00:00Z"}`)
	p.visit("#/holds/lea-1")
	p.press("Capture")
	p.follow("Effective date and force")
	p.fill("effective_date", year+"-02-01")
	p.press("Capture 3.00 DKK")
	p.shows("Effective 1 Feb " + year)
	p.visit("#/accounts/max:dkk")
	p.shows("overdraw to outside the bank, by admin Effective 20 Jan " + year)
	p.visit("#/transfers?by=effective&from=" + year + "-01-20&to=" + year + "-01-20")
	p.shows("max @world admin overdraw Effective 20 Jan " + year)
	p.lacks("Top-up")
}

func readReports(p *page, year string) {
	// Earlier steps pay customers in three other currencies, which must not hide this one.
	p.visit("#/")
	p.follow("DKK")
	p.shows("Revenue 43.00DKK", "Company accounts", "Revenue received from customers 43.00 DKK")
	p.follow("7.00 overdrawn")
	p.shows("max:dkk")
	p.lacks("lea:dkk")
	p.follow("Books")
	p.fill("period", year+"-01-01/"+year+"-12-31")
	p.shows("1 January "+year+" to 31 December "+year, "@revenue:usage 43.00 43.00")
	p.fill("to", year+"-01-31")
	p.press("Show")
	p.shows("Open: these amounts can still change.", "@world 100.00 7.00 93.00", "*:dkk customers 57.00 100.00 43.00", "Total 0.00 0.00 157.00 157.00 93.00 93.00")
	if csv := p.download("CSV"); !strings.Contains(csv, "@revenue:usage") || !strings.Contains(csv, "93.00") {
		p.t.Errorf("the trial balance lacks its figures:\n%s", csv)
	}
	p.follow("Income statement")
	p.shows("@revenue:usage 40.00", "Net income 40.00")
	p.follow("Balance sheet")
	p.shows("Total assets 93.00", "Retained earnings 40.00", "Liabilities and equity 93.00", "43.00 owed to customers, net")
	p.fill("gross", "true")
	p.fill("subtotals", "true")
	p.fill("year_start", "01-01")
	p.press("Show")
	p.shows("*:dkk overdrawn customers 7.00", "Earnings since "+year+"-01-01 40.00", "50.00 owed to customers, and the assets 7.00 overdrawn")
	p.follow("Income statement")
	p.shows("@revenue:* subtotal 40.00", "Net income 40.00")
	p.follow("Journal")
	p.shows("31 Jan "+year+" January's usage", "lea:dkk 40.00 DKK @revenue:usage 40.00 DKK")
	if journal := p.download("hledger"); !strings.Contains(journal, "revenues:usage") || strings.Contains(journal, year+"-02-01") {
		p.t.Errorf("the journal is not January's:\n%s", journal)
	}

	p.follow("Trial balance")
	p.follow("43.00")
	p.shows("Customers in *:dkk", "lea:dkk 50.00 100.00 50.00", "max:dkk 7.00 7.00")
	p.follow("lea:dkk")
	p.shows("31 Jan "+year+" January's usage", "Opening balance 0.00. Closing balance 50.00.", "Include later payments")
	p.visit("#/accounts/@revenue:usage")
	p.shows("A company account of the type revenue.", "+3.00 43.00", "+40.00 40.00")
	p.fill("by", "effective")
	p.shows("1 Feb "+year+" Payment from lea, by admin Committed", "Closing balance 43.00.")
	p.press("Move money")
	p.press("Cancel")
}

func closeJanuary(p *page, b *proxiedBank, year string) {
	p.visit("#/books?from=" + year + "-01-01&to=" + year + "-01-31")
	p.press("Close a period")
	p.fill("through", year+"-01-31")
	p.press("Close through 31 Jan " + year)
	p.shows("The books are closed through 31 January "+year, "Closed: these amounts are final.")
	p.payDated("@world", "lea:dkk", "1", year+"-01-31", false)
	p.shows("No money was moved.")
	p.press("Cancel")
	p.visit("#/books/periods")
	p.press("Reopen")
	p.press("Reopen from 1 Jan " + year)
	p.shows("Reopened from 1 January "+year+", by admin via start", "Closed through 31 January "+year)
	b.hasBalances(p.t, "lea:dkk 4700", "max:dkk -700")
}

// refundAsAgent signs in with the right refund, which returns revenue and tax, but no payout.
func refundAsAgent(p *page, b *proxiedBank) {
	b.pay(p.t, "lea-payout", "Lea's payout", "lea:dkk @world 200")
	p.press("Sign out admin")
	p.signIn(b.newToken(p.t, "agent", "--rights", "refund"))
	p.visit("#/transfers/lea-payout")
	p.shows("lea paid 2.00 DKK")
	p.offers("Search", "Sign out agent")
	p.visit("#/transfers")
	p.shows("Words or id")
	p.offers("Search", "Sign out agent", "More filters", "CSV", "Excel")
	p.visit("#/books/accounts")
	p.shows("@vat Liability")
	p.offers("Search", "Sign out agent")
	p.visit("#/transfers/usage-1")
	p.press("Refund")
	p.fill("amount", "5")
	p.lacks("Effective date")
	p.press("Refund 5.00 DKK")
	p.shows("Refunded 5.00 DKK: 4.00 from @revenue:usage, 1.00 from @vat.")

	// The agent chooses whether a tax between company accounts goes back.
	b.put(p.t, "transfers/usage-9", `{"parts":[{"from":"lea:dkk","to":"@revenue:usage","amount":"119"},{"from":"@revenue:usage","to":"@vat","amount":"19","currency":"DKK"}]}`)
	p.visit("#/transfers/usage-9")
	p.press("Reverse")
	p.press("Reverse 1.19 DKK")
	p.shows("Choose whether the parts between company accounts")
	p.fill("company_parts", "yes")
	p.press("Reverse 1.19 DKK")
	p.shows("Refunded 1.19 DKK")
	equal(p.t, "the refunded amounts", b.get(p.t, "transfers/usage-9").Refunded, "[119 19]")
	p.press("Sign out agent")
	p.signIn(b.token)
}
