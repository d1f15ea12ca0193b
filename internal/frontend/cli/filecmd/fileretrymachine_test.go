package filecmd_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// TestNoRetryIsPaidTwice is TestNoLineIsPaidTwiceUnasked for a clerk who never asks for a second
// payment. That clerk deletes, inserts and corrects the lines of rejected files, runs them under any
// batch, and meets outages. Every other seed starts from what release 0.7.0 leaves behind. The test
// also checks the reverse: no line is reported as committed unless it was paid.
func TestNoRetryIsPaidTwice(t *testing.T) {
	skip.Slow(t)
	c := clitest.NewBank(t)
	for seed := range fileSeeds(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			k := &retryClerk{hasIDs: seed%3 > 0, old: seed%2 == 1, clerk: clerk{t: t, bank: c, dir: t.TempDir(),
				random: rand.New(rand.NewPCG(uint64(seed), 2)), prefix: fmt.Sprint("r", seed), exports: seed%3 == 2}}
			k.begin()
			k.varyOriginal() // random steps seldom do this before the first retry
			steps := []func(){k.retry, k.retry, k.retry, k.editRejected, k.editRejected, k.rerun, k.rerun, k.meetOutage, k.varyOriginal, k.reuseIDs}
			for range 2 {
				for _, i := range k.random.Perm(len(steps)) {
					steps[i]()
				}
			}
			k.finish()
		})
	}
}

// retryClerk pays one file under the batch that is named like its prefix, and then the refused lines.
type retryClerk struct {
	clerk
	hasIDs bool
	old    bool     // release 0.7.0 began the batch
	rows   []string // of the original file
	files  []string // the rejected files, oldest first

	checked int // lines that were reported as committed
}

// corrections fixes the mistakes in the lines of a retryClerk.
var corrections = strings.NewReplacer(":typo", ":eur", ",0.00", ",0.01")

// begin runs a file whose first line is paid. The others have a frozen payee, a typo or no amount.
func (k *retryClerk) begin() {
	for i, ending := range []string{":eur,0.01", ":eur,0.01", ":typo,0.01", ":typo,0.01", ":eur,0.00"} {
		name := fmt.Sprint(k.prefix, "p", i)
		k.payees = append(k.payees, name+":eur")
		k.open(name + ":eur")
		row := "@world," + name + ending + ",,,,"
		if k.hasIDs {
			row += name
		}
		k.rows = append(k.rows, row)
	}
	k.setState("frozen")
	if k.old {
		k.beginAsOldRelease()
		return
	}
	k.pay(k.bank, k.original(k.rows)+" --batch "+k.prefix)
}

// beginAsOldRelease leaves the records and the rejected file of 0.7.0: it has claims and no retry ids.
func (k *retryClerk) beginAsOldRelease() {
	marker := hashedID("raftbank file-transfer numbering\x00%s\x00retry", k.prefix)
	if k.hasIDs && !k.exports {
		beginWithOwnIDs(k.t, k.bank, k.prefix)
	}
	k.pay(&faultyBank{Backend: k.bank, skipped: marker}, k.original(k.rows)+" --batch "+k.prefix)
	const comments = "# 4 transfers from pay.csv, refused in batch %s.\n#   raftbank file-transfer FILE --batch %[1]s-again\n"
	k.save(k.files[0], fmt.Sprintf(comments, k.prefix)+tableOfRows(k.rows[1:]))
	if !k.exports {
		return
	}
	name := sha256.Sum256([]byte(k.prefix))
	for _, payee := range k.payees[1:] {
		id, err := client.TransferID(strings.TrimSuffix(payee, ":eur"))
		require.NoError(k.t, err)
		for position := range 3 {
			_, err := k.bank.Cancel(k.t.Context(), hashedID("raftbank file-transfer retry\x00%s %d %d", id, position, name[position]%128))
			require.NoError(k.t, err)
		}
	}
}

func hashedID(format string, args ...any) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, format, args...))
	return client.ID(sum[:16])
}

func tableOfRows(rows []string) string {
	return "from,to,amount,currency,reference,date,id\n" + strings.Join(rows, "\n") + "\n"
}

func (k *retryClerk) setState(state string) {
	code, out := clitest.RunLine(k.t, k.bank, "account set "+k.payees[1]+" --state "+state)
	require.Zero(k.t, code, out)
}

func (k *retryClerk) save(path, text string) {
	require.NoError(k.t, os.WriteFile(path, []byte(text), 0o600))
	fmt.Fprintf(&k.log, "%s has:\n%s\n", path, text)
}

// original saves a version of the original file, and returns its command without a batch.
func (k *retryClerk) original(rows []string) string {
	path := filepath.Join(k.dir, k.prefix+".csv")
	k.save(path, tableOfRows(rows))
	return fmt.Sprintf("file-transfer '%s' --global-ids=%t", path, k.exports)
}

// pay runs a command with a new rejected file, checks the bank and that file, and returns the output.
func (k *retryClerk) pay(b app.Backend, command string) string {
	k.runs++
	path := filepath.Join(k.dir, fmt.Sprintf("%s-%d.csv", k.prefix, k.runs))
	out := k.runChecked(b, fmt.Sprintf("%s --rejected '%s'", command, path))
	rejected, _ := os.ReadFile(path) // there is none without refusals
	if len(rejected) > 0 {
		k.files = append(k.files, path)
	}
	for payee, n := range k.paid() {
		require.LessOrEqual(k.t, n, 1, "payments to %s\n%s", payee, &k.log)
		if n == 1 && !k.old {
			require.NotContains(k.t, string(rejected), strings.TrimSuffix(payee, "eur"), "a paid line is called refused\n%s", &k.log)
		}
	}
	return out
}

// runChecked runs a command, and returns its output. Each line that it reports as committed
// must have moved its money, or that of its correction.
func (k *retryClerk) runChecked(b app.Backend, command string) string {
	_, out := clitest.RunLine(k.t, b, command+" --strict -o jsonl")
	fmt.Fprintf(&k.log, "$ %s\n%s", command, out)
	words, err := shell.SplitWords(command)
	require.NoError(k.t, err)
	rows := strings.Split(k.read(words[1]), "\n")
	for text := range strings.Lines(out) {
		var reported struct {
			Line    int
			Outcome client.Outcome
		}
		if json.Unmarshal([]byte(text), &reported) != nil || reported.Outcome != client.Committed {
			continue
		}
		payee := strings.Split(corrections.Replace(rows[reported.Line-1]), ",")[1]
		require.Equal(k.t, 1, k.paid()[payee], "line %d is called committed\n%s", reported.Line, &k.log)
		k.checked++
	}
	return out
}

// pick returns the path and the text of any rejected file.
func (k *retryClerk) pick() (path, text string) {
	path = k.files[k.random.IntN(len(k.files))]
	return path, k.read(path)
}

func (k *retryClerk) read(path string) string {
	text, err := os.ReadFile(path)
	require.NoError(k.t, err)
	return string(text)
}

// retry corrects some lines of a rejected file, and runs it.
func (k *retryClerk) retry() {
	path, text := k.pick()
	lines := strings.Split(text, "\n")
	for i := range lines {
		if k.random.IntN(3) == 0 {
			lines[i] = corrections.Replace(lines[i])
		}
	}
	k.save(path, strings.Join(lines, "\n"))
	if k.random.IntN(4) == 0 {
		k.setState("open")
	}
	batch := k.batchFlag(text, []string{printedBatchFlag(text), "", "--again"}[k.random.IntN(3)])
	b := &faultyBank{Backend: k.bank}
	b.losesAnswer.Store(k.random.IntN(4) == 0)
	k.pay(b, fmt.Sprintf("file-transfer '%s' %s", path, batch))
}

// batchFlag returns the wanted flag, unless the file is one of an old batch and has no retry ids.
func (k *retryClerk) batchFlag(text, wanted string) string {
	if k.old && !strings.Contains(text, "retry_id") {
		return printedBatchFlag(text)
	}
	return wanted
}

// printedBatchFlag returns the --batch of the command at the top of a rejected file.
func printedBatchFlag(text string) string {
	_, rest, _ := strings.Cut(text, " --batch ")
	return "--batch " + strings.Fields(rest)[0]
}

// editRejected deletes a line of a rejected file, or inserts one from any other. The first file stays
// complete, for finish.
func (k *retryClerk) editRejected() {
	path, text := k.pick()
	_, other := k.pick()
	lines, others := strings.Split(text, "\n"), strings.Split(other, "\n")
	isRetry := func(line string) bool {
		return strings.HasPrefix(line, "@world") && strings.Contains(line, "rb-retry-")
	}
	at := slices.IndexFunc(lines, isRetry)
	others = slices.DeleteFunc(others, func(line string) bool { return !isRetry(line) })
	if at < 0 {
		return
	}
	if len(others) == 0 || k.random.IntN(2) == 0 {
		lines = slices.Delete(lines, at, at+1)
	} else {
		lines = slices.Insert(lines, at, others[k.random.IntN(len(others))])
	}
	if path == k.files[0] {
		path = filepath.Join(k.dir, k.prefix+"-copy.csv")
		k.files = append(k.files, path)
	}
	k.save(path, strings.Join(lines, "\n"))
}

// rerun runs the original file again, or a later export of the same lines.
func (k *retryClerk) rerun() {
	batch := k.prefix
	if k.exports && k.random.IntN(2) == 0 {
		batch += fmt.Sprint("-week", k.runs)
	}
	k.pay(k.bank, k.original(k.rows)+" --batch "+batch)
}

// printedHint matches the command that an error in JSON advises.
var printedHint = regexp.MustCompile(`"hint":"[^"]*raftbank (file-transfer [^"]*)"`)

// meetOutage runs the original file with and without its batch during an outage, and follows any advice.
func (k *retryClerk) meetOutage() {
	down := &faultyBank{Backend: k.bank, down: true}
	for _, flag := range []string{"", " --batch " + k.prefix} {
		if advice := printedHint.FindStringSubmatch(k.pay(down, k.original(k.rows)+flag)); advice != nil {
			// Without look-ups, the run cannot know of retries, so its rejected file is not checked.
			_, out := clitest.RunLine(k.t, down, advice[1])
			fmt.Fprintf(&k.log, "$ %s\n%s", advice[1], out)
		}
	}
}

// varyOriginal gives lines of the original file other ids.
func (k *retryClerk) varyOriginal() {
	switch {
	case !k.hasIDs: // an inserted line moves the last one, which is corrected
		last := len(k.rows) - 1
		rows := append(slices.Clone(k.rows[:last]), "@world,"+k.payees[0]+",0.02", corrections.Replace(k.rows[last]))
		k.pay(k.bank, k.original(rows)+" --batch "+k.prefix)
	case !k.exports:
		k.pay(k.bank, k.original(k.rows)+" --global-ids --batch "+k.prefix+"-global")
	}
}

// reuseIDs runs the batch with another payee in each line in turn. That payee must get nothing.
func (k *retryClerk) reuseIDs() {
	stranger := k.prefix + "x:eur"
	k.open(stranger)
	for i, row := range k.rows {
		rows := slices.Clone(k.rows)
		rows[i] = strings.Replace(corrections.Replace(row), k.payees[i], stranger, 1)
		k.runChecked(k.bank, k.original(rows)+" --batch "+k.prefix)
	}
}

// finish corrects and runs every rejected file. Each line must then be paid, with any bank-wide id.
func (k *retryClerk) finish() {
	k.setState("open")
	k.pay(k.bank, k.original(k.rows)+" --batch "+k.prefix)
	for _, path := range k.files {
		text := corrections.Replace(k.read(path))
		k.save(path, text)
		k.pay(k.bank, fmt.Sprintf("file-transfer '%s' %s", path, k.batchFlag(text, "--again")))
	}
	k.reuseIDs()
	require.NotZero(k.t, k.checked)
	if k.old { // without retry ids, only the newest generation can pay a line
		return
	}
	paid := k.paid()
	for _, payee := range k.payees {
		require.Equal(k.t, 1, paid[payee], "payments to %s\n%s", payee, &k.log)
		if k.exports {
			id := strings.TrimSuffix(payee, ":eur")
			require.Contains(k.t, k.textOfPayment(id), id)
		}
	}
}

// textOfPayment returns the text by which a search finds the payment of a line with a bank-wide id.
func (k *retryClerk) textOfPayment(id string) string {
	first, err := client.TransferID(id)
	require.NoError(k.t, err)
	chains, err := bank.New(k.bank, nil).Files(app.Operator).Follow(k.t.Context(), []bank.Attempt{{First: first}})
	require.NoError(k.t, err)
	record, err := k.bank.GetTransfer(k.t.Context(), chains[0].ID())
	require.NoError(k.t, err)
	return record.Text
}

// faultyBank is a real bank with some faults.
type faultyBank struct {
	app.Backend
	down        bool        // look-ups fail, as they do while any cluster is down
	losesAnswer atomic.Bool // the outcome of the next transfer is reported as unknown
	skipped     client.ID   // a marker that is not written
}

func (b *faultyBank) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	if b.down {
		return nil, &client.Error{Code: client.CodeUnavailable, Message: "C3 does not answer"}
	}
	return b.Backend.LookUp(ctx, ts)
}

func (b *faultyBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	result, err := b.Backend.Transfer(ctx, t)
	if b.losesAnswer.Swap(false) {
		return client.Result{Transfer: t, Outcome: client.Unknown}, client.ErrUnknownOutcome
	}
	return result, err
}

func (b *faultyBank) Cancel(ctx context.Context, id client.ID) (client.Result, error) {
	if id == b.skipped {
		return client.Result{}, nil
	}
	return b.Backend.Cancel(ctx, id)
}
