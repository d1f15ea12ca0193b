//go:build browser

package browser

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFirstVisit looks at the demo's console in its first seconds, when it has almost no data.
func TestFirstVisit(t *testing.T) {
	b := startDemo(t)
	p := browse(t, b.url)
	p.use(laptops[1])
	p.shows("Server 9", "Order 47", "Fees")

	p.run("the servers come first", func(p *page) {
		require.True(p.t, evaluate[bool](p, `document.querySelector("main .card").matches(".servers")`))
		bottom := evaluate[float64](p, `[...document.querySelectorAll(".server")].at(-1).getBoundingClientRect().bottom`)
		require.LessOrEqual(p.t, bottom, float64(laptops[1].height))
	})
	p.run("the sales are announced", func(p *page) {
		require.Contains(p.t, evaluate[string](p, `document.querySelector("h1 + p").innerText`), "The sales are invented")
	})
	p.run("a chart's heading and axis fit its readings", func(p *page) {
		p.until(`document.querySelector(".plot .area").ariaValueMax >= 3`)
		chart := evaluate[struct{ Heading, Newest, AxisEnd, Position string }](p, `({
			heading: document.querySelector(".overview .top :is(h1, h2)").innerText,
			newest: document.querySelector(".plot .readout span").innerText,
			axisEnd: document.querySelector(".plot .axis :last-child").innerText,
			position: document.querySelector(".plot circle").getAttribute("cx"),
		})`)
		require.Equal(p.t, chart.Newest, chart.AxisEnd)
		require.Equal(p.t, "100%", chart.Position)
		require.Equal(p.t, "Running totals", chart.Heading)
	})
	p.run("a frozen account needs attention at once", func(p *page) {
		p.shows("ivo:eur is frozen")
		send[record](p.t, b, "PATCH /v1/accounts/ivo:eur", `{"version":1,"state":"open"}`)
		// Other banks would look again after 30 seconds. This page's clock now stands still.
		evaluate[bool](p, `{ const now = performance.now(); performance.now = () => now; true }`)
		defer evaluate[bool](p, `delete performance.now`)
		p.lacks("ivo:eur is frozen")
	})
	p.run("a button's output is in view", func(p *page) {
		p.press("Kill a coordinator")
		require.True(p.t, evaluate[bool](p, `document.querySelector(".output").getBoundingClientRect().top < innerHeight`))
		p.shows("No operator was needed")
	})
	p.run("a stopped marketplace is announced", func(p *page) {
		p.press("Stop the marketplace")
		p.shows("Start the marketplace")
		require.Contains(p.t, evaluate[string](p, `document.querySelector("h1 + p").innerText`), "marketplace is stopped")
	})
	p.run("a space follows each mark", func(p *page) {
		p.use(screens[1])
		p.visit("#/transfers?q=4711")
		p.shows("refund for a damaged book")
		require.Contains(p.t, evaluate[string](p, "probe.text()"), "refund bookshop → mia")
	})
	p.run("the axis of a new account has seconds", func(p *page) {
		p.visit("#/accounts/mia:eur")
		p.shows("Whole statement")
		require.Regexp(p.t, `^\d\d:\d\d:\d\d\s+\d\d:\d\d:\d\d$`, evaluate[string](p, `document.querySelector(".plot .axis").innerText`))
	})
	p.run("the header links to the API's reference", func(p *page) {
		require.Contains(p.t, evaluate[[]string](p, `probe.names("header a")`), "API docs")
		p.follow("API docs")
		p.until(`location.pathname === "/docs" && probe.text().includes("Place a hold")`)
	})
}
