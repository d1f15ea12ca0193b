package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// change applies one change to the store's state.
func (r *storeRun) change(c ledger.Change) {
	r.entries = append(r.entries, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{c}}}})
	r.state.Apply(uint64(len(r.entries)), 1, r.entries[len(r.entries)-1])
}

// saveAndRestart makes a checkpoint and opens the store again.
func (r *storeRun) saveAndRestart() {
	require.NoError(r.t, r.store.Begin(1))
	job := r.store.Step(1 << 10)
	require.NoError(r.t, job.Run())
	r.store.Done(job)
	require.NoError(r.t, r.store.Close())
	require.NoError(r.t, r.dir.Close())
	r.start()
}

func TestSettingsIndexSurvivesRestarts(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.start()
	defer func() { require.NoError(t, r.store.Close()); require.NoError(t, r.dir.Close()) }()
	indexed := func(when string, want bool) {
		t.Helper()
		v, ok := r.state.SettingsBefore(1, r.state.RowCount())
		require.Equal(t, want, ok, when)
		if ok {
			require.Equal(t, ledger.Units(7), v.CreditLine, when)
		}
	}
	r.change(ledger.Settings{Account: 1, CreditLine: ledger.Units(7)}.Change())
	r.saveAndRestart()
	indexed("after a restart", true)

	// A directory written by 0.2.0 has no keys of the settings index.
	delete(r.table.live, string(settingsKey(ledger.SettingsKey{Account: 1, Version: 1})))
	delete(r.table.live, string(settingsScannedKey))
	require.NoError(t, r.store.settings.open(r.table, r.store.path, r.state))
	indexed("before the scan", false)
	r.change(ledger.RaiseLevel(ledger.Level))
	r.saveAndRestart() // this checkpoint must not claim that the scan is done
	r.store.Tick()
	indexed("after the scan", true)
	r.change(ledger.RaiseLevel(ledger.Level))
	r.saveAndRestart()
	indexed("after the next restart", true)

	// No rows are left to scan.
	x := &r.store.settings
	require.Equal(t, x.end, x.next)
}

// TestPebbleFormatFollowsTheLevel pretends that the previous level had an older Pebble format.
func TestPebbleFormatFollowsTheLevel(t *testing.T) {
	const older = pebble.FormatColumnarBlocks
	released := pebbleFormats
	defer func() { pebbleFormats = released }()
	for level := range ledger.Level {
		pebbleFormats[level] = older
	}
	r := newStoreRun(t, vfs.NewMem(), nil, 1)
	r.entries[0].Commands[1].Changes[0] = ledger.RaiseLevel(ledger.Level - 1)
	r.start()
	defer func() { require.NoError(t, r.store.Close()); require.NoError(t, r.dir.Close()) }()
	r.saveAndRestart()
	require.Equal(t, older, r.store.table.(*pebbleTable).db.FormatMajorVersion(), "before upgrade finish")
	r.change(ledger.RaiseLevel(ledger.Level))
	r.saveAndRestart()
	got := r.store.table.(*pebbleTable).db.FormatMajorVersion()
	require.Equal(t, released[ledger.Level], got, "after upgrade finish")
}
