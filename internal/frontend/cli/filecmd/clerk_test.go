package filecmd_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// TestNoLineIsPaidTwice lets a careless clerk pay one payroll against the real ledger. The clerk
// edits, renames, retries and undoes the file, and follows the commands that the program prints.
// Runs are killed, cut off, interrupted, and overtaken by other runs. The type books has the
// properties that must hold. For a larger test, pass -rapid.checks=5000 -rapid.seed=0.
func TestNoLineIsPaidTwice(t *testing.T) {
	skip.Slow(t)
	setUnlessGiven(t, "rapid.seed", "1")
	setUnlessGiven(t, "rapid.checks", "20")
	t.Chdir(t.TempDir())
	seen := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			k := newClerk(t, seen)
			k.pay(t)
			t.Repeat(map[string]func(*rapid.T){
				"edit":            k.edit,
				"edit and retry":  k.editAndRetry,
				"rename":          k.rename,
				"pay":             k.pay,
				"undo":            k.undo,
				"follow":          k.follow,
				"follow as well":  k.follow,
				"change the bank": k.changeBank,
			})
		})
	})

	// A program that refused everything would have the properties too.
	for _, event := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[event], event)
	}
	for _, event := range []string{paidByRetry, paidTwiceAsStated, paidBack, finishedBatch, kill, overtake} {
		require.NotZero(t, seen[event], event)
	}
}

// setUnlessGiven sets a flag for one test, unless the command line has it.
func setUnlessGiven(t *testing.T, name, value string) {
	f := flag.Lookup(name)
	if f.Value.String() != f.DefValue {
		return
	}
	require.NoError(t, f.Value.Set(value))
	t.Cleanup(func() { require.NoError(t, f.Value.Set(f.DefValue)) })
}

// What can happen to a run while it is stalled.
const (
	nothing   = "nothing"
	kill      = "kill"
	outage    = "outage"
	interrupt = "interrupt"
	overtake  = "overtake"
)

// clerk is the user of one payroll.
type clerk struct {
	*books
	servers *clitest.MemServers
	started time.Time
	format  string // each has advice of its own

	files   map[string][]wage
	current string    // the file that the clerk works on
	batches []string  // the names that commands have used
	advice  []command // that the last command has printed
	staff   int       // how many employees have ever had a line
}

// command is a command line that the clerk types or pastes.
type command struct {
	args   []string
	stated int // the sum that its advice said it would pay a second time, in cents
}

func newClerk(t *rapid.T, seen map[string]int) *clerk {
	k := &clerk{books: newBooks(seen), files: map[string][]wage{}, current: "wages.csv", started: time.Now()}
	k.hasIDs = rapid.Bool().Draw(t, "has ids")
	k.format = rapid.SampledFrom([]string{"table", "plain"}).Draw(t, "format")
	k.bank = clitest.NewMemBank(t, clitest.Timed, func(_ clitest.TestingT, s *clitest.MemServers) { k.servers = s })
	k.admin(t, "account open firm:eur --currency EUR")
	k.admin(t, "transfer @world firm:eur "+rapid.SampledFrom([]string{"5000.00", "2.00"}).Draw(t, "funds"))
	var lines []wage
	for range rapid.IntRange(3, 6).Draw(t, "lines") {
		lines = append(lines, k.hire(t))
	}
	k.save(t, lines)
	return k
}

// admin runs a command that must succeed.
func (k *clerk) admin(t *rapid.T, line string) {
	code, _, errs := clitest.Run(k.bank, "", nil, strings.Fields(line)...)
	require.Zero(t, code, "%s: %s", line, errs)
}

// hire returns the line of a new employee, whose account may be frozen or missing.
func (k *clerk) hire(t *rapid.T) wage {
	k.staff++
	w := wage{employee: k.staff, bank: "a", cents: usualCents}
	switch rapid.SampledFrom([]string{"open", "frozen", "missing", "open"}).Draw(t, "account") {
	case "open":
		k.open(t, w)
	case "frozen":
		k.open(t, w)
		k.admin(t, "account set "+w.payee()+" --state frozen")
	}
	return w
}

// open makes sure that a line's account exists and is not frozen.
func (k *clerk) open(t *rapid.T, w wage) {
	if _, exists := k.accounts[w.account()]; exists {
		k.admin(t, "account set "+w.payee()+" --state open")
		return
	}
	k.admin(t, "account open --currency EUR "+w.payee())
	numbers, err := k.bank.FindAll(t.Context(), w.payee())
	require.NoError(t, err)
	k.accounts[w.account()] = numbers[0]
}

// save writes the current file. Advice on --again was about its old content.
func (k *clerk) save(t *rapid.T, lines []wage) {
	text := "to,amount"
	if k.hasIDs {
		text += ",id"
	}
	for _, w := range lines {
		text += fmt.Sprintf("\n%s,%d.00", w.payee(), w.cents/100)
		if k.hasIDs {
			text += fmt.Sprint(",wage-", w.employee)
		}
	}
	require.NoError(t, os.WriteFile(k.current, []byte(text+"\n"), 0o600))
	t.Logf("%s:\n%s", k.current, text)
	k.files[k.current] = lines
	k.advice = slices.DeleteFunc(k.advice, func(c command) bool { return c.has("--again") })
}

// edit changes any line, whether or not it is paid.
func (k *clerk) edit(t *rapid.T) {
	lines := slices.Clone(k.files[k.current])
	at := rapid.IntRange(0, len(lines)-1).Draw(t, "line")
	unpaid := slices.IndexFunc(lines, func(w wage) bool { return len(k.paymentsTo(w.employee)) == 0 })
	if unpaid >= 0 && rapid.Bool().Draw(t, "an unpaid one instead") {
		at = unpaid
	}
	w := lines[at]
	switch rapid.SampledFrom([]string{"account", "move", "amount", "insert", "append", "delete"}).Draw(t, "edit") {
	case "account":
		lines[at].bank = map[string]string{"a": "b", "b": "a"}[w.bank]
		k.open(t, lines[at])
	case "amount":
		lines[at].cents = usualCents + raisedCents - w.cents
	case "move":
		lines = slices.Delete(lines, at, at+1)
		lines = slices.Insert(lines, rapid.IntRange(0, len(lines)).Draw(t, "to"), w)
	case "insert":
		lines = slices.Insert(lines, at, k.hire(t))
	case "append":
		lines = append(lines, k.hire(t))
	case "delete":
		if len(lines) > 1 {
			lines = slices.Delete(lines, at, at+1)
		}
	}
	k.save(t, lines)
}

func (k *clerk) editAndRetry(t *rapid.T) {
	k.edit(t)
	k.run(t, k.typed("file-transfer", k.batches[len(k.batches)-1], "--retry"))
}

// rename saves a copy of the file under another name, and goes on with the copy.
func (k *clerk) rename(t *rapid.T) {
	lines := k.files[k.current]
	k.current = rapid.SampledFrom([]string{"copy.csv", "wages.csv"}).Draw(t, "name")
	k.save(t, lines)
}

// changeBank creates or removes a cause of refusals.
func (k *clerk) changeBank(t *rapid.T) {
	w := rapid.SampledFrom(k.files[k.current]).Draw(t, "line")
	switch rapid.SampledFrom([]string{"repair all", "open", "freeze", "time out"}).Draw(t, "change") {
	case "repair all":
		k.admin(t, "transfer @world firm:eur 5000.00")
		for _, w := range k.files[k.current] {
			k.open(t, w)
		}
	case "open":
		k.open(t, w)
	case "freeze":
		k.open(t, w)
		k.admin(t, "account set "+w.payee()+" --state frozen")
	case "time out": // the transfers that killed runs have left undecided
		synctest.Wait()
		k.servers.Bank.Recover()
	}
}

// typed returns a command on the current file. An empty batch is the file's default one.
func (k *clerk) typed(verb, batch string, flags ...string) command {
	args := append(strings.Fields(verb), k.current, "--from", "firm:eur")
	if batch != "" {
		args = append(args, "--batch", batch)
	}
	return command{args: append(args, flags...)}
}

// drawBatch returns no name, one that was used, or one that is likely to be new.
func (k *clerk) drawBatch(t *rapid.T) string {
	return rapid.SampledFrom(slices.Concat([]string{""}, k.batches, []string{"may"})).Draw(t, "batch")
}

func (k *clerk) pay(t *rapid.T) {
	c := k.typed("file-transfer", k.drawBatch(t))
	if len(k.batches) > 0 && rapid.Bool().Draw(t, "retry") {
		c.args = append(c.args, "--retry")
	}
	k.run(t, c)
}

func (k *clerk) undo(t *rapid.T) { k.run(t, k.typed("reverse --file", k.drawBatch(t))) }

func (k *clerk) follow(t *rapid.T) {
	if len(k.advice) == 0 {
		k.pay(t)
		return
	}
	k.seen["printed commands followed"]++
	k.run(t, k.advice[rapid.IntRange(0, len(k.advice)-1).Draw(t, "advice")])
}

// run runs a command, and lets something happen to it before one of its writes.
func (k *clerk) run(t *rapid.T, c command) {
	event := rapid.SampledFrom([]string{nothing, nothing, kill, overtake, nothing, outage, interrupt}).Draw(t, "event")
	k.runWith(t, c, event)
}

func (k *clerk) runWith(t *rapid.T, c command, event string) {
	r := &clerkRun{command: c, lines: k.files[c.file()]}
	if k.isDistantCopy(r) || k.revivesBatch(r) {
		k.seen["commands left out as undetectable"]++
		return
	}
	if r.batch() != "" && !slices.Contains(k.batches, r.batch()) {
		k.batches = append(k.batches, r.batch())
	}
	var at stallPoint
	switch {
	case event == nothing:
	case rapid.IntRange(0, 2).Draw(t, "where") < 2:
		at.transfer = rapid.IntRange(1, 6).Draw(t, "transfer")
	default:
		at.cancel = rapid.IntRange(1, 99).Draw(t, "cancellation")
	}
	t.Logf("$ raftbank %s", strings.Join(c.args, " "))
	k.begin(t, r)
	p := startStalling(k.servers, k.now, at, slices.Concat(c.args, []string{"-o", k.format}))
	defer p.wait() // a failed check must not leave it running
	if p.isStalled() {
		t.Logf("%s at %+v", event, at)
		k.seen[event]++
	} else {
		event = nothing
	}
	switch event {
	case kill:
		p.cutOff.Store(true)
		p.interrupt()
	case outage:
		p.cutOff.Store(true)
	case interrupt:
		p.interrupt()
	case overtake:
		k.record(t, r)
		k.runWith(t, k.drawRival(t, r), rapid.SampledFrom([]string{nothing, kill}).Draw(t, "event"))
	}
	p.wait()
	k.record(t, r)
	k.advice = nil
	if event == kill {
		return
	}
	t.Logf("%sexit code %d", &p.out, p.code)
	require.NotEqual(t, exit.Internal, p.code)
	k.end(t, r, p.code)
	k.readAdvice(t, p.out.String())
}

// drawRival returns a command to run while r is stalled. Without ids, two batches that start at the
// same moment cannot be detected, so it has the same batch.
func (k *clerk) drawRival(t *rapid.T, r *clerkRun) command {
	rival := command{args: slices.Clone(r.args), stated: r.stated}
	if r.args[0] != "file-transfer" {
		return rival
	}
	if k.hasIDs && rapid.Bool().Draw(t, "another batch") {
		return k.typed("file-transfer", k.drawBatch(t))
	}
	if !r.has("--retry") && rapid.Bool().Draw(t, "retry") {
		rival.args = append(rival.args, "--retry")
	}
	return rival
}

func (k *clerk) now() time.Time { return clitest.BankTime.Add(time.Since(k.started)) }

// commandWithSum matches a command at the end of a line, and any sum that the line says it pays twice.
var commandWithSum = regexp.MustCompile(`(?m)^(?:.* ([\d,]+)\.00 EUR (?:a second time|and repeats))?.*(?::|^) +raftbank (.*)$`)

func (k *clerk) readAdvice(t *rapid.T, out string) {
	for _, match := range commandWithSum.FindAllStringSubmatch(out, -1) {
		args, err := shell.SplitWords(match[2])
		require.NoError(t, err)
		var euros int
		_, _ = fmt.Sscan(strings.ReplaceAll(match[1], ",", ""), &euros) // it stays 0 if no sum is stated
		k.advice = append(k.advice, command{args: args, stated: 100 * euros})
	}
}

func (c command) has(flag string) bool { return slices.Contains(c.args, flag) }

// after returns the argument that follows a word, or "".
func (c command) after(word string) string {
	at := slices.Index(c.args, word)
	if at < 0 {
		return ""
	}
	return c.args[at+1]
}

func (c command) file() string { return c.after("file-transfer") + c.after("--file") }

func (c command) batch() string {
	if c.has("--batch") {
		return c.after("--batch")
	}
	return c.file()
}
