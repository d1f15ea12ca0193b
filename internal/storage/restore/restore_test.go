package restore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
)

// A restore derives the first new account number from the clock. It must refuse a time that would
// put the number outside its series, and use the newest row's time if the clock is behind that.
func TestRestoreHandlesAWrongClock(t *testing.T) {
	b := &books{point: &backup.Point{}}
	for _, now := range []time.Time{time.Unix(0, 0), time.Date(2025, 6, 1, 0, 0, 0, 0, time.UTC), time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)} {
		require.Error(t, b.setMarks(now), "%s", now)
	}
	newest := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	b.newest = newest.UnixNano()
	b.point.Time = newest.AddDate(40, 0, 0) // the backup was taken with a clock far ahead

	// Banks that are restored from one backup get different numbers.
	begun := map[uint64]bool{}
	for range 3 { // three banks from one backup, on a machine whose clock is behind
		require.NoError(t, b.setMarks(time.Unix(0, 0)))
		require.GreaterOrEqual(t, b.marks.NumbersFrom, uint64(newest.Sub(numbersSince).Milliseconds()))
		require.Equal(t, newest.Add(HoldGracePeriod).Unix(), b.marks.HoldsUntil)
		begun[b.marks.NumbersFrom] = true
	}
	require.Len(t, begun, 3)

	// A correct clock is used as it is.
	require.NoError(t, b.setMarks(newest.Add(time.Hour)))
	require.Equal(t, uint32(7), shard.InSeries(7, b.marks.NumbersFrom+1).Series())
	require.Equal(t, newest.Add(time.Hour+HoldGracePeriod).Unix(), b.marks.HoldsUntil)
}

// Amounts are stored in minor units, so restoring a currency with other decimal places would turn
// 12.50 points into 1250.
func TestRestoreRefusesDifferentDecimals(t *testing.T) {
	points, err := shard.ParseCurrency("PTS")
	require.NoError(t, err)
	was := shard.DefaultTopology()
	was.Decimals = []shard.Decimals{{Currency: points, Digits: 2}}
	require.Error(t, sameBooks(was, shard.DefaultTopology()), "a bank was restored without the digits of its currency")
}

// Server 1 was rolled back and has since logged a higher term, so its log looks newer. The restore
// must fail rather than discard the entries that server 3 knows to be committed.
func TestRolledBackSurvivorCannotDiscardCommittedEntries(t *testing.T) {
	members, paths := []uint64{1<<32 | 7, 3<<32 | 7}, []string(nil)

	// Write both logs. Each considers all its entries committed.
	for _, x := range []struct {
		server shard.ServerID
		terms  []uint64
	}{{1, []uint64{1, 9}}, {3, []uint64{1, 1, 1}}} {
		path := filepath.Join(t.TempDir(), x.server.String())
		d, err := datadir.Open(vfs.Default, path, datadir.Identity{Bank: [16]byte{1}, Shard: 1, Server: x.server, Incarnation: 7})
		require.NoError(t, err)
		require.NoError(t, d.SetMembers(members))
		l, err := raftlog.Open(d, raftlog.Options{Voters: members})
		require.NoError(t, err)
		var entries []*raftpb.Entry
		for i, term := range x.terms {
			entries = append(entries, &raftpb.Entry{Index: new(uint64(i + 1)), Term: new(term)})
		}
		n := len(x.terms)
		err = l.Append(&raftpb.HardState{Term: new(x.terms[n-1]), Vote: new(uint64(0)), Commit: new(uint64(n))}, entries, true)
		require.NoError(t, errors.Join(err, l.Close(), d.Close()))
		paths = append(paths, path)
	}
	_, err := OpenSurvivors(paths, shard.DefaultTopology())
	require.ErrorContains(t, err, "records entry 3 of C1 as committed", "a majority that was put back")
}

// Write access to the target directory is enough, even if its parent cannot be listed.
func TestRestoreDoesNotNeedAReadableParent(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("root reads everything")
	}
	parent := t.TempDir()
	path := filepath.Join(parent, "bank")
	require.NoError(t, errors.Join(os.Mkdir(path, 0o700), os.Chmod(parent, 0o311)))
	t.Cleanup(func() { _ = os.Chmod(parent, 0o700) })
	require.NoError(t, writeStaged(path, func(to string) error { return os.WriteFile(filepath.Join(to, "bank.key"), nil, 0o600) }))
}
