package store

import (
	"bytes"
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
)

const purgedText = "emma@example.com"

// purgeRun is a replica whose table is a Pebble database, and which has made one payment with text.
// Its history is shorter than a block, so each checkpoint has all rows. Pebble does not compress
// them.
type purgeRun struct {
	*storeRun
	log          *raftlog.Log
	checkpointer *Checkpointer
	payment      ledger.TransferID
}

func newPurgeRun(t *testing.T) *purgeRun {
	r := &purgeRun{storeRun: newStoreRun(t, vfs.NewMem(), nil, 1), payment: ledger.TransferID{1}}
	r.start()
	r.log = mustLog(t, r.dir)
	require.NoError(t, r.log.Append(hard(1, 1, 1), []*raftpb.Entry{ent(1, 1, "genesis")}, true))
	r.checkpointer = NewCheckpointer(r.store, r.log, CheckpointerOptions{PurgeTicks: 1})
	payment := ledger.Transfer{ID: r.payment, Debit: 1, Credit: 2, Amount: ledger.Units(1)}
	r.commit(ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Operation{payment.Record()}.WithText(purgedText)})
	return r
}

// commit logs and applies a command.
func (r *purgeRun) commit(c ledger.Command) {
	e := &ledger.Entry{Commands: []ledger.Command{c}}
	r.entries = append(r.entries, e)
	index := uint64(len(r.entries))
	require.NoError(r.t, r.log.Append(hard(1, 1, index), []*raftpb.Entry{ent(index, 1, string(ledger.EncodeEntry(e)))}, true))
	r.state.Apply(index, 1, e)
}

// turn runs the background work of one turn.
func (r *purgeRun) turn() {
	job, err := r.checkpointer.Step(0, 0)
	require.NoError(r.t, err)
	if job != nil {
		require.NoError(r.t, job.Run())
		r.checkpointer.Done(job)
	}
	task, err := r.log.NextTask()
	require.NoError(r.t, err)
	if task != nil {
		task.Run()
	}
}

// eraseAndPurge erases the payment's text, and runs until the purge has ended.
func (r *purgeRun) eraseAndPurge() {
	r.commit(ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.EraseText(r.payment)}})
	for range 30 {
		ended, err := r.checkpointer.TickPurge(func() uint64 { return math.MaxUint64 })
		require.NoError(r.t, err)
		r.turn()
		if ended {
			return
		}
	}
	r.t.Fatal("the purge does not end")
}

// filesWithText returns the files in or below a directory that contain the text.
func (r *purgeRun) filesWithText(dir string) (files []string) {
	names, err := r.fs.List(dir)
	require.NoError(r.t, err)
	for _, name := range names {
		path := r.fs.PathJoin(dir, name)
		info, err := r.fs.Stat(path)
		require.NoError(r.t, err)
		if info.IsDir() {
			files = append(files, r.filesWithText(path)...)
		} else if bytes.Contains(readAll(r.t, r.fs, path), []byte(purgedText)) {
			files = append(files, path)
		}
	}
	return files
}

func TestPurgeRemovesOldCheckpointsFromPebble(t *testing.T) {
	for _, pinned := range []bool{false, true} {
		r := newPurgeRun(t)
		r.checkpointer.Schedule(false, uint64(len(r.entries)))
		r.turn()
		r.turn()
		require.NotEmpty(t, r.filesWithText(testDir+"/state/index"))

		// While a checkpoint is pinned, a compaction puts it into one file with the next one.
		if pinned {
			_, _, err := r.store.Pin()
			require.NoError(t, err)
			r.eraseAndPurge()
			require.NoError(t, r.store.Unpin())
		}

		// Close waits until Pebble has deleted its obsolete files.
		r.eraseAndPurge()
		require.NoError(t, r.store.Close())
		require.Empty(t, r.filesWithText(testDir))
	}
}

// A damaged table runs no compaction. The purge's checkpoint must not wait for one.
func TestPurgeEndsInADamagedTable(t *testing.T) {
	r := newPurgeRun(t)
	r.store.TolerateIndexDamage()
	r.store.table.(*pebbleTable).failure.noteUnlessTolerated(datadir.Damaged("000004.sst", "is damaged"))
	r.eraseAndPurge()
	require.NoError(t, r.store.Close())
}

func TestStartRemovesAnUnfinishedErasingFile(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	name := testDir + "/state/" + erasingName + datadir.TempSuffix
	r.start()
	overwrite(t, r.fs, name, []byte(purgedText))
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())

	r.start()
	_, err := r.fs.Stat(name)
	require.Error(t, err)
}
