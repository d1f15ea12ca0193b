//go:build compat

package compat

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/agestore"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/restore"
	"raftbank/internal/storage/store"
)

// TestRestoreWritesTheStateOfAReplay repeats restores of 0.7.0, which replayed the history into each
// server. With --only-server, nothing depends on chance or the clock, so the contents must be equal but
// for the format level.
//
// restored.tar.zst has the servers that the release restored from its other archives, and its new.key.
func TestRestoreWritesTheStateOfAReplay(t *testing.T) {
	for archive, c := range map[string]struct {
		servers  []shard.ServerID
		identity string
	}{
		"backup": {servers: []shard.ServerID{2, 4, 5}, identity: "identity.txt"},
		"split":  {servers: []shard.ServerID{1, 6}},
	} {
		t.Run(archive, func(t *testing.T) {
			b := storedBank(t, release07.file(archive+".tar.zst"))
			b.unpack(release07.file("restored.tar.zst"))
			for _, server := range c.servers {
				want := readStoredState(t, filepath.Join(b.dir, fmt.Sprint("from-", archive, "-", server), server.String()))
				require.Equal(t, want, readStoredState(t, b.restoreAsRecorded(server, c.identity)), "server %s", server)
			}
		})
	}
}

// restoreAsRecorded restores one server from the newest backup, and returns its directory. It uses a
// fake clock, because the recorded --restore-time is accepted only for a day.
func (b *bank) restoreAsRecorded(server shard.ServerID, identity string) string {
	began := time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC)
	var keys agestore.Keys
	if identity != "" {
		keys.IdentityFile = filepath.Join(b.dir, identity)
	}
	from, err := agestore.Wrap(backup.Dir(filepath.Join(b.dir, "backups")), keys)
	must(b.t, err)
	points, err := backup.Points(b.t.Context(), from)
	must(b.t, err)
	ring, err := datadir.KeyFile(datadir.Disk(), filepath.Join(b.dir, "new.key"), "")
	must(b.t, err)

	o := restore.Options{From: from, Point: &points[len(points)-1], To: b.t.TempDir()}
	o.Single = &restore.Single{Server: server, Bank: ring.Bank, Time: began}
	synctest.Test(b.t, func(t *testing.T) {
		<-time.After(time.Until(began))
		_, err := restore.Restore(t.Context(), o)
		must(t, err)
	})
	return filepath.Join(o.To, server.String())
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
