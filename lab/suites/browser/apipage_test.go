//go:build browser

package browser

import (
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func TestAPIPage(t *testing.T) {
	b := startProtected(t)
	p := browseAt(t, b.url, "/docs")
	const shown = `probe.names(".operation h3")`

	p.run("the copied setup runs in a shell", func(p *page) {
		evaluate[bool](p, `navigator.clipboard.writeText = async (text) => { window.copied = text; }; true`)
		p.tabTo("Skip to the content")
		p.keys("\r\t\r")
		p.shows("Copied")
		shell := exec.CommandContext(p.t.Context(), "sh", "-ec", p.until("copied"))
		shell.Env = append(os.Environ(), "TOKEN="+b.token)
		out, err := shell.CombinedOutput()
		require.NoError(p.t, err, "%s", out)
		require.Contains(p.t, string(out), `"status":"committed"`)
	})
	p.run("without a clipboard, Copy selects the command", func(p *page) {
		evaluate[bool](p, `delete Navigator.prototype.clipboard`)
		p.press("Copy")
		p.until(`String(getSelection()).startsWith("curl")`)
	})
	p.run("the filter applies to the page and the sidebar", func(p *page) {
		p.keys("/")
		p.until(`document.activeElement.name === "filter"`)
		p.fill("filter", "put REFUND")
		require.Equal(p.t, []string{"Refund a payment"}, evaluate[[]string](p, shown))
		require.Equal(p.t, []string{"PUT Refund a payment"}, evaluate[[]string](p, `probe.names("nav details a")`))
		p.follow("Response fields")
		p.inspect("one operation", screens)

		// A link to a hidden section clears the filter.
		p.follow("Errors")
		p.until(`probe.names("[aria-current]").join() === "Errors"`)
		require.Contains(p.t, evaluate[[]string](p, shown), "Place a hold")
		p.inspect("all operations", []screen{{width: 1360, height: 900}, {width: 390, height: 844}})
	})
	p.run("the page works without its script", func(p *page) {
		disable := command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		p.do("reload without scripts", disable, chromedp.Reload())
		text := evaluate[string](p, "document.body.innerText")
		require.Contains(p.t, text, "Set BANK to")
		require.Contains(p.t, text, `curl "$BANK/v1/status"`)
		require.NotContains(p.t, text, "Copy")
	})
}
