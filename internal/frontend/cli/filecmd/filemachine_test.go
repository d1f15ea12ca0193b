package filecmd_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// TestNoLineIsPaidTwiceUnasked checks the rule of package payrun: a line is paid again only if the
// user asked for that. A simulated clerk runs, interrupts, edits and overlaps files at random, and
// follows printed commands in any order. Set RAFTBANK_FILE_SEEDS to run more seeds.
func TestNoLineIsPaidTwiceUnasked(t *testing.T) {
	skip.Slow(t)
	c := clitest.NewBank(t)
	for seed := range fileSeeds(16) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			k := &clerk{t: t, bank: c, random: rand.New(rand.NewPCG(uint64(seed), 1)), dir: t.TempDir(),
				prefix: fmt.Sprint("s", seed), exports: seed%3 == 0, limits: map[string]map[string]int{}}
			for range 4 {
				k.lines = append(k.lines, k.newPayee())
			}
			if seed%2 == 1 { // random steps seldom repeat a file before they edit it
				k.follow(k.typeCommand(seed / 2 % commandKinds))
				k.follow(k.typeCommand(commandKinds - 1))
			}
			for range 14 {
				k.step()
			}
		})
	}
}

// fileSeeds returns the number of seeds to run: RAFTBANK_FILE_SEEDS, or else the given one.
func fileSeeds(seeds int) int {
	_, _ = fmt.Sscan(os.Getenv("RAFTBANK_FILE_SEEDS"), &seeds)
	return seeds
}

// clerk is the user, and the model of what that user has asked for. Each line pays one cent to a
// payee of its own, so a balance says how often the line was paid.
type clerk struct {
	t       *testing.T
	bank    *clitest.Client
	random  *rand.Rand
	dir     string
	prefix  string // starts the names of payees and batches, because all seeds share a bank
	exports bool   // the files are overlapping exports with bank-wide ids

	payees  []string
	lines   []string // the payees in the current file
	printed []fileCommand
	runs    int
	// limits has, for each batch that the user has asked for, how often each line was paid before it.
	limits map[string]map[string]int
	log    strings.Builder
}

// fileCommand is a command that the clerk types or pastes.
type fileCommand struct {
	line      string
	paysAgain bool // the user asks for another payment
}

func (k *clerk) newPayee() string {
	name := fmt.Sprintf("%sp%d:eur", k.prefix, len(k.payees))
	k.payees = append(k.payees, name)
	if k.random.IntN(3) > 0 {
		k.open(name)
	}
	return name
}

func (k *clerk) open(name string) {
	if code, out := clitest.RunLine(k.t, k.bank, "account open --currency EUR "+name); code != 0 {
		k.t.Fatal(out)
	}
}

func (k *clerk) step() {
	switch n := k.random.IntN(20); {
	case n < 7 && len(k.printed) > 0:
		k.follow(k.printed[k.random.IntN(len(k.printed))])
	case n == 7 && k.runs > 0, n < 11 && k.exports:
		k.edit()
	default:
		k.follow(k.typeCommand(k.random.IntN(commandKinds)))
	}
}

// edit appends, inserts or removes a line.
func (k *clerk) edit() {
	switch at := k.random.IntN(len(k.lines)); {
	case k.random.IntN(2) == 0:
		k.lines = append(k.lines, k.newPayee())
	case k.random.IntN(2) == 0 || len(k.lines) == 1:
		k.lines = slices.Insert(k.lines, at, k.newPayee())
	default:
		k.lines = slices.Delete(k.lines, at, at+1)
	}
	k.write()
}

// write saves the current file, and returns its path. Each export has a name of its own.
func (k *clerk) write() string {
	name, text := k.prefix, "to,amount\n"
	if k.exports {
		name, text = fmt.Sprint(k.prefix, "-", k.runs), "id,"+text
	}
	for _, payee := range k.lines {
		if k.exports {
			text += strings.TrimSuffix(payee, ":eur") + ","
		}
		text += payee + ",0.01\n"
	}
	path := filepath.Join(k.dir, name+".csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		k.t.Fatal(err)
	}
	fmt.Fprintf(&k.log, "%s has %v\n", path, k.lines)
	return path
}

const commandKinds = 6

// typeCommand returns a command that runs the file: under a new batch name if n is 0, with --again
// if n is 1 or 2, and otherwise with neither flag.
func (k *clerk) typeCommand(n int) fileCommand {
	rejected := filepath.Join(k.dir, fmt.Sprintf("%s-rejected%d.csv", k.prefix, k.runs))
	line := fmt.Sprintf("file-transfer '%s' --from @world --rejected '%s'", k.write(), rejected)
	batch := fmt.Sprintf(" --batch %s-week%d", k.prefix, k.runs)
	switch {
	case k.exports:
		return fileCommand{line: line + " --global-ids" + batch}
	case n == 0:
		return fileCommand{line: line + batch + " --again", paysAgain: true}
	case n < 3:
		return fileCommand{line: line + " --again", paysAgain: true}
	}
	return fileCommand{line: line}
}

var (
	printedCommand = regexp.MustCompile(`(?m)^(.*)raftbank ((?:--token-file \S+ )?file-transfer .*)$`)
	printedBatch   = regexp.MustCompile(`(?m)^(?:new )?batch (\S+)$`)
)

// follow runs a command, and checks the payments that it has made.
func (k *clerk) follow(c fileCommand) {
	retry := strings.Contains(strings.Fields(c.line)[1], "-rejected")
	if retry {
		for _, payee := range k.payees {
			if _, err := k.bank.Find(k.t.Context(), payee); err != nil && k.random.IntN(4) > 0 {
				k.open(payee)
			}
		}
	}
	before := k.paid()
	_, out := k.run(c.line)
	var batch string
	if m := printedBatch.FindStringSubmatch(out); m != nil {
		batch = m[1]
	}
	if c.paysAgain && !strings.Contains(out, "nothing was sent") {
		k.limits[batch] = maps.Clone(before)
	}
	for payee, n := range k.paid() {
		limit := k.limits[batch][payee] + 1
		if retry { // each batch may retry its own refusals
			limit = len(k.limits) + 1
			for _, earlier := range k.limits {
				earlier[payee] += n - before[payee]
			}
		}
		if n > before[payee] && n > limit {
			k.t.Fatalf("%s is paid %d times:\n%s\nwant no more than %d payments", payee, n, strings.ReplaceAll(k.log.String(), k.dir, "."), limit)
		}
	}
	for _, m := range printedCommand.FindAllStringSubmatch(out, -1) {
		again := strings.Contains(m[2], "--again")
		k.printed = append(k.printed, fileCommand{m[2], again})
		if !again && k.random.IntN(4) == 0 {
			k.follow(k.printed[len(k.printed)-1])
			return
		}
	}
}

// run returns a command's exit code and output. It interrupts some runs, and runs another export inside others.
func (k *clerk) run(line string) (int, string) {
	args, err := shell.SplitWords(line + " --concurrency 1")
	if err != nil {
		k.t.Fatal(err)
	}
	k.runs++
	ctx, interrupt := context.WithCancel(k.t.Context())
	defer interrupt()
	b := &disturbedBank{Backend: clitest.StaysOpen{Backend: k.bank}, after: 1 + k.random.IntN(4), disturb: interrupt}
	var other string
	if k.exports && k.random.IntN(2) == 0 {
		second := k.typeCommand(0).line
		k.runs++
		b.disturb = func() { _, other = clitest.RunLine(k.t, k.bank, second) }
	}
	var out strings.Builder
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }
	now := time.Date(2026, 5, 1, 12, k.runs, 0, 0, time.UTC)
	a.Now = func() time.Time { return now }
	code := cli.Run(ctx, a, args)
	fmt.Fprintf(&k.log, "$ %s\n%s%s", line, &out, other)
	return code, out.String() + other
}

func (k *clerk) paid() map[string]int {
	counts := map[string]int{}
	for _, payee := range k.payees {
		if account, err := k.bank.Find(k.t.Context(), payee); err == nil {
			b, err := k.bank.Balance(k.t.Context(), account)
			if err != nil {
				k.t.Fatal(err)
			}
			counts[payee] = int(b.In.Big().Int64())
		}
	}
	return counts
}

// disturbedBank calls disturb after some transfers.
type disturbedBank struct {
	app.Backend
	mu      sync.Mutex
	after   int
	disturb func()
}

func (b *disturbedBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	result, err := b.Backend.Transfer(ctx, t)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.after--; b.after == 0 {
		b.disturb()
	}
	return result, err
}
