package restore

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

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
	if err != nil {
		t.Fatal(err)
	}
	if entries, _ := os.ReadDir(o.To); len(entries) != 2 {
		t.Fatalf("the volume has %v, want only bank.toml and one server", entries)
	}
	path := filepath.Join(o.To, o.Single.Server.String())
	id, err := datadir.ReadIdentity(vfs.Default, path)
	if err != nil || id.Bank != o.Single.Bank {
		t.Fatalf("the directory belongs to %+v: %v", id, err)
	}
	m, err := openMember(path, id, r.Topology.Map())
	if err != nil {
		t.Fatal(err)
	}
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
		if !slices.Equal(a.members().Voters, b.members().Voters) {
			t.Errorf("%s has the members %v and %v", c.Shard, a.members(), b.members())
		}
		if a.state.Hash() != b.state.Hash() || !bytes.Equal(history(a), history(b)) {
			t.Errorf("the servers of %s have different states", c.Shard)
		}
		if name, confirmed, err := a.dir.Restored(); name != o.Point.Name() || confirmed || err != nil {
			t.Errorf("%s would not compare its backup: %q, %v, %v", c.Shard, name, confirmed, err)
		}
		if got := a.state.Marks().HoldsUntil; got != o.Single.Time.Add(holdGracePeriod).Unix() {
			t.Errorf("%s keeps holds until %d, which is not a day after the given time", c.Shard, got)
		}
	}
}

func TestServersRestoredWithDifferentTimesShareNoMember(t *testing.T) {
	o := singleOptions(t)
	first := restoreSingle(t, o).members().Voters
	o.Single.Time = o.Single.Time.Add(time.Second)
	for _, id := range restoreSingle(t, o).members().Voters {
		if slices.Contains(first, id) {
			t.Errorf("both have the member %x", id)
		}
	}
}

func TestAccountNumbersDependOnTheKeyIfTheTimeIsBehind(t *testing.T) {
	numbersFrom := func(bank byte) uint64 {
		b := &books{newest: numbersSince.AddDate(1, 0, 0).UnixNano(), single: &Single{Bank: [16]byte{bank}}}
		if err := b.setMarks(numbersSince); err != nil {
			t.Fatal(err)
		}
		return b.marks.NumbersFrom
	}
	first := numbersFrom(1)
	if first != numbersFrom(1) || first == numbersFrom(2) {
		t.Error("the servers of one bank must agree, and two banks must differ")
	}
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
		_, err := Restore(t.Context(), o)
		left, _ := os.ReadDir(o.To)
		if !errors.As(err, &InputError{}) || !strings.Contains(err.Error(), x.want) || len(left) > 0 {
			t.Errorf("want %q and no files, got %v and %v", x.want, err, left)
		}
	}
}
