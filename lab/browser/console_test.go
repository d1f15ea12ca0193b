//go:build browser

package browser

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"raftbank/client"
	"raftbank/lab/process"
)

var pictures = flag.String("pictures", "", "write pictures of the console into `DIR`")

// bound is how long the browser may take to show something. It is generous: a loaded machine is no failure.
const bound = time.Minute

// page is a tab of a browser on a console.
type page struct {
	t    *testing.T
	ctx  context.Context
	demo string // address of the console, in most tests a demo's
}

// open starts a demo and a browser on its first page.
func open(t *testing.T) *page {
	t.Helper()
	program, err := process.Build(t.TempDir(), "raftbank")
	if err != nil {
		t.Fatal(err)
	}
	demo, err := process.Start(program, filepath.Join(t.TempDir(), "demo.log"), nil, "demo", "--acts=false")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(demo.Kill)
	address := ""
	if _, err := process.Await(bound, "the demo is open", func() (bool, string) {
		text := demo.Log()
		if m := regexp.MustCompile(`http://[\d.:]+`).FindString(text); strings.Contains(text, "may be stopped now: yes") {
			address = m
		}
		return address != "", text
	}); err != nil {
		t.Fatal(err)
	}
	return browse(t, address)
}

// browse starts a browser on a console.
func browse(t *testing.T, address string) *page {
	t.Helper()
	p := &page{t: t, demo: address}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.IgnoreCertErrors) // nobody vouches for a bank's
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it does not start as root otherwise
	}
	browser, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	tab, stop := chromedp.NewContext(browser)
	t.Cleanup(stop)
	p.ctx = tab
	if err := chromedp.Do(tab); err != nil { // the browser lives as long as the context of its first call
		t.Fatal(err)
	}
	p.do("open the console", chromedp.EmulateViewport(1400, 900), chromedp.Navigate(p.demo))
	return p
}

// do runs steps in the browser.
func (p *page) do(what string, steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, bound)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		text, _ := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText")) // for the message alone
		p.t.Fatalf("%s: %v; the page says:\n%s", what, err, text)
	}
}

// go goes to a page of the console.
func (p *page) visit(hash string) {
	p.t.Helper()
	p.do("visit "+hash, chromedp.Navigate(p.demo+"/"+hash))
}

// press presses a button by its name.
func (p *page) press(name string) {
	p.t.Helper()
	p.do("press "+name, chromedp.Click(chromedp.Search(fmt.Sprintf(`//button[not(@disabled) and not(@hidden) and (@aria-label=%q or (not(@aria-label) and normalize-space()=%q))]`, name, name))))
}

// shows waits for a text.
func (p *page) shows(text string) {
	p.t.Helper()
	p.until(fmt.Sprintf("document.body.innerText.includes(%q)", text))
}

// until waits until an expression of JavaScript is true.
func (p *page) until(expression string) {
	p.t.Helper()
	p.do("wait until "+expression, func(ctx context.Context, t *chromedp.Target) (none chromedp.Void, err error) {
		_, err = chromedp.Poll[bool](expression, chromedp.WithPollingTimeout(bound))(ctx, t)
		return none, err
	})
}

// fill writes into a field of the open dialog.
func (p *page) fill(name, text string) {
	p.t.Helper()
	p.do("fill "+name, chromedp.SetValue(chromedp.CSS("dialog[open] input[name="+name+"]"), text))
}

// get asks the bank itself.
func get[T any](p *page, path string) (v T) {
	p.t.Helper()
	r, err := http.Get(p.demo + path)
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	text, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		p.t.Fatalf("%s: %v: %s", path, err, text)
	}
	return v
}

// balance is what the bank itself says of an account.
func (p *page) balance(n int) string {
	return get[client.AccountBalance](p, fmt.Sprint("/v1/accounts/", n)).Balance
}

// up reports whether the bank sees a server.
func (p *page) up(n int) bool {
	for _, c := range get[client.Status](p, "/v1/status").Shards {
		for _, s := range c.Servers {
			if s.Server == n {
				return s.Up && s.Note == ""
			}
		}
	}
	p.t.Fatalf("no server %d", n)
	return false
}

func TestConsole(t *testing.T) {
	p := open(t)
	p.shows("The bank is healthy.")

	// Faults. A server's buttons fit what has become of it.
	for _, c := range []struct{ fault, sees, mend string }{
		{"Kill", "killed", "Restart"}, {"Pause", "paused", "Resume"}, {"Cut off", "cut off", "Reconnect"},
	} {
		p.press(c.fault + " server 5")
		p.shows("Server 5 is down. The bank is still available.")
		p.shows(c.sees)
		if p.up(5) {
			t.Errorf("%s server 5: it still serves", c.fault)
		}
		p.press(c.mend + " server 5")
		p.shows("The bank is healthy.")
		if !p.up(5) {
			t.Errorf("%s server 5: it does not serve", c.mend)
		}
	}
	p.press("Kill a coordinator during two-phase commit")
	p.shows("No operator was needed, and no money stays reserved")

	// An account, and a payment from it.
	p.do("search", chromedp.SendKeys(chromedp.CSS("#find input"), "21\r"))
	p.shows("Account 21")
	pay := func(to, amount string) {
		p.fill("to", to)
		p.fill("amount", amount)
		p.press("Send")
	}
	p.press("New transfer")
	pay("2021", "4")
	p.shows("View details")
	if from, to := p.balance(21), p.balance(2021); from != "6" || to != "14" {
		t.Errorf("after 4 from 21 to 2021 they have %s and %s", from, to)
	}
	pay("2021", "400")
	p.shows("account 21 has 6 available, 400 requested. No money was moved.")
	if left := p.balance(21); left != "6" {
		t.Errorf("a refused transfer left %s", left)
	}
	pay("2021", "4")
	p.shows("View details")
	if left := p.balance(21); left != "2" {
		t.Errorf("the second payment of 4 left %s", left)
	}
	p.press("Close")
	p.shows("reserved for 2021")
	for range 15 { // two lines each: more than a page
		p.press("New transfer")
		pay("2021", "1")
		p.do("an answer", chromedp.WaitVisible(chromedp.CSS("dialog[open] .dot")))
		p.press("Close")
		p.press("New transfer")
		p.fill("from", "2021")
		pay("21", "1")
		p.do("an answer", chromedp.WaitVisible(chromedp.CSS("dialog[open] .dot")))
		p.press("Close")
	}
	p.press("New transfer")
	pay("2021", "1,5")
	p.shows("1,5 is not a valid amount")
	p.press("Close")
	p.visit("#/audits")
	p.visit("#/accounts/21") // anew: its first page alone
	p.press("Older entries")
	p.shows("opening balance")

	// Three parties on three clusters pay in one transfer. A part that was removed is not sent.
	p.press("New transfer")
	for i, payer := range []string{"31", "32", "1031", "2031"} {
		if i > 0 {
			p.press("Add part")
		}
		for name, text := range map[string]string{"from": payer, "to": "30", "amount": "2"} {
			p.do("fill "+name, chromedp.SetValue(chromedp.CSS("dialog[open] fieldset:last-child input[name="+name+"]"), text))
		}
	}
	p.do("remove a part", chromedp.Click(chromedp.CSS("dialog[open] fieldset:nth-child(2) button")))
	p.press("Send")
	p.do("its parts", chromedp.Click(chromedp.Search("//a[.='View details']")))
	p.shows("Parts (applied atomically)")
	if got := []string{p.balance(30), p.balance(31), p.balance(32), p.balance(1031), p.balance(2031)}; fmt.Sprint(got) != "[16 8 10 8 8]" {
		t.Errorf("after three parties have paid, the balances are %v", got)
	}

	// A transfer's way, from the list of all that went through this server.
	p.visit("#/transfers")
	p.press("New transfer")
	p.fill("from", "22")
	pay("1022", "3")
	p.do("its way", chromedp.Click(chromedp.Search("//a[.='View details']")))
	p.shows("3 from account 22 to account 1022")
	p.shows("prepared, voted YES")
	p.shows("PREPARE")

	p.do("a payment with a reference", chromedp.Evaluate[chromedp.Void](`fetch("v1/transfers/rent-1", {method: "PUT", headers: {"Content-Type": "application/json"},
		body: JSON.stringify({parts: [{from: "23", to: "24", amount: "1"}], reference: "Rent in June"})}).then(() => 0)`))
	p.visit("#/transfers/rent-1")
	p.shows("Rent in June")
	p.press("Erase reference and metadata")
	p.press("Erase")
	p.until(`!document.body.innerText.includes("Rent")`)
	p.shows("1 from account 23 to account 24")

	p.visit("#/audits")
	p.shows("The books balance. Customer total: 30,000")
	p.press("Run audit")
	p.until(`document.querySelectorAll("main table").length === 2`)
	p.until(`!/undefined|NaN/.test(document.body.innerText)`)

	p.visit("#/accounts/4711")
	p.shows("does not exist")

	// A named account in euros, from its opening to its first payment.
	p.visit("#/accounts")
	p.press("Open an account")
	p.fill("name", "user-42:eur")
	p.fill("currency", "EUR")
	p.press("Open")
	p.shows("Account user-42:eur")
	p.press("New transfer")
	p.fill("from", "@world")
	p.fill("to", "user-42:eur")
	p.fill("amount", "1234.5")
	p.press("Send")
	p.shows("View details")
	p.press("Close")
	p.shows("1,234.50")
	p.press("New transfer")
	pay("@fees", "0.005")
	p.shows("0.005 is not a valid amount: use a format like 12.50")
	pay("@fees", "0.5")
	p.shows("View details")
	p.press("Close")
	p.shows("1,234.00")
	p.press("New transfer")
	pay("@world", "all")
	p.shows("It moved 1,234.00")
	p.press("Send")
	p.shows("has nothing available")
	p.press("Close")
	p.visit("#/accounts")
	p.shows("user-42:eur")
}

// TestPictures makes the pictures of the documents.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("only with -pictures DIR")
	}
	p := open(t)
	p.shows("The bank is healthy.")
	p.until(`document.querySelector(".figures path").getAttribute("d").split("L").filter(d => !d.endsWith(" 30.0")).length > 40`) // seconds in which money moved
	save := func(name string, take chromedp.Action[[]byte]) {
		picture, err := chromedp.Run(p.ctx, take)
		if err == nil {
			err = os.WriteFile(filepath.Join(*pictures, name+".png"), picture, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	scheme := func(name string) chromedp.Action[chromedp.Void] {
		return func(ctx context.Context, t *chromedp.Target) (none chromedp.Void, err error) {
			_, err = cdp.Call(ctx, t, emulation.SetEmulatedMedia,
				emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}})
			return none, err
		}
	}
	p.press("Kill server 5")
	p.shows("Server 5 is down")
	save("overview", chromedp.CaptureScreenshot())
	p.do("dark", scheme("dark"))
	save("overview-dark", chromedp.CaptureScreenshot())
	p.do("a phone", chromedp.EmulateViewport(390, 844), scheme("light"))
	save("overview-phone", chromedp.FullScreenshot(100))
}
