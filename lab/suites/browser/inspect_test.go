//go:build browser

package browser

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// inspector defines the function "inspect", which needs axe-core.
//
//go:embed testdata/inspect.js
var inspector string

// axeCore installs the version that testdata/package-lock.json pins, and returns its source.
var axeCore = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "raftbank-axe")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		return nil, err
	}
	npm := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	npm.Dir = dir
	if output, err := npm.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("install axe-core: %w: %s", err, output)
	}
	return os.ReadFile(filepath.Join(dir, "node_modules/axe-core/axe.min.js"))
})

// screen is a window's size in pixels, and its colour scheme. Without a scheme, only the layout is
// inspected, which takes no time.
type screen struct {
	width, height int64
	scheme        string
}

func (s screen) String() string { return fmt.Sprint(s.width, "-", s.scheme) }

// screens has each width and each scheme once, because a scheme changes nothing but colours.
// otherScreens has the other two combinations.
var (
	screens      = []screen{{1360, 900, "light"}, {390, 844, "dark"}}
	otherScreens = []screen{{1360, 900, "dark"}, {390, 844, "light"}}
)

func (p *page) use(s screen) {
	p.t.Helper()
	scheme := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: s.scheme}}}
	p.do("use the screen "+s.String(), chromedp.EmulateViewport(s.width, s.height), command(emulation.SetEmulatedMedia, scheme))
}

// findings returns what is wrong with the topmost dialog, or else the page: see testdata/inspect.js.
func (p *page) findings(on screen) []string {
	p.t.Helper()
	if !evaluate[bool](p, "'inspect' in globalThis") {
		axe, err := axeCore()
		must(p.t, err)
		evaluate[bool](p, string(axe)+";"+inspector+";true")
	}
	p.use(on)
	found, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](fmt.Sprintf("inspect(%t)", on.scheme == ""), chromedp.EvalAwaitPromise))
	must(p.t, err)
	return found
}

// inspect fails the test for each finding on some screens. With -screens, it saves a picture of each.
func (p *page) inspect(name string, on []screen) {
	p.t.Helper()
	size := evaluate[[]int64](p, "[innerWidth, innerHeight]")
	for _, s := range on {
		for _, finding := range p.findings(s) {
			p.t.Errorf("%s on the screen %s: %s", name, s, finding)
		}
		if *screenshots != "" {
			file := regexp.MustCompile(`\W+`).ReplaceAllString(fmt.Sprint(filepath.Base(p.t.Name()), " ", name[:min(len(name), 40)], " ", s), "-")
			p.savePicture(filepath.Join(*screenshots, file+".png"), chromedp.FullScreenshot(100))
		}
	}
	p.use(screen{size[0], size[1], "light"})
}

// inspectPages visits pages of the console, and inspects each once it has loaded.
func (p *page) inspectPages(on []screen, addresses ...string) {
	p.t.Helper()
	for _, address := range addresses {
		p.visit("#/" + address)
		p.until("document.querySelector('h1') && probe.loaded()")
		p.lacks("The request failed", "Page not found", "There is no")
		p.inspect("#/"+address, on)
	}
}

func (p *page) savePicture(file string, take chromedp.Action[[]byte]) {
	p.t.Helper()
	picture, err := chromedp.Run(p.ctx, take)
	must(p.t, err)
	must(p.t, os.WriteFile(file, picture, 0o644))
}

// testInspection plants a defect of each kind in a page that has none.
func testInspection(p *page, _ *proxiedBank) {
	phone := screens[1]
	defer p.use(screen{1400, 900, "light"})
	p.visit("#/nowhere")
	p.shows("Page not found")
	equal(p.t, "the findings without a defect", p.findings(phone), "[]")
	for _, c := range []struct{ html, style, want string }{
		{`<p>Dark on dark</p>`, "color: #333", "rule color-contrast fails"},
		{`<select></select>`, "", "rule select-name fails"},
		{`<p>Wide</p>`, "width: 500px", "scrolls sideways"},
		{`<p>1,234.56789</p>`, "width: 40px", "1,234.56789 wraps"},
		{`<div>1,234.56789</div>`, "width: 40px; overflow: hidden", "1,234.56789 is cut off"},
		{`<input aria-label="Amount" inputmode="decimal" value="1,234.56789">`, "width: 60px", "1,234.56789 is cut off"},
		{`<table><tr><td class="n">1.50<tr><td class="n">0.0042</table>`, "", "0.0042 is not aligned with 1.50"},
		{`<p><span class="dot">refund</span>bakery</p>`, "", "no space follows"},
		{`<p>Click here</p>`, "cursor: pointer", "the Tab key does not reach"},
		{`<a href="#/elsewhere" tabindex="-1">Elsewhere</a>`, "", "the Tab key does not reach"},
		{`<a href="#/">Home</a>`, "outline: none", "does not show its focus"},
	} {
		evaluate[string](p, fmt.Sprintf("main.innerHTML = %q; main.firstChild.style.cssText = %q", c.html, c.style))
		if found := strings.Join(p.findings(phone), "\n"); !strings.Contains(found, c.want) {
			p.t.Errorf("%s with the style %q: found %q, want %q", c.html, c.style, found, c.want)
		}
	}
}
