//go:build browser

package browser

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

const recordingOfTheDocs = "../../../docs/recording.html"

var recordingFile = flag.String("recording", "", "write a recording of the six scenes to `FILE`")

// TestRecord makes the documents' recording from a running demo, and checks its scenes on the way.
func TestRecord(t *testing.T) {
	if *recordingFile == "" {
		t.Skip("only with -recording FILE")
	}
	b := startDemo(t)
	p := browseAt(t, b.url, "#/consensus")
	testSixScenes(p, b)
	saved := p.download("Save")
	require.False(t, t.Failed(), "the recording is not written")
	require.NoError(t, os.WriteFile(*recordingFile, []byte(saved), 0o644))
}

// testSavedRecording saves the actions so far, and replays them from the disk.
func testSavedRecording(p *page, b *bank) {
	// One action has markup in its title.
	const markup = `</script><b/id=injected>`
	p.transfer("1 "+markup+" 2", "Transfer")
	p.shows("No server received this transfer")
	file := filepath.Join(p.t.TempDir(), "saved.html")
	require.NoError(p.t, os.WriteFile(file, []byte(p.download("Save")), 0o600))

	// The file has it as text, and ends each transfer with the amounts that the servers have.
	p.open(file)
	p.shows("Transfer 1 " + markup + " 2")
	p.showsAccountsOf(b, "1", "1001")
	p.chooseScene("Dead coordinator")
	p.showsAccountsOf(b, "7", "2007")
	p.do("return to the console", chromedp.Navigate(p.url+"#/consensus"))
}

// testRecordingOfTheDocs replays every step of docs/recording.html from the disk.
func testRecordingOfTheDocs(p *page) {
	p.open(recordingOfTheDocs)
	p.use(laptops[1])
	for _, scene := range []struct{ topic, sentence, accounts string }{
		{"Two-phase commit", "The transfer is committed at this moment", "1 on C1 moved 8 0 0 8 1001 on C2 moved 12 0 0 12"},
		{"Election", "becomes leader", "No step of this action concerns an account."},
		{"Catching up", "has caught up", "11 on C1 9 0 0 9 12 on C1 11 0 0 11"},
		{"Overwritten entry", "discards its entr", "1030 on C2 11 0 0 11"},
		{"Dead coordinator", "It needs no coordinator", "7 on C1 moved 9 0 0 9 2007 on C3 moved 11 0 0 11"},
		{"Split vote", "The vote is split", "No step of this action concerns an account."},
	} {
		// The scene ends with its accounts, and each step has a sentence.
		p.chooseScene(scene.topic)
		p.shows("Servers at the end", scene.accounts)
		p.until(`[...document.querySelectorAll(".step title")].map((title) => title.textContent).every((sentence) =>
			probe.press("Next") && document.querySelector(".sentence").textContent.startsWith(sentence))`)
		p.stepTo(scene.sentence)
	}
	p.fitsLaptop()
	p.inspect("the recording of the docs", []screen{laptops[1], screens[1]})

	// A reload keeps the place, and the page has loaded nothing.
	p.keepsPlace()
	require.Empty(p.t, evaluate[[]string](p, `performance.getEntriesByType("resource").map((entry) => entry.name)`))
}

func TestLanesMarkTheLeaders(t *testing.T) {
	p := browse(t, "about:blank")
	p.open(recordingOfTheDocs)
	const marked = `probe.names(".names .leader").map((name) => name.at(-1))`
	const subject = `/Server (\d)/.exec(document.querySelector(".sentence").textContent)[1]`

	// Each of a transfer's two clusters has one leader throughout.
	p.chooseScene("Two-phase commit")
	require.Len(t, evaluate[[]string](p, marked), 2)
	require.Equal(t, 2, evaluate[int](p, `new Set([...document.querySelectorAll(".lane.leader")].map((line) => line.getAttribute("x1"))).size`))

	// A killed leader loses the mark, and the winner of the election gets it.
	p.chooseScene("Election")
	p.stepTo("is killed")
	require.Empty(t, evaluate[[]string](p, marked))
	p.stepTo("becomes leader")
	require.Equal(t, []string{p.until(subject)}, evaluate[[]string](p, marked))
}

func TestPhoneShowsTheBalancesAtEveryStep(t *testing.T) {
	p := browse(t, "about:blank")
	p.use(screen{390, 700, "light"}) // what a phone's browser leaves for the page
	p.open(recordingOfTheDocs)
	p.chooseScene("Two-phase commit")
	const outOfSight = `[...document.querySelectorAll(".balances :is(th, td), .sentence, [data-action=next]")].filter((element) => {
		const { x, y, width, height } = element.getBoundingClientRect();
		return !element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
	}).map((element) => element.textContent)`
	steps := evaluate[int](p, `document.querySelectorAll(".step").length`)
	require.Positive(t, steps)
	for step := range steps {
		p.keys(kb.ArrowRight)
		require.Empty(t, evaluate[[]string](p, outOfSight), "step %d", step+1)
	}
}

func TestSplitVoteOnAPhone(t *testing.T) {
	p := browse(t, "about:blank")
	p.use(screen{390, 700, "light"})
	p.open(recordingOfTheDocs)
	p.chooseScene("Split vote")

	// A click shows a refusal's fields.
	p.clickMessage("vote: no")
	p.shows("RequestVote reply term:", "voteGranted: no")
	p.inspect("a refused vote", []screen{{390, 700, ""}})

	// The keyboard leads on to two candidates of one term, and then to a leader.
	p.stepTo("The vote is split")
	term := p.until(`/own vote in term (\d+)/.exec(probe.text())?.[1]`)
	require.Equal(t, 2, strings.Count(p.until("probe.text()"), " candidate, term "+term))
	p.shows("Click a message")
	p.stepTo("gives its only vote")
	p.shows("voteGranted: yes")
	p.stepTo("becomes leader")
	require.NotEqual(t, term, p.until(`/becomes leader of term (\d+)/.exec(probe.text())?.[1]`))
}

func TestLabelsDoNotOverprint(t *testing.T) {
	// Scenes differ from run to run, so the documents' recording gets longer labels on neighbouring lanes.
	saved, err := os.ReadFile(recordingOfTheDocs)
	require.NoError(t, err)
	require.Contains(t, string(saved), `"label":"applies `)
	file := filepath.Join(t.TempDir(), "long.html")
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(saved), `"label":"applies `, `"label":"overwrites 10–`)), 0o600))
	p := browse(t, "about:blank")
	p.open(file)
	const overprinted = `((labels) => labels.flatMap((a, i) => labels.slice(0, i)
		.filter((b) => a.row === b.row && a.box.left < b.box.right && b.box.left < a.box.right).map((b) => a.text + " and " + b.text))
	)([...document.querySelectorAll(".step text")].map((text) =>
		({ text: text.textContent, box: text.getBoundingClientRect(), row: text.closest("svg").getAttribute("y") })))`
	for _, width := range []int64{1366, 390} {
		p.use(screen{width, 700, "light"})
		for _, name := range evaluate[[]string](p, "probe.names('nav a')") {
			p.follow(name)
			p.until("probe.names('[aria-current]').includes(%s)", name)
			require.Empty(t, evaluate[[]string](p, overprinted), "%s at %d pixels", name, width)
		}
	}
}

// open opens a file from the disk.
func (p *page) open(file string) {
	p.t.Helper()
	path, err := filepath.Abs(file)
	require.NoError(p.t, err)
	address := url.URL{Scheme: "file", Path: path}
	p.do("open "+file, chromedp.Navigate(address.String()))
}

// chooseScene follows a saved recording's link to the first action with a topic.
func (p *page) chooseScene(topic string) {
	p.t.Helper()
	name := p.until("probe.names('nav a').find((name) => name.includes(%s))", ". "+topic)
	p.follow(name)
	p.until("probe.names('[aria-current]').includes(%s)", name)
}

// keepsPlace checks that the current step is in the address, and is shown again after a reload.
func (p *page) keepsPlace() {
	p.t.Helper()
	step := p.until(`/Step (\d+) of/.exec(probe.text())?.[1]`)
	sentence := p.until(`document.querySelector(".sentence").textContent`)
	p.until("location.hash.endsWith(%s)", "&step="+step)
	p.do("reload", chromedp.Reload())
	p.shows("Step "+step+" of", sentence)
}

// showsAccountsOf waits until the table of accounts has the amounts that the bank reports now.
func (p *page) showsAccountsOf(b *bank, numbers ...string) {
	p.t.Helper()
	p.showsAccounts(b.amounts(p.t, numbers...))
}

// showsAccounts waits until the table of accounts has some rows; see bank.amounts.
func (p *page) showsAccounts(rows []string) {
	p.t.Helper()
	p.until(`%s.every((wanted) => [...document.querySelectorAll(".balances tbody tr")].some((row) =>
		[...row.querySelectorAll("b, .n")].map((cell) => cell.textContent).join(" ") === wanted))`, rows)
}

// amounts returns "NUMBER BALANCE RESERVED PENDING-IN AVAILABLE" for some accounts.
func (b *bank) amounts(t *testing.T, numbers ...string) (rows []string) {
	for _, number := range numbers {
		a := send[map[string]json.RawMessage](t, b, "GET /v1/accounts/"+number, "")
		row := fmt.Sprintf("%s %s %s %s %s", number, a["balance"], a["pending_out"], a["pending_in"], a["available"])
		rows = append(rows, strings.ReplaceAll(row, `"`, ""))
	}
	return rows
}
