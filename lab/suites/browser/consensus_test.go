//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

// laptops are the screens on which the scenes are inspected.
var laptops = []screen{{1366, 768, "dark"}, {1366, 768, "light"}}

// testConsensus must run before the overview is opened.
func testConsensus(p *page, b *bank) {
	testSixScenes(p, b)
	testPlace(p, b)
	testAbortScene(p, b)
	testSavedRecording(p, b)
	testTrueScenes(p, b)
	p.shows("Servers now")
	if status, _, _ := b.try("GET", "/v1/accounts/mia:eur", ""); status != 404 {
		p.t.Errorf("the page has started the marketplace: its account gets the status %d", status)
	}
}

// testSixScenes plays six scenes, and checks each against the history and the accounts that the
// servers have stored.
func testSixScenes(p *page, b *bank) {
	p.use(laptops[1])
	p.shows("Send a transfer.", "Servers now", "A cluster without a majority does")
	p.inspect("the invitation", laptops[1:])
	testTransferScene(p, b)
	testElectionAndCatchUpScenes(p, b)
	testOverwriteScene(p, b)
	testCrashScene(p, b)
	testSplitVoteScene(p)
}

// testPlace checks that the page stays at the user's action and step.
func testPlace(p *page, b *bank) {
	// A reload returns to a step of an earlier action.
	p.fill("action", "1")
	p.showsAccountsOf(b, "1", "1001")
	p.stepTo("Phase 2")
	p.keepsPlace()
	p.inspect("an earlier scene", screens)

	// An action from elsewhere is offered, and does not interrupt.
	send[record](p.t, b, "POST /demo/faults", `{"line":"Transfer 31 32 1"}`)
	p.shows("A new action has begun", "Phase 2")
	p.follow(p.until(`document.querySelector("#toast a").textContent`))
	p.showsAccountsOf(b, "31", "32")

	// An action that the demo does not have leads to the latest.
	p.visit("#/consensus?action=999&step=3")
	p.shows("The demo has no action 999", "Servers now")
}

// testTrueScenes has the actions that do not end as their form suggests.
func testTrueScenes(p *page, b *bank) {
	p.visit("#/consensus")
	p.transfer("51 52 1", "Transfer")
	p.shows("COMMITTED 51 -> 52: 1")
	p.do("send the second click of a double click", chromedp.DoubleClick(chromedp.CSS("[data-action=send-transfer]")))

	// The payer has the money, so the coordinator gets no NO.
	p.transfer("53 1053 1", "CrashClient 6")
	p.shows("the client exited before crash point 6")
	p.tells("Phase 2", "posts its side", "applies")
	require.NotContains(p.t, evaluate[string](p, sentences), "The coordinator is gone")
	b.hasBalances(p.t, "51 9")

	// A scene keeps the outcome of a transfer that found no majority.
	send[record](p.t, b, "POST /demo/faults", `{"line":"Partition 7|8|9"}`)
	p.shows("no majority")
	p.transfer("2051 2052 1", "Transfer")
	p.shows("2051 -> 2052: 1")
	unavailable := p.until("document.querySelector('[name=action]').value")
	send[record](p.t, b, "POST /demo/faults", `{"line":"Heal"}`)
	p.shows("healed the network")
	p.fill("action", unavailable)
	p.shows("2051 -> 2052: 1")
	p.visit("#/consensus")
}

// testAbortScene follows an amount that is pending, and is then released.
func testAbortScene(p *page, b *bank) {
	p.transfer("41 1041 99", "CrashClient 3")
	p.tells("C2 releases the pending amount")
	p.shows("41 on C1 refused", "1041 on C2 released")
	p.showsAccountsOf(b, "41", "1041")
	p.stepTo("C2 votes YES")
	p.shows("1041 on C2 pending 10 0 99 10")
}

func testTransferScene(p *page, b *bank) {
	before := b.amounts(p.t, "1", "1001")
	p.tabTo("Transfer")
	p.keys("\r")
	p.shows("COMMITTED 1 -> 1001: 2")
	for cluster := 1; cluster <= 2; cluster++ {
		leader := b.leader(p, cluster)
		prepare, commit := b.row(p, leader.Server, "1", "prepare"), b.row(p, leader.Server, "1", "commit")
		p.tells(
			fmt.Sprintf("Phase 1: .* asks C%d to vote on the transfer 1 → 1001: 2", cluster),
			fmt.Sprintf(`Server %d appends entry %d \(the PREPARE\)`, leader.Server, prepare.Index),
			fmt.Sprintf("has written entr.* %d .* acknowledges that to server %d", prepare.Index, leader.Server),
			fmt.Sprintf("Server %d commits entr.* %d\\b.* votes YES", leader.Server, prepare.Index),
			"The transfer is committed at this moment",
			fmt.Sprintf("Phase 2: .* to C%d", cluster),
			fmt.Sprintf(`Server %d appends entry %d \(the FINISH\)`, leader.Server, commit.Index),
			fmt.Sprintf("Server %d commits entr.* %d\\b.* posts", leader.Server, commit.Index))
		for server := 3*cluster - 2; server <= 3*cluster; server++ {
			p.hasEntry(server, commit, "finish, committed")
		}
	}
	p.showsAccountsOf(b, "1", "1001")
	p.fitsLaptop()
	p.until(`((box) => box.scrollHeight <= box.clientHeight && box.scrollWidth <= box.clientWidth)(document.querySelector(".sequence"))`)

	// A click on a message shows its fields.
	p.clickMessage("FINISH")
	p.until(`/^FINISH id: \w+ votes: C[12] YES, C[12] YES$/.test(document.querySelector(".fields").textContent)`)
	p.visit("#/consensus")

	p.press("Next")
	p.showsAccounts(before)
	p.press("Play")
	p.shows("Step 2 of")
	p.press("Stop")
	leader := b.leader(p, 1).Server
	prepare := b.row(p, leader, "1", "prepare")
	p.stepTo(fmt.Sprintf("Server %d appends entry %d", leader, prepare.Index))
	p.hasEntry(leader, prepare, "prepare, uncommitted")
	p.shows(fmt.Sprintf("AppendEntries term: %d prevLogIndex: %d", prepare.Term, prepare.Index-1), fmt.Sprintf("entries: %d (prepare, term %d) leaderCommit:", prepare.Index, prepare.Term))
	p.stepTo("The transfer is committed at this moment")
	p.hasEntry(leader, prepare, "prepare, committed")
	p.shows("1 on C1 reserved 10 2 0 8", "1001 on C2 pending 10 0 2 10")
	p.press("Back")
	p.shows("It can never take that vote back")
	p.press("Next")
	p.inspect("a transfer between clusters", laptops)
}

func testElectionAndCatchUpScenes(p *page, b *bank) {
	old := b.leader(p, 1).Server
	p.press(fmt.Sprint("Kill server ", old))
	p.shows("2 of 3 servers have entry")
	next := b.leader(p, 1)
	p.tells(
		fmt.Sprintf("Server %d is killed", old),
		fmt.Sprintf("Server %d .* In a pre-vote, .* It does not reach server %d", next.Server, old),
		fmt.Sprintf("Server %d begins term %d as a candidate", next.Server, next.Term),
		fmt.Sprintf("gives its only vote of term %d to server %d", next.Term, next.Server),
		fmt.Sprintf("Server %d has two of three votes, and becomes leader of term %d", next.Server, next.Term))
	p.stepTo(fmt.Sprintf("Server %d begins term %d", next.Server, next.Term))
	p.shows(fmt.Sprintf("Server %d candidate, term %d", next.Server, next.Term), fmt.Sprintf("Server %d killed", old))
	p.inspect("an election", laptops)

	p.transfer("11 12 1", "Transfer")
	p.shows("COMMITTED 11 -> 12: 1")
	p.showsAccountsOf(b, "11", "12")
	p.press(fmt.Sprint("Restart server ", old))
	p.shows("3 of 3 servers have entry")
	p.tells(fmt.Sprintf("Server %d is restarted", old), "with what it has on disk", fmt.Sprintf("Server %d has written entr", old))
	p.tells(fmt.Sprintf("Server %d has caught up", old))
	p.showsAccountsOf(b, "11", "12")
	p.hasEntry(old, b.row(p, old, "11", "intra"), "transfer, committed")
	p.stepTo(fmt.Sprintf("Server %d has written", old))
	p.inspect("a follower catches up", laptops)
}

func testOverwriteScene(p *page, b *bank) {
	// On a stalled machine, the leader can step down before the transfer reaches it.
	for payer := 1021; payer < 1026; payer++ {
		p.transfer(fmt.Sprint(payer, " 1030 1"), "CutLeader")
		p.shows(fmt.Sprint(payer, " -> 1030: 1"))
		old := p.until(`/cut off server (\d)/.exec(probe.text())?.[1]`)
		p.tells("Server "+old+" is cut off", "Server "+old+" .* steps down")
		p.showsAccountsOf(b, fmt.Sprint(payer), "1030")
		appended := regexp.MustCompile("Server " + old + ` appends entry (\d+) \(the transfer\).* It does not reach`).FindStringSubmatch(p.until(sentences))
		p.inspect("an isolated leader", laptops[1:])
		p.press("Reconnect server " + old)
		p.shows("healed the network")
		if appended == nil {
			continue
		}
		p.tells("The network is healed", "Server "+old+" discards its entr(y|ies) "+appended[1])
		p.showsAccountsOf(b, fmt.Sprint(payer), "1030")
		p.stepTo("discards")
		p.inspect("an overwritten entry", laptops)
		for _, row := range b.rows(p, int(old[0]-'0'), fmt.Sprint(payer)) {
			if fmt.Sprint(row.Index) == appended[1] {
				p.t.Errorf("server %s has applied the entry that the page calls discarded: %+v", old, row)
			}
		}
		return
	}
	p.t.Error("no isolated leader has appended its transfer")
}

func testCrashScene(p *page, b *bank) {
	p.transfer("(7, 2007, 1)", "CrashClient 4")
	p.shows("No operator was needed")
	for _, cluster := range []int{1, 3} {
		leader := b.leader(p, cluster).Server
		p.tells("The transfer is committed at this moment", "The coordinator is gone", "It needs no coordinator",
			fmt.Sprintf("Server %d commits entr.* %d\\b.* posts", leader, b.row(p, leader, "7", "commit").Index))
	}
	if all := p.until(sentences); strings.Contains(all, "the client forwards") {
		p.t.Errorf("the dead coordinator has sent a FINISH:\n%s", all)
	}
	p.showsAccountsOf(b, "7", "2007")
	p.stepTo("It needs no coordinator")
	p.shows("7 on C1 reserved 10 1 0 9", "2007 on C3 pending 10 0 1 10")
	p.inspect("a crashed coordinator", laptops)
}

func testSplitVoteScene(p *page) {
	p.press("Split vote in C3")
	p.shows("and neither won", "3 of 3 servers have entry")
	term := p.until(`/campaigned in term (\d+)/.exec(probe.text())?.[1]`)
	p.tells("the leader, is cut off", "begins term "+term, "begins term "+term, "The vote is split", "no longer delayed", "becomes leader", "is reconnected")
	p.stepTo("The vote is split")
	p.inspect("a split vote", []screen{laptops[1], screens[1]})
}

// testConsensusWithoutDemo opens the page on a bank whose servers record nothing.
func testConsensusWithoutDemo(p *page, _ *proxiedBank) {
	p.follow("Servers")
	p.shows("more than half of them work", "leader", "follower", "Server 9")
	p.lacks("Kill", "demo", "Consensus")
	const servers = `[{server: 1, up: false}, {server: 2, up: false}, {server: 3, up: true, role: "candidate", note: "has no contact with a leader"}]`
	p.until(`import("./console/health.js").then(({health}) => { window.said = health({shards: [{cluster: "C1", servers: ` + servers + `}]}).detail; }) && window.said`)
	equal(p.t, "a cluster without a majority", p.until("said"),
		"Servers 1 and 2 are down, and server 3 is out of contact with a leader. Each cluster needs a majority of its servers.")
}

// sentences is the JavaScript for the sentences of all steps, one on each line.
const sentences = `[...document.querySelectorAll(".step title")].map((title) => title.textContent).join("\n")`

// tells waits until the scene has steps that match patterns, in their order.
func (p *page) tells(patterns ...string) {
	p.t.Helper()
	want := regexp.MustCompile(strings.Join(patterns, `.*\n(?s:.*)`))
	_, err := process.Await(bound, "the scene matches "+want.String(), func() (bool, string) {
		all := evaluate[string](p, sentences)
		return want.MatchString(all), all
	})
	must(p.t, err)
}

// stepTo presses the right arrow key until the current step's sentence has a text.
func (p *page) stepTo(text string) {
	p.t.Helper()
	p.tells(regexp.QuoteMeta(text))
	for range 200 {
		p.keys(kb.ArrowRight)
		if strings.Contains(evaluate[string](p, `document.querySelector(".sentence").textContent`), text) {
			return
		}
	}
	p.t.Fatalf("the arrow key does not reach %q", text)
}

// clickMessage clicks with the mouse beside the first arrow with a label, and not on that label.
func (p *page) clickMessage(label string) {
	p.t.Helper()
	var x, y float64
	_, err := fmt.Sscan(p.until(`((step) => {
		step?.scrollIntoView({ block: "center", inline: "center" });
		const start = step?.querySelector("circle").getBoundingClientRect();
		return start && (start.x + start.width / 2) + " " + (start.bottom + 1);
	})([...document.querySelectorAll(".step")].find((step) => step.querySelector("text").textContent === %s))`, label), &x, &y)
	must(p.t, err)
	p.do("click "+label, chromedp.MouseClickXY(x, y))
}

// fitsLaptop waits until the diagram, the accounts and the logs are all in the window.
func (p *page) fitsLaptop() {
	p.t.Helper()
	p.until(`[".player", ".logs"].every((card) => document.querySelector(card).getBoundingClientRect().bottom + scrollY <= innerHeight)`)
}

func (p *page) transfer(text, failure string) {
	p.fill("transfer", text)
	p.fill("failure", failure)
	p.press("Transfer")
}

// hasEntry waits until a server's log shows the entry that wrote a row.
func (p *page) hasEntry(server int, row api.Entry, description string) {
	p.t.Helper()
	p.until("Boolean(document.querySelector(%s))", fmt.Sprintf(`[data-server="%d"] [title="Entry %d of term %d: %s"]`, server, row.Index, row.Term, description))
}

func (b *bank) leader(p *page, cluster int) opsapi.ServerStatus {
	return *send[opsapi.Status](p.t, b, "GET /v1/status", "").Cluster(cluster).LeadingServer()
}

// rows returns the rows of a server's history that concern an account.
func (b *bank) rows(p *page, server int, account string) []api.Entry {
	o, err := process.Command(b.program, "", bound, "datastore", "--config", b.config, "--server", fmt.Sprint(server), "-o", "json")
	must(p.t, err)
	var stored opsapi.Datastore
	must(p.t, json.Unmarshal([]byte(o.Out), &stored))
	return slices.DeleteFunc(stored.Servers[0].Entries, func(e api.Entry) bool { return e.From != account })
}

// row waits for a server's row of a kind that debits an account.
func (b *bank) row(p *page, server int, account, kind string) (row api.Entry) {
	_, err := process.Await(bound, "the server has a row of the kind "+kind, func() (bool, string) {
		rows := b.rows(p, server, account)
		i := slices.IndexFunc(rows, func(e api.Entry) bool { return e.Kind == kind })
		if i >= 0 {
			row = rows[i]
		}
		return i >= 0, fmt.Sprint(rows)
	})
	must(p.t, err)
	return row
}
