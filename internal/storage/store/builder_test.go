package store

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
)

// stateWithRows returns a state whose history has that many rows: the genesis, and then payments with
// scattered ids.
func stateWithRows(t *testing.T, rows int) *ledger.State {
	var payments []ledger.Record
	for i := range rows - 1 {
		hash := sha256.Sum256(fmt.Append(nil, i))
		payments = append(payments, ledger.Transfer{ID: ledger.TransferID(hash[:]), Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record())
	}
	s := ledger.New(1)
	s.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{
		{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{Shard: 1, Map: shard.DefaultTopology().Map(), Members: []uint64{1}, OpeningBalance: 1e6, BankAccounts: 3}},
		{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}},
	}})
	for batch := range slices.Chunk(payments, 1000) {
		index, _ := s.Applied()
		s.Apply(index+1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdTransfer, Records: batch}}})
	}
	require.EqualValues(t, rows, s.RowCount())
	return s
}

// twoDirs opens the directories of two replicas.
func twoDirs(t *testing.T, fs vfs.FS) (dirs []*datadir.Dir) {
	for _, server := range []shard.ServerID{1, 2} {
		id := testIdentity()
		id.Server = server
		d, err := datadir.Open(fs, "/data/"+server.String(), id)
		require.NoError(t, err)
		dirs = append(dirs, d)
	}
	return dirs
}

// buildStores adds the rows in parts that end neither with a block nor with a file.
func buildStores(dirs []*datadir.Dir, s *ledger.State, o Options) (err error) {
	b, err := NewBuilder(dirs, s.Freeze(), o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	for raw := range slices.Chunk(s.RawRows(0, int(s.RowCount())), 100*ledger.RowSize) {
		if err := b.Add(raw); err != nil {
			return err
		}
	}
	_, err = b.Finish()
	return err
}

func TestBuiltStoresSurviveAPowerCut(t *testing.T) {
	for name, c := range map[string]struct {
		fileBlocks, rows int
		plain            bool
		packed           int // files
	}{
		"less than a block":         {fileBlocks: 2, rows: 5},
		"one row short of a file":   {fileBlocks: 2, rows: 2*blockRows - 1},
		"exactly two files":         {fileBlocks: 2, rows: 4 * blockRows, packed: 2},
		"files, a block and a row":  {fileBlocks: 2, rows: 5*blockRows + 1, packed: 2},
		"without packing":           {fileBlocks: 2, rows: 5*blockRows + 1, plain: true},
		"a file of several batches": {fileBlocks: buildBlocks + 3, rows: (buildBlocks + 5) * blockRows, packed: 1},
	} {
		t.Run(name, func(t *testing.T) {
			want := stateWithRows(t, c.rows)
			fs := vfs.NewCrashableMem()
			o := Options{HistoryBytes: int64(c.fileBlocks) * historyBlock, Window: c.rows / 3, WithoutPacking: c.plain}
			require.NoError(t, buildStores(twoDirs(t, fs), want, o))

			// Each replica has the state, the rows and the ids, from only what was synced.
			for _, d := range twoDirs(t, fs.CrashClone(vfs.CrashCloneCfg{})) {
				s, err := Open(d, Options{Window: o.Window})
				require.NoError(t, err)
				got, err := s.State(1)
				require.NoError(t, err)
				require.Equal(t, want.Hash(), got.Hash())
				require.True(t, bytes.Equal(want.RawRows(0, c.rows), got.RawRows(0, c.rows)))
				require.EqualValues(t, c.packed, s.Metrics()["history_files_packed"])
				for position := 1; position < c.rows; position += 1 + c.rows/200 {
					require.True(t, got.Knows(want.Rows(uint64(position), 1)[0].Record.ID()))
				}
				require.NoError(t, s.Close())
			}
		})
	}
}

func TestBuilderReportsEachFailedWrite(t *testing.T) {
	for failing := int64(1); ; failing++ {
		// One write or sync fails, in a history file or a run of ids of the second replica.
		var seen atomic.Int64
		fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			watched := strings.Contains(op.Path, historyFiles.Prefix) || op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, runName)
			if watched && strings.HasPrefix(op.Path, testDir) && op.Kind.ReadOrWrite() == errorfs.OpIsWrite && seen.Add(1) == failing {
				return errorfs.ErrInjected
			}
			return nil
		}))
		err := buildStores(twoDirs(t, fs), stateWithRows(t, 3*blockRows), Options{HistoryBytes: 2 * historyBlock, Window: 40})
		if seen.Load() < failing {
			require.NoError(t, err)
			require.Greater(t, failing, int64(8))
			return
		}
		require.ErrorIs(t, err, errorfs.ErrInjected, "operation %d", failing)
	}
}
