//go:build compat

package compat

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// TestRestoreWritesTheStateOfAReplay repeats restores of 0.7.0, which replayed the history into each
// server. With --only-server, nothing depends on chance or the clock, so the contents must be equal but
// for the format level.
//
// restored.tar.zst has the servers that the release restored from its other archives, and its new.key.
func TestRestoreWritesTheStateOfAReplay(t *testing.T) {
	const restoreTime = "2027-01-05T15:00:00Z"
	for archive, c := range map[string]struct{ servers, flags []string }{
		"backup": {servers: []string{"2", "4", "5"}, flags: []string{"--identity", "identity.txt"}},
		"split":  {servers: []string{"1", "6"}},
	} {
		t.Run(archive, func(t *testing.T) {
			b := storedBank(t, release07.file(archive+".tar.zst"))
			b.unpack(release07.file("restored.tar.zst"))
			b.config = "" // the backup has its own
			var list struct{ Points []struct{ Point string } }
			b.ask(&list, append(words("backup list backups"), c.flags...)...)
			newest := list.Points[len(list.Points)-1].Point

			for _, server := range c.servers {
				to := t.TempDir()
				args := []string{"restore", "backups", "--only-server", server, "--point", newest, "--new-key-file", "new.key", "--restore-time", restoreTime, "--to", to}
				b.ask(new(any), append(args, c.flags...)...)
				want := readStoredState(t, filepath.Join(b.dir, "from-"+archive+"-"+server, server))
				require.Equal(t, want, readStoredState(t, filepath.Join(to, server)), "server %s", server)
			}
		})
	}
}

// storedState is the replicated content of a data directory.
type storedState struct {
	head []byte // of the checkpoint; it includes the hash of all accounts
	rows []byte
}

func readStoredState(t *testing.T, path string) storedState {
	id, err := datadir.ReadIdentity(datadir.Disk(), path)
	require.NoError(t, err)
	dir, err := datadir.Open(datadir.Disk(), path, id)
	require.NoError(t, err)
	defer dir.Close()
	s, err := store.Open(dir, store.Options{})
	require.NoError(t, err)
	defer s.Close()
	state, err := s.State(id.Shard)
	require.NoError(t, err)
	require.NotZero(t, state.RowCount())

	// Each program restores to its own format level, from which it also derives the servers' Raft ids.
	marks := state.Marks()
	marks.Level = ledger.LevelSafeguards
	state.SetMarks(marks)
	head := state.Freeze().Head()
	for _, member := range state.Genesis().Members {
		head = bytes.ReplaceAll(head, binary.LittleEndian.AppendUint64(nil, member), []byte("a member"))
	}
	return storedState{head: head, rows: state.RawRows(0, int(state.RowCount()))}
}

// TestRestoredBankReadsItsPackedHistory restores a release's data that fills a history file.
func TestRestoredBankReadsItsPackedHistory(t *testing.T) {
	b := storedBank(t, release07.file("checkpoint.tar.zst"))
	b.do(`configure 'bank_accounts = ["@tax", "@escrow"]'`)

	// The restore packs the full history file of server 4.
	id, err := datadir.ReadIdentity(datadir.Disk(), filepath.Join(b.dir, b.data, "4"))
	require.NoError(t, err)
	b.ask(new(any), "restore", b.data, "--bank", hex.EncodeToString(id.Bank[:]), "--to", "restored")
	b.do("data restored")
	b.do("packed")

	// The bank finds a text id in that file, and does not pay it again.
	b.do("start")
	var before, after struct{ Balance string }
	b.ask(&before, "balance", "12")
	b.ask(new(any), words("transfer 11 12 100 + 11 @vat 19 --effective-date 2025-01-10 --id sale-1 --reference 'Sale 1'")...)
	b.ask(&after, "balance", "12")
	require.Equal(t, before, after)

	// It can read and verify every row.
	b.ask(new(any), "backup", "again")
	b.ask(new(any), "backup", "verify", "again")
}
