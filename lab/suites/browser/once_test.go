//go:build browser

package browser

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// deal is a payer with 200.00, who has paid a payee 50.00, and holds 30.00 for it.
type deal struct {
	b                  *proxiedBank
	name, payer, payee string
}

// untouched is the money of a new deal.
const untouched = "12000 5000"

func newDeal(p *page, b *proxiedBank) deal {
	name := strings.NewReplacer("/", "-", "_", "-", "TestConsole/bank/", "").Replace(p.t.Name())
	d := deal{b, name, name + "-a:eur", name + "-b:eur"}
	b.open(p.t, d.payer, d.payee)
	b.pay(p.t, name+"-in", "", "@world "+d.payer+" 20000")
	b.pay(p.t, name, "", d.payer+" "+d.payee+" 5000")
	b.put(p.t, "holds/"+name, fmt.Sprintf(`{"from":%q,"to":%q,"amount":"3000","expires_at":"2100-01-01T00:00:00Z"}`, d.payer, d.payee))
	p.t.Cleanup(func() { b.set(noFault) })
	return d
}

// has checks what the payer has available, and the payee's balance.
func (d deal) has(p *page, want string) {
	p.t.Helper()
	require.Equal(p.t, want, d.b.get(p.t, "accounts/"+d.payer).Available+" "+d.b.get(p.t, "accounts/"+d.payee).Balance)
}

// moneyForm is a form that moves money.
type moneyForm struct {
	name, kind      string
	section, opener string // the page, and its button
	submit, done    string // for 10.00 EUR
	after           string // the deal's money
}

var moneyForms = []moneyForm{
	{"pay", "payment", "accounts", "Move money", "Send 10", "Moved 10.00 EUR.", "11000 6000"},
	{"hold", "hold", "accounts", "Place a hold", "Hold 10", "Held 10.00 EUR.", "11000 5000"},
	{"capture", "capture", "holds", "Capture", "Capture 10.00 EUR", "Captured 10.00 EUR.", "12000 6000"},
	{"increase", "adjustment", "holds", "Increase", "Increase by 10.00 EUR", "Increased the hold by 10.00 EUR.", "11000 5000"},
	{"decrease", "adjustment", "holds", "Decrease", "Decrease by 10.00 EUR", "Decreased the hold by 10.00 EUR.", "13000 5000"},
	{"refund", "refund", "transfers", "Refund", "Refund 10.00 EUR", "Refunded 10.00 EUR.", "13000 4000"},
	{"reverse", "refund", "transfers", "Reverse", "Reverse 50.00 EUR", "Refunded 50.00 EUR.", "17000 0"},
}

func (f moneyForm) visit(p *page, d deal) {
	p.t.Helper()
	if f.section == "accounts" {
		p.visit("#/accounts/" + d.payer)
		p.shows(d.payer, "Available")
		return
	}
	p.visit("#/" + f.section + "/" + d.name)
}

// fill opens the form and fills it in.
func (f moneyForm) fill(p *page, d deal) {
	p.t.Helper()
	f.visit(p, d)
	p.press(f.opener)
	if f.section == "accounts" {
		p.fill("to", d.payee)
	}
	if f.name != "reverse" {
		p.fill("amount", "10")
	}
}

// sendUnder submits the form while the network has a fault.
func (f moneyForm) sendUnder(p *page, d deal, network fault) {
	p.t.Helper()
	f.fill(p, d)
	d.b.set(network)
	p.press(f.submit)
	p.shows("Retrying with the same id")
}

// interfere makes a colleague take 1.00 of the form's order, and returns the deal's money after that.
func (f moneyForm) interfere(p *page, d deal) string {
	if f.section == "holds" {
		d.b.put(p.t, "holds/"+d.name+"/captures/"+d.name+"-other", `{"amount":"100"}`)
		return "12000 5100"
	}
	d.b.put(p.t, "transfers/"+d.name+"/refunds/"+d.name+"-other", `{"amount":"100"}`)
	return "12100 4900"
}

var everyStory = flag.Bool("every-story", false, "take every form that moves money through every story, instead of a third of them")

// testOnce takes the forms through what can happen to their requests.
func testOnce(p *page, b *proxiedBank) {
	for i, f := range moneyForms {
		for j, story := range []struct {
			name string
			tell func(*page, deal)
		}{
			{"lost request", func(p *page, d deal) { f.retries(p, d, lostRequests) }},
			{"lost response", func(p *page, d deal) { f.retries(p, d, lostResponses) }},
			{"reload", f.survivesAReload},
			{"closed tab", f.survivesItsTab},
			{"cancel", f.canBeCancelled},
			{"second user", f.noticesAColleague},
		} {
			if !*everyStory && i%3 != j%3 {
				continue
			}
			p.run(f.name+" "+story.name, func(p *page) {
				story.tell(p, newDeal(p, b))
				p.lacks("unfinished request")
			})
		}
	}
}

func (f moneyForm) retries(p *page, d deal, network fault) {
	f.sendUnder(p, d, network)
	require.False(p.t, evaluate[bool](p, "!!document.querySelector('dialog input:enabled')"), "the form can be edited while it retries")
	d.b.set(noFault)
	p.shows(f.done)
	d.has(p, f.after)
}

func (f moneyForm) survivesAReload(p *page, d deal) {
	f.sendUnder(p, d, lostRequests)
	p.do("reload", chromedp.Reload())
	p.shows("You have 1 unfinished request.")
	d.b.set(noFault)

	// The button shows the unfinished request in place of its form, and has not sent it.
	p.press(f.opener)
	p.shows("Unfinished "+f.kind, "0.00 EUR")
	require.False(p.t, evaluate[bool](p, "!!document.querySelector('dialog input')"))
	d.has(p, untouched)

	p.press("Finish the " + f.kind)
	p.shows("Made the")
	require.Equal(p.t, http.StatusOK, d.b.deliverLate(p.t))
	d.has(p, f.after)
}

func (f moneyForm) survivesItsTab(p *page, d deal) {
	tab, closeTab := p.newTab()
	f.sendUnder(tab, d, lostResponses)
	closeTab()
	d.b.set(noFault)

	f.visit(p, d)
	p.press("Review")
	p.press("Cancel the " + f.kind)
	if f.kind == "hold" { // cancelling releases it
		p.shows("Nothing is held for it now.")
		d.has(p, untouched)
		return
	}
	p.shows("It is too late to cancel.")
	d.has(p, f.after)
}

func (f moneyForm) canBeCancelled(p *page, d deal) {
	f.sendUnder(p, d, lostRequests)
	p.press("Close")
	p.press("Review")
	p.press("Cancel the " + f.kind)
	p.shows("Cancelled the")
	require.Equal(p.t, http.StatusUnprocessableEntity, d.b.deliverLate(p.t))
	d.has(p, untouched)
}

func (f moneyForm) noticesAColleague(p *page, d deal) {
	if f.section == "accounts" { // there is no order, but a colleague can use the same browser
		f.sendUnder(p, d, lostResponses)
		p.press("Close")
		d.b.set(noFault)
		p.press("Sign out admin")
		p.signIn(d.b.newToken(p.t, "colleague", "--rights", "transfer"))
		f.fill(p, d)
		p.lacks("nfinished")
		p.press("Cancel")
		p.press("Sign out colleague")
		p.signIn(d.b.token)
		p.press("Review")
		p.press("Finish the " + f.kind)
		p.shows("The bank had already made the")
		d.has(p, f.after)
		return
	}

	// The colleague acts while the form is open.
	f.fill(p, d)
	money := f.interfere(p, d)
	p.press(f.submit)
	p.shows("in the meantime", "Nothing was sent.")
	d.has(p, money)
	p.press("Cancel")

	// The colleague acts while a lost request is retried.
	p.run("late", func(p *page) {
		d := newDeal(p, d.b)
		f.sendUnder(p, d, lostRequests)
		money := f.interfere(p, d)
		p.shows("Unfinished "+f.kind, "Your request has not reached the bank")
		d.b.set(noFault)
		p.press("Finish the " + f.kind)
		p.shows("was not sent again")
		p.press("Cancel the " + f.kind)
		p.shows("Cancelled the")
		d.has(p, money)
	})
}

// testRelease has the one form that moves money without an id.
func testRelease(p *page, b *proxiedBank) {
	raise := func(p *page, d deal) { b.put(p.t, "holds/"+d.name+"/adjustments/"+d.name+"-up", `{"increase":"1500"}`) }
	for _, c := range []struct {
		name       string
		network    fault
		raised     bool // between the two presses
		says, want string
	}{
		{"request", lostRequests, false, "Released 30.00 EUR.", "15000 5000"},
		{"response", lostResponses, false, "The hold has ended in the meantime: released.", "15000 5000"},
		{"raised", lostRequests, true, "45.00 EUR is held now. Nothing was sent.", "10500 5000"},
	} {
		p.run(c.name, func(p *page) {
			d := newDeal(p, b)
			p.visit("#/holds/" + d.name)
			p.press("Release")
			b.set(c.network)
			p.press("Release 30.00 EUR")
			p.shows("502")
			b.set(noFault)
			if c.raised {
				raise(p, d)
			}
			p.press("Release 30.00 EUR")
			p.shows(c.says)
			d.has(p, c.want)
		})
	}
	p.run("raised on its way", func(p *page) {
		d := newDeal(p, b)
		p.visit("#/holds/" + d.name)
		p.press("Release")
		b.set(heldRequests)
		p.press("Release 30.00 EUR")
		pass := b.awaitHeld(p.t)
		raise(p, d)
		pass()
		p.shows("The hold was changed while the release was on its way. Released 45.00 EUR.")
	})
	p.run("captured", func(p *page) {
		d := newDeal(p, b)
		p.visit("#/holds/" + d.name)
		p.press("Release")
		b.put(p.t, "holds/"+d.name+"/captures/"+d.name+"-all", `{"amount":"3000"}`)
		p.press("Release 30.00 EUR")
		p.shows("The hold has ended in the meantime: captured in full. Nothing was sent.")
		p.lacks("Released")
	})
}

// testUnfinishedPayments checks that an unfinished payment stops only those that could repeat it.
func testUnfinishedPayments(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	moneyForms[0].sendUnder(p, d, lostResponses)
	p.press("Close")
	b.set(noFault)

	p.press("Move money")
	p.press("Leave it for later")
	p.send("", "@world", "1")
	p.shows("Moved 1.00 EUR.")

	// Another reference does not make it another payment.
	p.press("Move money")
	p.press("Leave it for later")
	p.fill("reference", "Again")
	p.send("", d.payee, "10")
	p.shows("(“Again”) was not sent.")
	p.press("Finish the payment")
	p.shows("The bank had already made the payment of 10.00 EUR")
	d.has(p, "10900 6000")

	// A colleague captures from a hold whose response was lost.
	moneyForms[1].sendUnder(p, d, lostResponses)
	p.press("Close")
	b.set(noFault)
	newest := send[struct{ Holds []record }](p.t, b.bank, "GET /v1/accounts/"+d.payer+"/holds", "").Holds[0]
	b.put(p.t, "holds/"+newest.Key+"/captures/early", `{"amount":"400"}`)
	p.press("Review")
	p.press("Cancel the hold")
	p.shows("Nothing is held now, but 4.00 EUR of the hold")
}

// testUnfinishedWithoutTheRightToCancel follows the dialog's advice.
func testUnfinishedWithoutTheRightToCancel(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	p.press("Sign out admin")
	p.signIn(b.newToken(p.t, "helpdesk", "--rights", "refund"))
	moneyForms[5].sendUnder(p, d, lostRequests)
	p.press("Close")
	b.set(noFault)
	p.press("Refund")
	p.offers("Finish the refund", "Close")

	advice := strings.Fields(p.until("document.querySelector('dialog code')?.textContent"))
	token := filepath.Join(p.t.TempDir(), "token")
	must(p.t, os.WriteFile(token, []byte(b.token), 0o600))
	o, err := process.Command(b.program, "", bound, append(advice[1:], "--config", b.config, "--token-file", token)...)
	require.NoError(p.t, err)
	require.Zero(p.t, o.Code, o)

	p.press("Finish the refund")
	p.shows("was refused or cancelled. No money was moved.")
	d.has(p, untouched)
	p.press("Sign out helpdesk")
	p.signIn(b.token)
}
