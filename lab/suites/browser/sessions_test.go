//go:build browser

package browser

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// testSessions changes the user behind a page's back.
func testSessions(p *page, b *proxiedBank) {
	d := newDeal(p, b)
	clerk := b.newToken(p.t, "clerk", "--rights", "transfer")

	// Another tab signs in as another user.
	tab, closeTab := p.newTab()
	tab.press("Sign out admin")
	tab.signIn(clerk)
	closeTab()
	p.until("probe.names('button').includes('Sign out clerk')")

	// The cookie changes without a word to this tab, which has a form open and does not poll.
	p.visit("#/holds/" + d.name)
	p.press("Capture")
	login := fmt.Sprintf(`fetch("console/login", {method: "POST", body: JSON.stringify({token: %q})}).then(() => 0)`, b.token)
	_, err := chromedp.Run(p.ctx, chromedp.Evaluate[int](login, chromedp.EvalAwaitPromise))
	must(p.t, err)
	p.press("Capture 30.00 EUR")
	p.until("probe.names('button').includes('Sign out admin')")
	d.has(p, untouched)

	// The message about a failed sign-out outlasts the outage.
	p.shows("Held: 30.00 EUR")
	b.set(offline)
	p.press("Sign out admin")
	p.shows("You are still signed in.")
	b.set(noFault)
	p.visit("#/accounts/" + d.payer)
	p.shows("Available 120.00", "You are still signed in.")

	// Back and Forward during a sign-in start the console once.
	p.press("Sign out admin")
	p.shows("This bank requires a token")
	evaluate[string](p, `location.hash = "#/accounts"`)
	evaluate[bool](p, "history.back(), true")
	p.signIn(clerk)
	p.until("probe.names('header button').join() === 'Search,Sign out clerk'")

	// A revoked token clears the page.
	p.visit("#/accounts/" + d.payer)
	p.shows("Available 120.00")
	token := filepath.Join(p.t.TempDir(), "token")
	must(p.t, os.WriteFile(token, []byte(b.token), 0o600))
	o, err := process.Command(b.program, "", bound, "token", "revoke", "clerk", "--no-wait", "--key-file", b.keyFile, "--config", b.config, "--token-file", token)
	require.NoError(p.t, err)
	require.Zero(p.t, o.Code, o)
	p.shows("This bank requires a token", "revoked")
	require.NotContains(p.t, evaluate[string](p, "document.documentElement.outerHTML"), d.payer)
	p.signIn(b.token)
}
