//go:build compat

package compat

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// replayingRelease is 0.7.0, whose restore replays the history into each server. TestScripts compares
// the answers of restored banks with those that each release has recorded.
const replayingRelease release = "ffe1d50"

// TestRestoreWritesTheStateOfAReplay restores the same servers with both programs. With --only-server,
// nothing depends on chance or the clock, so their contents must be equal but for the format level.
func TestRestoreWritesTheStateOfAReplay(t *testing.T) {
	old := replayingRelease.build(t)
	for archive, c := range map[string]struct{ servers, flags []string }{
		"backup": {servers: []string{"2", "4", "5"}, flags: []string{"--identity", "identity.txt"}},
		"split":  {servers: []string{"1", "6"}},
	} {
		t.Run(archive, func(t *testing.T) {
			b := newBank(t, current)
			b.config = "" // the backup has its own
			b.unpack(replayingRelease.file(archive + ".tar.zst"))
			require.Zero(t, b.run("init", "--key-file", "new.key").Code)
			var list struct{ Points []struct{ Point string } }
			b.ask(&list, append(words("backup list backups"), c.flags...)...)
			newest := list.Points[len(list.Points)-1].Point
			began := time.Now().Format(time.RFC3339)

			restore := func(p programs, server string) storedState {
				b.programs = p
				to := t.TempDir()
				args := []string{"restore", "backups", "--only-server", server, "--point", newest, "--new-key-file", "new.key", "--restore-time", began, "--to", to}
				b.ask(new(any), append(args, c.flags...)...)
				return readStoredState(t, filepath.Join(to, server))
			}
			for _, server := range c.servers {
				require.Equal(t, restore(old, server), restore(current, server), "server %s", server)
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
	b := newBank(t, current)
	b.unpack(replayingRelease.file("checkpoint.tar.zst"))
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
