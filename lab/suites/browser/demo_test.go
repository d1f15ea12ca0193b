//go:build browser

package browser

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

var (
	pictures    = flag.String("pictures", "", "write the documents' pictures of the console into `DIR`")
	screenshots = flag.String("screens", "", "write a picture of every page and dialog that is inspected into `DIR`")
)

// testMarket looks at the orders that the demo makes while the console is open.
func testMarket(p *page, b *bank) {
	p.shows("All is well", "Order 47", "ivo:eur is frozen")
	b.awaitIndex(p.t, "q=4711", 3)
	p.slash()
	p.keys("4711")
	p.shows("Results for “4711”")
	p.keys("\r")
	p.shows("Order 4711: three books", "mia paid 64.00 EUR and was refunded 12.50.", "Capture 1", "Capture 2", "+12.50 −51.50")
	p.follow("Messages of the client")
	p.shows("PREPARE")
	p.inspect("an order with its timeline", screens)
	p.follow("Overview")
	p.press("Stop the marketplace")
	p.press("Start the marketplace")
}

// testFaults presses the fault buttons, which are visible without opening anything.
func testFaults(p *page, b *bank) {
	serves := func() bool {
		server := send[opsapi.Status](p.t, b, "GET /v1/status", "").Shards[1].Servers[1]
		return server.Up && server.Note == ""
	}
	for _, c := range []struct{ fault, state, absence, repair string }{
		{"Kill", "killed", "down", "Restart"}, {"Pause", "paused", "down", "Resume"}, {"Cut off", "cut off", "out of contact with a leader", "Reconnect"},
	} {
		p.press(c.fault + " server 5")
		p.shows("Server 5 is "+c.absence+". The bank is still available.", "Server 5 "+c.state)
		if serves() {
			p.t.Errorf("%s server 5: it still serves", c.fault)
		}
		if c.fault == "Kill" {
			p.inspect("the demo's overview", screens)
		}
		p.press(c.repair + " server 5")
		p.shows("All is well")
		if !serves() {
			p.t.Errorf("%s server 5: it does not serve", c.repair)
		}
	}
	// All three servers answer, as they do during an election.
	p.press("Cut off server 5")
	p.shows("Server 5 cut off")
	p.press("Cut off server 6")
	p.shows("C2 is unavailable: no majority.")
	p.press("Reconnect server 5")
	p.shows("All is well")

	p.press("Kill a coordinator")
	p.shows("No operator was needed, and no money stays reserved")
}

// testGrow splits C1 while the demo's orders run. The page must find the new cluster by itself.
func testGrow(p *page, b *bank) {
	p.press("Grow")
	p.shows("split from C1", "Server 12", "All is well: 12 of 12 servers", "counted the money on 4 clusters", "none lost, none added")
	s := send[opsapi.Status](p.t, b, "GET /v1/status", "")
	if s.Placement != 2 || s.Cluster(4).Parent != 1 || s.Cluster(4).First != "501" || s.Split != nil {
		p.t.Errorf("the status after the split: %+v", s)
	}
}

// testTimelineAcrossSplit draws a payment that C1 and C2 prepared, and whose vote on C1 then moved to
// C4. The steps are given, because no real payment can be timed to be open at SPLIT.
func testTimelineAcrossSplit(p *page) {
	const transfer = `{id: "moved", key: "01ARZ3NDEKTSV4RRFFQ69G5FAV", status: "committed", steps: [
		{cluster: "C4", written_by: "C1", kind: "prepare", outcome: "yes"},
		{cluster: "C2", kind: "prepare", outcome: "yes"},
		{cluster: "C1", kind: "tombstone", outcome: "moved"},
		{cluster: "C2", kind: "commit", outcome: "committed"},
		{cluster: "C4", kind: "commit", outcome: "committed"},
	].map((step, i) => ({...step, index: i + 1, term: 1, time: new Date(1e12 + 10 * i).toISOString()}))}`
	p.until(`import("./console/timeline.js").then(({timelineCard}) => {
		window.drawn ??= timelineCard([{label: "Payment", transfer: ` + transfer + `}], "moved", new AbortController().signal);
	}) && window.drawn`)
	equal(p.t, "the verdict", p.until(`drawn.querySelector(".view p").textContent`),
		"Paid in 40 ms. C4 was split off in between, and took over its parent's vote. It was applied once.")
	equal(p.t, "the log entries", p.until(`[...drawn.querySelector("tbody").rows].map(({cells}) => cells[1].textContent + " " + cells[4].textContent).join("; ")`),
		"C1 prepared, voted YES; C2 prepared, voted YES; C2 committed; C4 committed")
}

// testInDoubt resolves a payment whose second cluster was unavailable.
func testInDoubt(p *page, b *bank) {
	send[record](p.t, b, "POST /demo/faults", `{"line":"Kill 7 8"}`)
	prepareOnly(p.t, b, 2, 1050, 2050, 1)
	p.shows("C3 is unavailable", "no majority")
	p.shows("A payment is in doubt")
	p.press("Resolve")
	key := evaluate[string](p, "document.querySelector('[data-action=resolve]').dataset.key")
	send[record](p.t, b, "POST /demo/faults", `{"line":"Restart 7"}`)
	p.press("Resolve now")
	outcome := p.until("/The payment is (aborted|committed)/.exec(probe.text())?.[1]")
	equal(p.t, "the payment's status", b.get(p.t, "transfers/"+key).Status, outcome)
	p.lacks("A payment is in doubt")
}

// TestPictures makes the pictures of the documents from a running demo. They show how long payments
// took, so those payments are made while the browser is idle.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("only with -pictures DIR")
	}
	b := startDemo(t)
	p := browseAt(t, b.url, "#/consensus")
	pictureConsensus(p, b)
	pictureOverview(p, b)
	p.use(screen{1400, 900, "light"})
	p.visit("#/transfers/web-4711:1")
	p.shows("Capture 2", "Messages of the client")
	p.saveForDocs("payment", chromedp.FullScreenshot(100))
}

func pictureConsensus(p *page, b *bank) {
	// The first transfer also opens the client's connections, so the picture shows the second.
	send[record](p.t, b, "POST /demo/faults", `{"line":"Transfer 2 1002 5"}`)
	p.tells("posts", "posts", "applies", "applies")
	p.idle()
	send[record](p.t, b, "POST /demo/faults", `{"line":"Transfer 1 1001 2"}`)
	_, err := process.Await(bound, "both clusters have posted the transfer", func() (bool, string) {
		_, scene, err := b.try("GET", "/demo/consensus", "")
		return err == nil && bytes.Count(scene, []byte("posts its side")) >= 2, string(scene)
	})
	must(p.t, err)
	p.visit("#/consensus")
	p.tells("posts", "posts", "applies", "applies")
	p.stepTo("(the FINISH)")
	p.until("scrollTo(0, 0), document.activeElement.blur(), true")

	// The README shows these about 800 pixels wide, so their window is narrow.
	for name, scheme := range map[string]string{"consensus": "light", "consensus-dark": "dark"} {
		narrow := screen{1160, 776, scheme}
		p.use(narrow)
		p.do("sharpen the picture", chromedp.EmulateViewport(narrow.width, narrow.height, chromedp.EmulateScale(1.5)))
		p.saveForDocs(name, chromedp.CaptureScreenshot())
	}
}

func pictureOverview(p *page, b *bank) {
	p.use(screen{1400, 1230, "light"})
	p.idle()
	send[record](p.t, b, "GET /demo?page=overview", "") // starts the marketplace
	b.awaitIndex(p.t, "q=4711", 3)
	p.follow("Overview")
	p.awaitReadings(30)
	send[record](p.t, b, "POST /demo/faults", `{"line":"Kill 5"}`)
	p.awaitReadings(45)
	p.shows("Server 5 is down")
	p.saveForDocs("overview", chromedp.CaptureScreenshot())
	p.use(screen{1400, 1230, "dark"})
	p.saveForDocs("overview-dark", chromedp.CaptureScreenshot())
}

// idle goes to a page that neither polls nor draws.
func (p *page) idle() {
	p.visit("#/nowhere")
	p.shows("Page not found")
}

// awaitReadings waits until the overview's chart has n readings, one for each second. Waiting inside
// the page leaves the processor to the bank.
func (p *page) awaitReadings(n int) {
	p.do("watch the chart", chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := chromedp.Poll[bool](fmt.Sprint("document.querySelector('.plot .area')?.ariaValueMax >= ", n),
			chromedp.WithPollingInterval(time.Second), chromedp.WithPollingTimeout(bound))(ctx, t)
		return err
	}))
}

func (p *page) saveForDocs(name string, take chromedp.Action[[]byte]) {
	p.savePicture(filepath.Join(*pictures, name+".png"), take)
}
