//go:build browser

package browser

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func formNamed(name string) moneyForm {
	return moneyForms[slices.IndexFunc(moneyForms, func(f moneyForm) bool { return f.name == name })]
}

// secondUser opens a tab that shares neither the cookie nor the storage, because its host has another name.
func (p *page) secondUser(token string) (tab *page, closeTab func()) {
	other := *p
	other.url = strings.Replace(p.url, "127.0.0.1", "localhost", 1)
	tab, closeTab = other.newTab()
	tab.signIn(token)
	return tab, closeTab
}

const overtaken = "The order has changed, or another request is changing it."

// testTwoUsers has two users change one order after both pages have found it unchanged. They have the
// same token, so the actor does not tell their requests apart.
func testTwoUsers(p *page, b *proxiedBank) {
	tab, closeTab := p.secondUser(b.token)
	defer closeTab()
	run := func(name string, story func(first, second *page, d deal)) {
		p.run(name, func(p *page) {
			second := *tab
			second.t = p.t
			story(p, &second, newDeal(p, b))
		})
	}
	for _, name := range []string{"refund", "capture", "increase"} {
		run(name, formNamed(name).sentAtOnce)
	}
	for _, pair := range [][2]string{{"refund", "reverse"}, {"capture", "decrease"}, {"increase", "capture"}} {
		run(pair[0]+" "+pair[1], func(first, second *page, d deal) {
			winner, loser := formNamed(pair[0]), formNamed(pair[1])
			passWinner := winner.sendHeld(first, d)
			passLoser := loser.sendHeld(second, d)
			passWinner()
			first.shows(winner.done)
			passLoser()
			second.shows(overtaken)
			d.has(first, winner.after)
		})
	}

	// The second user's connection is cut, and the first user's request takes the id.
	for _, c := range [][3]string{{"refund", "refund", "Finish the refund"}, {"refund", "refund", "Cancel the refund"}, {"decrease", "capture", "Cancel the capture"}} {
		run(strings.ToLower(c[2]), func(first, second *page, d deal) {
			winner, loser := formNamed(c[0]), formNamed(c[1])
			loser.sendUnder(second, d, lostRequests)
			second.press("Close")
			b.set(noFault)
			winner.fill(first, d)
			first.press(winner.submit)
			first.shows(winner.done)
			second.press("Review")
			second.press(c[2])
			second.shows(overtaken)
			second.lacks("unfinished request")
			b.deliverLate(first.t)
			d.has(first, winner.after)
		})
	}
	run("refused", refundAfterRefusals)
}

// sendHeld submits the form, and returns the function that lets its request reach the bank.
func (f moneyForm) sendHeld(p *page, d deal) (pass func()) {
	f.fill(p, d)
	d.b.set(heldRequests)
	p.press(f.submit)
	return d.b.awaitHeld(p.t)
}

func (f moneyForm) sentAtOnce(first, second *page, d deal) {
	passFirst := f.sendHeld(first, d)
	passSecond := f.sendHeld(second, d)
	passFirst()
	passSecond()
	var told []string
	for _, p := range []*page{first, second} {
		told = append(told, p.until("[%s, %s].find((text) => probe.text().includes(text))", f.done, overtaken))
	}
	require.ElementsMatch(first.t, []string{f.done, overtaken}, told)
	d.has(first, f.after)
}

// refundAfterRefusals checks that refused and cancelled ids do not block an order, for staff and for a shop.
func refundAfterRefusals(staff, shop *page, d deal) {
	refund := formNamed("refund")
	owner, _, _ := strings.Cut(d.payee, ":")
	shop.press("Sign out admin")
	shop.signIn(d.b.newToken(shop.t, "till", "--rights", "transfer", "--owner", owner))
	payment := d.b.get(shop.t, "transfers/"+d.name).Key
	for i, p := range []*page{staff, shop} {
		d := d
		d.name = payment // a shop needs the key
		d.b.pay(p.t, fmt.Sprint("refused-out-", i), "", d.payee+" @world "+d.b.get(p.t, "accounts/"+d.payee).Balance)
		refund.fill(p, d)
		p.press(refund.submit)
		p.shows("has 0.00 EUR available")
		p.press("Cancel")

		refund.sendUnder(p, d, lostRequests)
		p.press("Close")
		d.b.set(noFault)
		p.press("Review")
		p.press("Cancel the refund")
		p.shows("Cancelled the")

		// The same amount can then be refunded twice, one refund after the other.
		d.b.pay(p.t, fmt.Sprint("refused-in-", i), "", "@world "+d.payee+" 5000")
		for n := range 2 {
			refund.fill(p, d)
			p.press(refund.submit)
			p.shows(fmt.Sprintf("and was refunded %d0.00", 2*i+n+1))
		}
		p.lacks("console_request")
	}
	d.has(staff, "16000 3000")
}

// testRepeatedPress opens each form that is complete from the start with a key that is pressed again.
func testRepeatedPress(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	isIdle := func(what string) {
		p.t.Helper()
		require.True(p.t, evaluate[bool](p, "!!document.querySelector('dialog[open] [type=submit]:not([aria-disabled])')"), what)
	}
	b.set(lostRequests) // a form that was sent stays locked
	for _, c := range [][2]string{{"transfers", "Refund"}, {"transfers", "Reverse"}, {"holds", "Capture"}, {"holds", "Release"}} {
		p.visit("#/" + c[0] + "/" + d.name)
		p.shows("What happened")
		p.tabTo(c[1])
		for range 3 { // keys would go on to type the character, even if the page prevents that
			p.do("press Enter", command(input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "Enter", Text: kb.Enter, WindowsVirtualKeyCode: 13}))
		}
		isIdle(c[1])
	}
	p.press("Cancel")
	p.tabTo("Release")
	p.keys("  ")
	isIdle("the space bar")

	// The second click of a double click can land on the form's button.
	p.clickSubmit(2)
	isIdle("a double click")
	d.has(p, untouched)
	b.set(noFault)
	p.clickSubmit(1)
	p.shows("Released 30.00 EUR.")
}

func testForcedCapture(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	formNamed("capture").fill(p, d)
	p.fill("amount", "70")
	p.follow("Effective date and force")
	p.fill("force", "on")
	p.shows("Amount (30.00 is held)", "40.00 EUR is beyond the hold.")
	p.inspect("a forced capture", screens)
	p.fill("amount", "30")
	p.lacks("beyond the hold")
	p.fill("amount", "70")
	p.press("Capture 70.00 EUR")
	p.shows("Captured 70.00 EUR.")
	d.has(p, "8000 12000")
}
