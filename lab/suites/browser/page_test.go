//go:build browser

package browser

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"raftbank/lab/fixtures/process"
)

// bound is how long the browser may take to show something. It is generous, because a busy machine
// is not a failure.
const bound = time.Minute

// probe is added to every page. It defines the object "probe", which the methods of page call.
//
//go:embed testdata/probe.js
var probe string

// page is a browser tab on a console.
type page struct {
	t         *testing.T
	ctx       context.Context
	url       string          // of the console
	downloads string          // the directory
	savedAs   string          // the name of the latest download
	pressed   map[string]bool // the actions of the buttons that were pressed
	inspected map[string]bool // the dialogs that were inspected, by the action that submits them
}

// browse starts a browser on a console. Its time zone is not UTC, which is the bank's.
func browse(t *testing.T, url string) *page { return browseAt(t, url, "") }

// browseAt is browse with another first page.
func browseAt(t *testing.T, url, address string) *page {
	t.Helper()
	p := &page{t: t, url: url, downloads: t.TempDir(), pressed: map[string]bool{}}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.StartTimeout(bound), chromedp.IgnoreCertErrors, chromedp.Env("TZ=Europe/Berlin"))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it does not start as root otherwise
	}
	allocator, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	p.ctx, stop = chromedp.NewContext(allocator)
	t.Cleanup(stop)
	p.prepareTab(address)
	_, err := chromedp.CallBrowser(p.ctx, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: p.downloads})
	must(t, err)
	return p
}

// prepareTab adds the probe to a new tab, and opens the console in it.
func (p *page) prepareTab(address string) {
	p.t.Helper()
	must(p.t, chromedp.Do(p.ctx)) // the tab lives as long as the context of its first call
	_, err := chromedp.Call(p.ctx, cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: probe})
	must(p.t, err)
	// A headless window never has the focus, and so would not show where it is.
	p.do("focus the window", command(emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}))
	p.do("open the console", chromedp.EmulateViewport(1400, 900), chromedp.Navigate(p.url+address))
}

// newTab opens another tab of the same browser.
func (p *page) newTab() (tab *page, closeTab func()) {
	p.t.Helper()
	other := *p
	other.ctx, closeTab = chromedp.NewContext(p.ctx)
	p.t.Cleanup(closeTab)
	other.prepareTab("")
	return &other, closeTab
}

// run runs a subtest in the same tab.
func (p *page) run(name string, test func(*page)) bool {
	return p.t.Run(name, func(t *testing.T) {
		sub := *p
		sub.t = t
		test(&sub)
	})
}

// do runs steps in the browser.
func (p *page) do(what string, steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, bound)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		p.t.Fatalf("%s: %v", what, err)
	}
}

// command sends a command of the DevTools protocol.
func command[P, R any](c cdp.Command[P, R], parameters P) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, c, parameters)
		return err
	})
}

// evaluate returns the value of a JavaScript expression.
func evaluate[T any](p *page, expression string) T {
	p.t.Helper()
	v, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](expression))
	must(p.t, err)
	return v
}

// until waits until a JavaScript expression is truthy, and returns its value as text. The arguments
// are formatted as JSON. It fails as soon as the page has a defect: see probe.defects.
func (p *page) until(format string, args ...any) string {
	p.t.Helper()
	for i := range args {
		text, err := json.Marshal(args[i])
		must(p.t, err)
		args[i] = string(text)
	}
	expression := fmt.Sprintf(format, args...)
	var got struct{ Value, Defects, Text string }
	_, err := process.Await(bound, expression, func() (bool, string) {
		text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](
			`JSON.stringify({value: String((`+expression+`) || ""), defects: probe.defects(), text: document.body.innerText})`))
		if err == nil {
			err = json.Unmarshal([]byte(text), &got)
		}
		if err != nil { // the page may be loading
			return false, err.Error()
		}
		return got.Value != "" || got.Defects != "", got.Text
	})
	must(p.t, err)
	if got.Defects != "" {
		p.t.Fatalf("while waiting for %s: %s; the page says:\n%s", expression, got.Defects, got.Text)
	}
	return got.Value
}

// visit goes to an address below the console's. A page of the console is built afresh, even if it
// is the current one.
func (p *page) visit(address string) {
	p.t.Helper()
	if strings.HasPrefix(address, "#") {
		p.until("probe.visit(%s)", address)
		return
	}
	p.do("visit "+address, chromedp.Navigate(p.url+"/"+address))
}

// shows waits for texts. Any white space matches a space.
func (p *page) shows(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.until("probe.text().includes(%s)", text)
	}
}

// lacks waits until texts are gone.
func (p *page) lacks(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.until("!probe.text().includes(%s)", text)
	}
}

// press presses the first button with a name, once it is visible, enabled and not covered.
//
// If the page has a set of inspected dialogs, it first inspects a dialog that is not in it. TestConsole
// presses every button, so it misses no dialog, and sees each with its fields filled in.
func (p *page) press(name string) {
	p.t.Helper()
	if p.inspected != nil {
		p.until("probe.names('button').includes(%s)", name)
		dialog := evaluate[string](p, "probe.dialog()")
		if dialog != "" && !p.inspected[dialog] {
			p.inspected[dialog] = true
			p.inspect("the dialog "+dialog, screens)
		}
	}
	p.pressed[p.until("probe.press(%s)", name)] = true
}

// clickSubmit clicks where the dialog's main button is. Each count is the place of a click in a
// series, so a double click is 1, 2.
func (p *page) clickSubmit(counts ...int) {
	p.t.Helper()
	at := evaluate[struct{ X, Y float64 }](p, "document.querySelector('dialog [type=submit]').getBoundingClientRect().toJSON()")
	for _, count := range counts {
		p.do("click", chromedp.MouseClickXY(at.X+10, at.Y+10, chromedp.ClickCount(count)))
	}
}

// follow follows the first link with a name.
func (p *page) follow(name string) {
	p.t.Helper()
	p.until("probe.press(%s, 'a, summary')", name)
}

// offers waits until the page has exactly these buttons.
func (p *page) offers(names ...string) {
	p.t.Helper()
	p.until("probe.names('button').join() === %s", strings.Join(names, ","))
}

// fill sets the last field with a name, as if the user had typed in it.
func (p *page) fill(name, text string) {
	p.t.Helper()
	p.until("probe.fill(%s, %s)", name, text)
}

// keys types on the keyboard.
func (p *page) keys(keys string) {
	p.t.Helper()
	p.do("type "+keys, chromedp.KeyEvent(keys))
}

// slash presses the key / and waits for the search. KeyEvent would also type the character, even if
// the page prevents that.
func (p *page) slash() {
	p.t.Helper()
	p.do("press /", command(input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "/", Text: "/"}))
	p.until("document.activeElement.name === 'search' && !document.activeElement.value")
}

// tabTo presses Tab until a link or button with a name has the focus.
func (p *page) tabTo(name string) {
	p.t.Helper()
	for range 100 {
		if evaluate[string](p, "probe.name(document.activeElement)") == name {
			return
		}
		p.keys("\t")
	}
	p.t.Fatalf("the Tab key does not reach %q", name)
}

func (p *page) signIn(token string) {
	p.t.Helper()
	p.shows("This bank requires a token")
	p.fill("token", token)
	p.press("Sign in")
	p.lacks("This bank requires a token")
}

// download presses a button, and returns the content of the file that it saves.
func (p *page) download(name string) string {
	p.t.Helper()
	p.press(name)
	var files []string
	pattern := "*.csv"
	if strings.HasSuffix(name, "Excel") {
		pattern = "*.xlsx"
	} else if name == "hledger" {
		pattern = "*.journal"
	} else if name == "Save" {
		pattern = "*.html"
	}
	_, err := process.Await(bound, "a file is saved", func() (bool, string) {
		files, _ = filepath.Glob(filepath.Join(p.downloads, pattern))
		refusal := evaluate[string](p, "document.querySelector('#toast .no')?.innerText ?? ''")
		if refusal != "" {
			p.t.Fatalf("the download failed: %s", refusal)
		}
		return len(files) == 1, fmt.Sprint(files)
	})
	must(p.t, err)
	content, err := os.ReadFile(files[0])
	must(p.t, err)
	must(p.t, os.Remove(files[0]))
	p.savedAs = filepath.Base(files[0])
	return string(content)
}

// localTime returns a moment as a datetime-local field of the browser takes it.
func (p *page) localTime(at time.Time) string {
	p.t.Helper()
	return evaluate[string](p, fmt.Sprintf("new Date(%d - 60000 * new Date(%[1]d).getTimezoneOffset()).toISOString().slice(0, -1)", at.UnixMilli()))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
