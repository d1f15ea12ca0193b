//go:build compat

package compat

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestBatchesContinue finishes and undoes the batches of every release that wrote retry ids. A refused
// line can be paid by --retry or by its old rejected file, but only once in either order.
func TestBatchesContinue(t *testing.T) {
	ways := map[string]func(*bank){
		"retry first":          (*bank).retryFirst,
		"rejected files first": (*bank).rejectedFilesFirst,
		"undo first":           (*bank).undoFirst,
	}
	for _, r := range releasesSince(t, release08) {
		for name, way := range ways {
			t.Run(string(r)+"/"+name, func(t *testing.T) {
				t.Parallel()
				b := newBankOf(t, current, oneServerEach)
				b.unpack(r.file("batches.tar.zst"))
				b.do("start")
				if !release010.before(t, r) {
					b.repeatUndos()
				}
				way(b)
			})
		}
	}
}

// repeatUndos stops the rejected files of the batches that were undone, which 0.10.0 did not do.
func (b *bank) repeatUndos() {
	for _, kind := range batchKinds {
		b.expect(0, "", "reverse --file "+storedBatch{kind, undone}.args())
	}
}

func (b *bank) retryFirst() {
	// Repeating a run finishes a killed one, but tries no refused line again.
	b.rerunBatches()
	b.requirePaid("a rerun", func(s storedBatch) []string {
		if s.state == killed {
			return batchLines
		}
		return paidByRelease[s.state]
	})

	b.retryBatches()
	b.requirePaid("--retry", allUnlessUndone)

	b.payRejectedFiles()
	b.requirePaid("the rejected files", allUnlessUndone)

	b.undoBatches()
	b.requirePaid("the undo", noLines)
}

func (b *bank) rejectedFilesFirst() {
	b.payRejectedFiles()
	b.requirePaid("the rejected files", func(s storedBatch) []string {
		if s.state == killed {
			return paidByRelease[killed]
		}
		return allUnlessUndone(s)
	})

	// The original files still have their typos here.
	b.rerunBatches()
	b.requirePaid("a rerun", allUnlessUndone)

	b.retryBatches()
	b.requirePaid("--retry", allUnlessUndone)

	// Without --batch, a file is either refused or found to be paid.
	for _, s := range storedBatches() {
		if s.state != undone {
			out := b.run(slices.Delete(words("file-transfer "+s.args()), 2, 4)...)
			require.Contains(b.t, []int{0, 2}, out.Code, out)
		}
	}
	b.requirePaid("a run without --batch", allUnlessUndone)
}

func (b *bank) undoFirst() {
	b.undoBatches()
	b.requirePaid("the undo", noLines)

	for _, s := range storedBatches() {
		b.correct(s.file())
		b.expect(2, "nothing was sent", s.retryCommand())
		for _, rejected := range s.rejectedFiles() {
			b.correct(rejected)
			b.expect(2, "nothing was sent", "file-transfer "+rejected+" --batch "+rejected)
		}
	}
	b.requirePaid("retries after the undo", noLines)
}

func (b *bank) rerunBatches() {
	for _, s := range storedBatches() {
		b.expect(s.exitCode(), "", "file-transfer "+s.args())
	}
}

// retryBatches corrects the original files, and retries their refused lines.
func (b *bank) retryBatches() {
	for _, s := range storedBatches() {
		b.correct(s.file())
		b.expect(s.exitCode(), "", s.retryCommand())
	}
}

// payRejectedFiles runs the newest rejected file of each batch as that file says. It then runs all of
// them as new batches, which try again whatever is unpaid.
func (b *bank) payRejectedFiles() {
	for _, s := range storedBatches() {
		files := s.rejectedFiles()
		if len(files) == 0 {
			continue
		}
		newest := files[len(files)-1]
		b.correct(newest)
		b.expect(s.exitCode(), "", b.commandIn(newest))
		for _, rejected := range files {
			b.expect(s.exitCode(), "", "file-transfer "+rejected+" --batch "+rejected)
		}
	}
}

func (b *bank) undoBatches() {
	for _, s := range storedBatches() {
		b.expect(0, "", "reverse --file "+s.args())
	}
}

func (s storedBatch) retryCommand() string {
	command := "file-transfer " + s.args() + " --retry"
	if s.kind == history {
		command += " --hold-back=false"
	}
	return command
}

// exitCode is that of a command that continues the batch.
func (s storedBatch) exitCode() int {
	if s.state == undone {
		return 2
	}
	return 0
}

func noLines(storedBatch) []string { return nil }

func allUnlessUndone(s storedBatch) []string {
	if s.state == undone {
		return nil
	}
	return batchLines
}

// requirePaid checks that the given lines of each batch are paid once, and no others.
func (b *bank) requirePaid(after string, paid func(storedBatch) []string) {
	b.t.Helper()
	b.awaitIdle()
	var list struct {
		Accounts []struct{ Name, Balance string }
	}
	b.ask(&list, "account", "list")
	got := map[string]string{}
	for _, account := range list.Accounts {
		got[account.Name] = account.Balance
	}
	want := map[string]string{"rows:eur": "100"}
	for _, s := range storedBatches() {
		for _, line := range batchLines {
			want[s.payee(line)] = "0"
		}
		for _, line := range paid(s) {
			want[s.payee(line)] = "100"
		}
	}
	require.Equal(b.t, want, got, "the balances after %s", after)
}
