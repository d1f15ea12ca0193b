//go:build browser

package browser

import (
	"encoding/csv"
	"fmt"
	"maps"
	"math/big"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"raftbank/lab/fixtures/process"
)

// TestOverview compares the overview of each business with its exported payments.
func TestOverview(t *testing.T) {
	cards := map[string]string{
		"marketplace": "Volume,Fees,Money in,Owed to customers,Company accounts",
		"cards":       "Revenue,Money in,Owed to customers,Company accounts",
		"credits":     "Revenue,Money in,Owed to customers,Company accounts",
	}
	for _, kind := range businesses {
		t.Run(kind.name, func(t *testing.T) {
			b := kind.start(t)
			p := browse(t, b.url)
			p.signIn(b.newToken(t, "finance", "--rights", "read"))
			p.until("probe.names('.overview h2').join() === %s", cards[kind.name])
			checkFigures(p, exportedFigures(t, b, kind.currency))
			if kind.name == "marketplace" {
				p.follow("USD")
				p.until("probe.names('.overview abbr').join() === 'USD,USD,USD,USD'")
				checkFigures(p, exportedFigures(t, b, "USD"))
				testActors(p)
				testSignedHistory(p, b)
			}
			inspectBusiness(p, b, kind)
		})
	}
}

// dailyFigures has amounts by the title of their card, and then by day.
type dailyFigures map[string]map[string]*big.Rat

func (f dailyFigures) add(title, day string, amount *big.Rat) {
	if f[title] == nil {
		f[title] = map[string]*big.Rat{}
	}
	f[title][day] = new(big.Rat).Add(f.sum(title, day), amount)
}

func (f dailyFigures) sum(title string, days ...string) *big.Rat {
	sum := new(big.Rat)
	for _, day := range days {
		if amount := f[title][day]; amount != nil {
			sum.Add(sum, amount)
		}
	}
	return sum
}

// exportedFigures computes the overview's figures from the export of all payments.
func exportedFigures(t *testing.T, b *bank, currency string) dailyFigures {
	var export []byte
	_, err := process.Await(bound, "the export is complete", func() (bool, string) {
		status, content, err := b.try("GET", "/v1/transfers?format=csv&time_zone=Europe/Berlin", "")
		export = content
		return err == nil && status == 200, string(content)
	})
	must(t, err)
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(export), "\ufeff"))).ReadAll()
	must(t, err)
	figures := dailyFigures{}
	for _, row := range rows[1:] {
		field := func(name string) string { return row[slices.Index(rows[0], name)] }
		parts := field("parts")
		if parts == "" {
			parts = fmt.Sprint(field("from"), " -> ", field("to"), " ", field("amount"), " ", field("currency"))
		}
		for part := range strings.SplitSeq(parts, " + ") {
			if words := strings.Fields(part); words[4] == currency {
				figures.addPart(field("time")[:len(time.DateOnly)], words[0], words[2], number(t, words[3]), field("refund_of") != "")
			}
		}
	}
	return figures
}

// addPart applies the definitions of the figures to the accounts that the businesses have.
func (f dailyFigures) addPart(day, from, to string, amount *big.Rat, refund bool) {
	company := to
	inflow := amount // from a customer to the company, or from a buyer to a seller
	if strings.HasPrefix(from, "@") {
		company = from
	}
	if strings.HasPrefix(from, "@") || refund {
		inflow = new(big.Rat).Neg(amount)
	}
	if !strings.HasPrefix(company, "@") {
		f.add("Volume", day, inflow)
		return
	}
	f.add("Owed to customers", day, new(big.Rat).Neg(inflow))
	if company == "@fees" {
		f.add("Fees", day, inflow)
	}
	if company == "@fees" || strings.HasPrefix(company, "@revenue:") {
		f.add("Revenue", day, inflow)
	}
	if from == "@world" || from == "@bank:main" || from == "@psp" {
		f.add("Money in", day, amount)
	}
}

// number parses an amount as the console or an export writes it.
func number(t *testing.T, text string) *big.Rat {
	t.Helper()
	n, ok := new(big.Rat).SetString(strings.NewReplacer(",", "", "−", "-").Replace(text))
	if !ok {
		t.Fatalf("%q is not an amount", text)
	}
	return n
}

// checkFigures reads every headline, and every bar with the keyboard. If a day ends meanwhile, the
// page moves on by one bar, so it is read again.
func checkFigures(p *page, want dailyFigures) {
	const today = "new Date().toLocaleDateString('sv')"
	for {
		date := evaluate[string](p, today)
		p.until("probe.visit(location.hash || '#/')")
		p.shows("Owed to customers", "Committed today")
		differences := figureDifferences(p, want, date)
		if evaluate[string](p, today) != date {
			continue
		}
		for _, difference := range differences {
			p.t.Error(difference)
		}
		return
	}
}

func figureDifferences(p *page, want dailyFigures, today string) (differences []string) {
	last, err := time.Parse(time.DateOnly, today)
	must(p.t, err)
	var days []string
	for ago := 29; ago >= 0; ago-- {
		days = append(days, last.AddDate(0, 0, -ago).Format(time.DateOnly))
	}
	compare := func(what, got string, want *big.Rat) {
		if number(p.t, got).Cmp(want) != 0 {
			differences = append(differences, fmt.Sprintf("%s is %s, but the export has %s", what, got, want.FloatString(9)))
		}
	}
	type card struct {
		Title, Amount string
		Charted       bool
	}
	cards := evaluate[[]card](p, `[...document.querySelectorAll(".overview .card:has(.sum)")].map((card) => ({
		title: card.querySelector("h2").textContent, charted: !!card.querySelector(".plot"),
		amount: (card.querySelector(".exact") ?? card.querySelector("strong")).textContent.replace("exactly ", ""),
	}))`)
	if len(cards) < 3 || !cards[0].Charted || !cards[1].Charted {
		p.t.Fatalf("the overview must lead with two charts: %+v", cards)
	}
	for i, c := range cards {
		period := days
		if c.Title == "Owed to customers" {
			period = slices.Collect(maps.Keys(want[c.Title]))
		}
		compare(c.Title, c.Amount, want.sum(c.Title, period...))
		if !c.Charted {
			continue
		}
		for j, amount := range readBars(p, i) {
			compare(c.Title+" on "+days[j], amount, want.sum(c.Title, days[j]))
		}
	}
	return differences
}

// readBars steps through the nth chart, and returns its amounts. It checks that the bars have their
// signs and proportions.
func readBars(p *page, n int) (amounts []string) {
	slider := fmt.Sprintf("document.querySelectorAll('.overview [role=slider]')[%d]", n)
	p.until("(document.querySelectorAll('.overview [role=slider]')[%v].focus(), true)", n)
	p.keys(kb.Home)
	for range 30 {
		_, text, _ := strings.Cut(evaluate[string](p, "document.activeElement.ariaValueText"), ": ")
		amounts = append(amounts, strings.Fields(text)[0])
		p.keys(kb.ArrowRight)
	}
	heights := evaluate[[]float64](p, "[..."+slider+".querySelectorAll('rect')].map((bar) => bar.height.baseVal.value * (bar.matches('.negative') ? -1 : 1))")
	equal(p.t, "the number of bars", len(heights), "30")
	tallest := slices.Index(heights, slices.Max(heights))
	for i, height := range heights {
		share, _ := new(big.Rat).Quo(number(p.t, amounts[i]), number(p.t, amounts[tallest])).Float64()
		if off := height - share*heights[tallest]; off > 1 || off < -1 { // the least height of a bar is 1
			p.t.Errorf("the bar of %s is %.1f high, and that of %s is %.1f", amounts[i], height, amounts[tallest], heights[tallest])
		}
	}
	return amounts
}

// testActors uses the marketplace, whose only payment by admin is a refund.
func testActors(p *page) {
	p.visit("#/transfers?q=Goodwill")
	p.shows("Goodwill", " admin refund")
	p.lacks("via start")
	p.follow("admin")
	p.until("location.hash === '#/transfers?q=Goodwill&actor=admin' && document.querySelector('[name=actor]')?.value === 'admin'")
	p.follow("Goodwill")
	p.shows("by admin via start")

	p.visit("#/")
	p.follow("backend")
	p.until("location.hash === '#/transfers?actor=backend' && probe.names('tbody tr').length === 25")
	p.visit("#/transfers?actor=admin")
	p.shows("Goodwill")
	p.lacks("backend")

	p.until(`import("./console/summary.js").then(({actorLinks}) => { window.line = actorLinks({by: "ida", via: "web"}).textContent; }) && window.line`)
	equal(p.t, "the actor through another client server", p.until("line"), ", by ida via web")
}

// testSignedHistory runs the commands that the page gives. Its user may not run audits.
func testSignedHistory(p *page, b *bank) {
	p.visit("#/audits")
	p.shows("requires a token with the right operate", "The servers know of no backup")
	dir := p.t.TempDir()
	access := []string{"--config", b.config, "--token-file", filepath.Join(filepath.Dir(b.keyFile), "admin.token")}
	files := strings.NewReplacer("BACKUPS", dir+"/backups", "SIGNED", dir+"/signed", "RECEIVED", dir+"/signed", "audit.key", dir+"/audit.key")
	commands := evaluate[[]string](p, "probe.names('pre')")
	equal(p.t, "the number of commands", len(commands), "3")
	for _, line := range commands {
		args := strings.Fields(files.Replace(line))[1:]
		if slices.Contains(args, "--signing-key") { // only the backup itself reaches the bank
			args = append(args, access...)
		}
		o, err := process.Command(b.program, "", bound, args...)
		if err != nil || o.Code != 0 {
			p.t.Fatalf("%s: %v: %s", line, err, o)
		}
	}
	p.visit("#/audits")
	p.shows("Last backup: ")
}
