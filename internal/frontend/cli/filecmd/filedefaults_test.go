package filecmd_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// habit is what a plainClerk does to a file. The docs cover each, but not a file without ids that is
// both edited and run under a new name.
type habit struct{ hasIDs, edits, renames bool }

// TestDefaultsPayEachLineOnce has a clerk who passes no safeguard, never uses --again, and ignores
// all warnings. That clerk edits, renames, interrupts and repeats a file, and follows printed commands.
func TestDefaultsPayEachLineOnce(t *testing.T) {
	skip.Slow(t)
	c := clitest.NewBank(t)
	habits := []habit{{hasIDs: true, edits: true, renames: true}, {edits: true}, {renames: true}}
	successes := 0
	for seed := range fileSeeds(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			k := &plainClerk{habit: habits[seed%len(habits)], clerk: clerk{t: t, bank: c, dir: t.TempDir(),
				random: rand.New(rand.NewPCG(uint64(seed), 3)), prefix: fmt.Sprint("d", seed)}}
			k.begin()
			for range 16 {
				k.step()
			}
			successes += k.successes
		})
	}
	require.NotZero(t, successes, "no run exited with 0")
}

type plainClerk struct {
	clerk
	habit
	name      string   // of the current file
	batches   []string // the flags that name the batches so far, or are empty
	commands  []string // that runs have printed
	successes int
}

func (k *plainClerk) begin() {
	for range 4 {
		k.lines = append(k.lines, k.newPayee())
	}
	k.name = k.prefix + ".csv"
	first := []string{"", " --batch " + k.prefix}[k.random.IntN(2)]
	k.batches = []string{first, ""}
	k.payFile(first)
}

func (k *plainClerk) step() {
	switch n := k.random.IntN(10); {
	case n < 4 && len(k.commands) > 0:
		k.pay(k.commands[k.random.IntN(len(k.commands))])
		return
	case n < 5:
		k.open(k.payees[k.random.IntN(len(k.payees))])
	case n < 7 && k.edits:
		k.edit()
	case n < 8 && k.renames:
		k.random.Shuffle(len(k.lines), func(i, j int) { k.lines[i], k.lines[j] = k.lines[j], k.lines[i] })
		k.name = fmt.Sprintf("%s (%d).csv", k.prefix, k.runs)
	case n < 9 && k.renames:
		k.batches = append(k.batches, fmt.Sprintf(" --batch %s-%d", k.prefix, k.runs))
		k.payFile(k.batches[len(k.batches)-1])
		return
	}
	k.payFile(k.batches[k.random.IntN(len(k.batches))])
}

// payFile saves the current file, and runs it.
func (k *plainClerk) payFile(batch string) {
	rows := []string{"to,amount"}
	for _, payee := range k.lines {
		rows = append(rows, payee+",0.01")
	}
	if k.hasIDs {
		for i, id := range slices.Concat([]string{"id"}, k.lines) {
			rows[i] += "," + id
		}
	}
	path := filepath.Join(k.dir, k.name)
	require.NoError(k.t, os.WriteFile(path, []byte(strings.Join(rows, "\n")+"\n"), 0o600))
	fmt.Fprintf(&k.log, "%s has %v\n", path, k.lines)
	rejected := filepath.Join(k.dir, fmt.Sprintf("%s-rejected%d.csv", k.prefix, k.runs))
	k.pay(fmt.Sprintf("file-transfer '%s' --from @world --rejected '%s'%s", path, rejected, batch))
}

var payeeOfLine = regexp.MustCompile(`(?m)^(?:@world,)?(\w+:eur),`)

// pay runs a command, and checks the bank against its file and its exit code.
func (k *plainClerk) pay(command string) {
	code, out := k.run(command)
	paid := k.paid()
	for payee, n := range paid {
		require.LessOrEqual(k.t, n, 1, "payments to %s\n%s", payee, &k.log)
	}
	if code == exit.OK {
		words, err := shell.SplitWords(command)
		require.NoError(k.t, err)
		text, err := os.ReadFile(words[1])
		require.NoError(k.t, err)
		for _, match := range payeeOfLine.FindAllStringSubmatch(string(text), -1) {
			require.Equal(k.t, 1, paid[match[1]], "exit code 0, and payments to %s\n%s", match[1], &k.log)
			k.successes++
		}
	}
	for _, match := range printedCommand.FindAllStringSubmatch(out, -1) {
		if !strings.Contains(match[2], "--again") {
			k.commands = append(k.commands, match[2])
		}
	}
}
