//go:build browser

package browser

import (
	"fmt"
	"strings"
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
}
