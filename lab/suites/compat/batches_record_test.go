//go:build compat

package compat

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The archive batches.tar.zst has a bank with one batch of each kind in each state, and the files of
// those batches. Each file has four lines, and each line has a payee of its own.
var (
	batchKinds  = []batchKind{byPlace, byID, byOwnID, byGlobalID, history}
	batchStates = []batchState{finished, killed, refused, retried, refusedTwice, undone}
	batchLines  = []string{"first", "frozen", "typo", "last"}
)

// batchKind says how the lines of a batch are identified and ordered.
type batchKind string

const (
	byPlace    batchKind = "places"
	byID       batchKind = "ids"
	byOwnID    batchKind = "rows" // the ids number the rows, so another batch has used them
	byGlobalID batchKind = "global"
	history    batchKind = "history"
)

// batchState is how far the release got with a batch.
type batchState string

const (
	finished     batchState = "finished" // no line was refused
	killed       batchState = "killed"   // after the first line
	refused      batchState = "refused"  // two lines are in a rejected file, which has not been run
	retried      batchState = "retried"  // that file has paid both
	refusedTwice batchState = "twice"    // it has paid the typo, and the other is in a second one
	undone       batchState = "undone"   // like refusedTwice, and then reversed
)

// paidByRelease has the lines that are paid in each state.
var paidByRelease = map[batchState][]string{
	finished:     batchLines,
	killed:       {"first"},
	refused:      {"first", "last"},
	retried:      batchLines,
	refusedTwice: {"first", "typo", "last"},
	undone:       nil,
}

type storedBatch struct {
	kind  batchKind
	state batchState
}

func storedBatches() (all []storedBatch) {
	for _, kind := range batchKinds {
		for _, state := range batchStates {
			all = append(all, storedBatch{kind, state})
		}
	}
	return all
}

func (s storedBatch) name() string             { return string(s.kind) + "-" + string(s.state) }
func (s storedBatch) file() string             { return s.name() + ".csv" }
func (s storedBatch) payee(line string) string { return s.name() + "-" + line + ":eur" }

// args returns the file's name and the flags with which its batch is run or reversed.
func (s storedBatch) args() string {
	return fmt.Sprintf("%s --batch %s --global-ids=%t", s.file(), s.name(), s.kind == byGlobalID)
}

// rejectedFiles returns the names of the files that the release has written, oldest first.
func (s storedBatch) rejectedFiles() []string {
	switch s.state {
	case finished, killed:
		return nil
	case refused, retried:
		return []string{s.name() + "-rejected.csv"}
	}
	return []string{s.name() + "-rejected.csv", s.name() + "-rejected-again.csv"}
}

// text returns the correct file, in which every line pays 1.00.
func (s storedBatch) text() string {
	text := "from,to,amount"
	switch s.kind {
	case byID, byOwnID, byGlobalID:
		text += ",id"
	case history:
		text += ",effective_date"
	}
	for i, line := range batchLines {
		text += "\n@world," + s.payee(line) + ",1.00"
		switch s.kind {
		case byID, byGlobalID:
			text += "," + s.name() + "-" + line
		case byOwnID:
			text += fmt.Sprint(",", i+1)
		case history:
			text += fmt.Sprint(",2025-03-0", i+1)
		}
	}
	return text + "\n"
}

// The bank stores the refusal of a frozen payee with its content, but not that of a misspelt one.
const (
	misspelt = "-tpyo:eur"
	spelt    = "-typo:eur"
)

func (b *bank) correct(file string) {
	b.write(file, strings.ReplaceAll(b.read(file), misspelt, spelt))
}

func (r release) recordBatches(t *testing.T, p programs) {
	if r.before(t, release08) {
		return
	}
	b := newBankOf(t, p, oneServerEach)
	b.do("start")
	accounts := "name,currency\nrows:eur,EUR\n"
	for _, s := range storedBatches() {
		for _, line := range batchLines {
			accounts += s.payee(line) + ",EUR\n"
		}
	}
	b.write("payees.csv", accounts)
	b.expect(0, "", "account import payees.csv")
	b.write("rows.csv", "from,to,amount,id\n@world,rows:eur,1.00,1\n")
	b.expect(0, "", "file-transfer rows.csv")

	for _, s := range storedBatches() {
		b.beginBatch(r, s)
	}
	b.requirePaid("the release", func(s storedBatch) []string { return paidByRelease[s.state] })
	b.do("kill")
	b.pack(r.file("batches.tar.zst"))
}

// beginBatch brings a batch into its state. Afterwards no account is frozen.
func (b *bank) beginBatch(r release, s storedBatch) {
	command := "file-transfer " + s.args()
	if s.kind == byOwnID && release010.before(b.t, r) { // until then, the ids of every batch were its own
		command += " --again"
	}
	b.write(s.file(), s.text())
	switch s.state {
	case finished:
		b.expect(0, "", command)
		return
	case killed:
		b.killAfterFirstLine(command)
		return
	}
	rejected := s.rejectedFiles()[0]
	setState := "account set " + s.payee("frozen") + " --state "
	b.write(s.file(), strings.ReplaceAll(s.text(), spelt, misspelt))
	b.expect(0, "", setState+"frozen")
	b.expect(0, "", command+" --rejected "+rejected)
	if s.state == retried {
		b.expect(0, "", setState+"open")
	}
	if s.state != refused {
		b.correct(rejected)
		b.expect(0, "", b.commandIn(rejected))
	}
	if s.state == undone {
		b.expect(0, "", "reverse --file "+s.args())
	}
	b.expect(0, "", setState+"open")
}

// killAfterFirstLine runs a command with a closed pipe as its output. SIGPIPE then kills it without
// any clean-up, as soon as it prints a line's outcome.
func (b *bank) killAfterFirstLine(command string) {
	reader, writer, err := os.Pipe()
	must(b.t, err)
	defer writer.Close()
	must(b.t, reader.Close())
	cmd := b.command(b.t.Context(), b.client, words(command+" --concurrency 1 -o jsonl")...)
	cmd.Stdout = writer
	require.EqualError(b.t, cmd.Run(), "signal: broken pipe")
}

var commandInComment = regexp.MustCompile(`(?m)^#   raftbank (file-transfer .*)$`)

// commandIn returns the command that a rejected file gives for itself.
func (b *bank) commandIn(rejected string) string {
	command := firstMatch(commandInComment, b.read(rejected))
	require.NotEmpty(b.t, command, rejected)
	return command
}
