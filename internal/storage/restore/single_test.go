package restore

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
)

// singleOptions restores server 1 of nine from a backup with a split and transfers in flight.
func singleOptions(t *testing.T) Options {
	b := newGrownBank(t)
	from, point := b.backUp()
	b.grown.Place("a", "b", "c")
	single := &Single{Server: 1, Bank: [16]byte{9}, Time: time.Now().Add(-time.Hour)}
	return Options{From: backup.Dir(from), Point: point, Topology: b.grown, Single: single}
}

// restoreSingle restores a server into a volume of its own, and opens it.
func restoreSingle(t *testing.T, o Options) *member {
	t.Helper()
	o.To = t.TempDir()
	r, err := Restore(t.Context(), o)
	require.NoError(t, err)

	// The volume has only bank.toml and the server's directory.
	entries, _ := os.ReadDir(o.To)
	require.Len(t, entries, 2)
	path := filepath.Join(o.To, o.Single.Server.String())
	id, err := datadir.ReadIdentity(vfs.Default, path)
	require.NoError(t, err)
	require.EqualValues(t, o.Single.Bank, id.Bank)
	m, err := openMember(path, id, r.Topology.Map())
	require.NoError(t, err)
	t.Cleanup(func() { _ = m.close() })
	return m
}

func TestServersRestoredSeparatelyAreIdentical(t *testing.T) {
	o := singleOptions(t)
	history := func(m *member) []byte { return m.state.RawRows(0, int(m.state.RowCount())) }
	for _, c := range o.Topology.Clusters {
		o.Single.Server = c.Servers[0].ID
		a := restoreSingle(t, o)
		o.Single.Server = c.Servers[1].ID
		b := restoreSingle(t, o)

		// Two servers of a cluster have the same members, state and history.
		require.Equal(t, b.members().Voters, a.members().Voters, "%s", c.Shard)
		require.Equal(t, b.state.Hash(), a.state.Hash(), "%s", c.Shard)
		require.Equal(t, history(b), history(a), "%s", c.Shard)

		// Each has yet to confirm that its peers restored the same backup.
		name, confirmed, err := a.dir.Restored()
		require.NoError(t, err, "%s", c.Shard)
		require.Equal(t, o.Point.Name(), name, "%s", c.Shard)
		require.False(t, confirmed, "%s", c.Shard)

		// Holds stay open for the grace period after the given time.
		require.Equal(t, o.Single.Time.Add(HoldGracePeriod).Unix(), a.state.Marks().HoldsUntil, "%s", c.Shard)
	}
}

func TestServersRestoredWithDifferentTimesShareNoMember(t *testing.T) {
	o := singleOptions(t)
	first := restoreSingle(t, o).members().Voters
	o.Single.Time = o.Single.Time.Add(time.Second)
	for _, id := range restoreSingle(t, o).members().Voters {
		require.NotContains(t, first, id)
	}
}

func TestAccountNumbersDependOnTheKeyIfTheTimeIsBehind(t *testing.T) {
	numbersFrom := func(bank byte) uint64 {
		b := &books{newest: numbersSince.AddDate(1, 0, 0).UnixNano(), single: &Single{Bank: [16]byte{bank}}}
		require.NoError(t, b.setMarks(numbersSince))
		return b.marks.NumbersFrom
	}
	first := numbersFrom(1)

	// The servers of one bank agree, and two banks differ.
	require.Equal(t, numbersFrom(1), first)
	require.NotEqual(t, numbersFrom(2), first)
}

func TestRestoreOfOneServerRefusesBadInput(t *testing.T) {
	o := singleOptions(t)
	valid := *o.Single
	old, _ := hex.DecodeString(o.Point.Bank)
	for _, x := range []struct {
		want   string
		change func(*Single)
	}{
		{"no server 10", func(s *Single) { s.Server = shard.ServerID(10) }},
		{"old bank", func(s *Single) { s.Bank = [16]byte(old) }},
		{"24 hours", func(s *Single) { s.Time = time.Now().Add(time.Hour) }},
		{"24 hours", func(s *Single) { s.Time = time.Now().Add(-25 * time.Hour) }},
	} {
		*o.Single = valid
		x.change(o.Single)
		o.To = t.TempDir()

		// The error names the cause, and nothing is written.
		_, err := Restore(t.Context(), o)
		left, _ := os.ReadDir(o.To)
		require.ErrorAs(t, err, &InputError{})
		require.ErrorContains(t, err, x.want)
		require.Empty(t, left)
	}
}
