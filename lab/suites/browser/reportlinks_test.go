//go:build browser

package browser

import (
	"fmt"
	"strings"
	"time"
)

// testReportLinks follows the figures of reports, in a currency of its own. It must run before a period is closed.
func testReportLinks(p *page, b *proxiedBank) {
	b.open(p.t, "rich:nok", "poor:nok")
	for i, text := range []string{"@world rich:nok 90000 2023-05-01", "rich:nok @fees 11100 2023-06-01", "rich:nok @fees 2200 2024-02-01",
		"rich:nok @fees 300 2024-03-01", "poor:nok @world 700 2024-03-02"} {
		f := strings.Fields(text)
		b.put(p.t, fmt.Sprint("transfers/nok-", i), fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":%q}],"overdraw":true,"effective_date":%q}`, f[0], f[1], f[2], f[3]))
	}

	// The balance sheet hides the first day, which must not stay after the last.
	p.visit("#/books/balance-sheet")
	p.fill("to", "2024-03-31")
	p.press("Show")
	p.shows("At the end of 31 March 2024")
	p.follow("Income statement")
	p.shows("1 March 2024 to 31 March 2024", "Net income 3.00")

	for _, c := range []struct{ report, figure, want string }{
		{"trial-balance?year_start=01-01", "22.00", "Net income 22.00"},
		{"trial-balance?year_start=01-01", "25.00", "Net income 25.00"},
		{"balance-sheet?year_start=01-01", "111.00", "Net income 111.00"},
		{"balance-sheet?year_start=01-01", "25.00", "Net income 25.00"},
		{"income-statement?", "3.00", "Total in the income statement 3.00NOK 1 March 2024 to 31 March 2024"},
		{"trial-balance?", "133.00", "Credit @fees 133.00 3.00 136.00 Balance"},
		{"balance-sheet?", "893.00", "Total in the balance sheet 893.00NOK At the end of 31 March 2024"},
		{"balance-sheet?", "757.00", "Total in the balance sheet 757.00NOK"},
		{"trial-balance?", "767.00", "customers 767.00 10.00 757.00 Accounts in NOK CSV"},
		{"balance-sheet?gross=true", "7.00", "Total in the balance sheet 7.00NOK"},
		{"balance-sheet?gross=true", "7.00", "poor:nok"},
		{"balance-sheet?gross=true", "764.00", "rich:nok"},
	} {
		p.visit("#/books/" + c.report + "&from=2024-03-01&to=2024-03-31")
		p.follow(c.figure)
		p.shows(c.want)
	}
	p.lacks("poor:nok")
	p.follow("Balance sheet")
	p.shows("and the assets 7.00 overdrawn")

	// A customer's line leads from the group to the statement. Another period has no such total.
	p.follow("764.00")
	p.shows("Total in the balance sheet 764.00NOK", "rich:nok")
	p.inspect("a group", screens)
	p.follow("136.00")
	p.shows("Total in its group", "rich:nok 136.00 900.00 764.00", "As known at")
	p.inspect("a statement of a report", screens)
	p.fill("to", "2024-02-29")
	p.lacks("Total in its group", "As known at")

	testLinkedMoment(p, b)
}

// testLinkedMoment checks that another period drops the moment of a link, but not one that was typed.
func testLinkedMoment(p *page, b *proxiedBank) {
	p.visit("#/books/balance-sheet?year_start=01-01&to=2024-03-31")
	p.follow("111.00")
	p.shows("Net income 111.00")
	b.put(p.t, "transfers/nok-late", `{"parts":[{"from":"rich:nok","to":"@fees","amount":"2000"}],"effective_date":"2023-07-01"}`)
	p.fill("to", "2024-02-29")
	p.press("Show")
	p.shows("Net income 153.00")

	p.fill("known_at", p.localTime(b.get(p.t, "transfers/nok-late").CommittedAt.Add(-time.Millisecond)))
	p.press("Show")
	p.shows("Net income 133.00")
	p.fill("to", "2024-03-31")
	p.press("Show")
	p.shows("Net income 136.00")
}
