package restore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
)

func openMember(path string, id datadir.Identity, table shard.Map) (*member, error) {
	d, err := datadir.Open(vfs.Default, path, id)
	if err != nil {
		return nil, err
	}
	m := &member{path: path, dir: d}
	return m, m.load(table)
}

// newLongerBank returns a grownBank that has three full blocks of history before its split.
func newLongerBank(t *testing.T) *grownBank {
	var refused []ledger.Record
	for id := range byte(100) {
		refused = append(refused, pay(testPayment{id: 100 + id, from: 1, to: 2, amount: 1000})...)
	}
	return newGrownBank(t, refused...)
}

func (b *grownBank) must(err error) {
	b.t.Helper()
	require.NoError(b.t, err)
}

// damage opens a directory, writes a checkpoint and then damages blocks of its history.
func (b *grownBank) damage(path string, blocks ...int64) *member {
	id, err := datadir.ReadIdentity(vfs.Default, path)
	b.must(err)
	m, err := openMember(path, id, b.grown.Map())
	b.must(err)
	b.must(m.store.Begin(1))
	for m.store.Busy() {
		if job := m.store.Step(1 << 10); job != nil {
			b.must(job.Run())
			m.store.Done(job)
		}
	}
	files, err := filepath.Glob(filepath.Join(path, "state", "history-*.seg"))
	b.must(err)
	f, err := os.OpenFile(files[0], os.O_WRONLY, 0)
	b.must(err)
	for _, block := range blocks {
		_, err := f.WriteAt([]byte("damage"), (1+block)*4096)
		b.must(err)
	}
	b.must(errors.Join(f.Close(), m.findDamage()))
	return m
}

func TestDirectoriesRepairEachOther(t *testing.T) {
	b := newLongerBank(t)
	paths := []string{b.whole(1), b.upTo(1, "learning"), b.whole(2), b.whole(3)}

	// Two directories of C1 have different damaged blocks.
	b.must(b.damage(paths[0], 0, 2).close())
	b.must(b.damage(paths[1], 1).close())
	l, err := OpenSurvivors(paths, b.grown)
	b.must(err)
	defer l.Close()

	// The longer one is used, with two blocks from the other.
	c := l.Clusters[0]
	require.Equal(t, paths[0], c.Path)
	require.Equal(t, 2, c.Repaired)
	require.Empty(t, l.LeftOut)
	to := filepath.Join(t.TempDir(), "new")
	r, err := l.Restore(t.Context(), to, nil)
	b.must(err)
	wantPaid(t, to, r, bankContent{clusters: 3, paid: []byte{1, 2, 3, 4, 5, 6, 7}})
}

func TestOnlyTheSameHistoryRepairsADirectory(t *testing.T) {
	b := newLongerBank(t)
	for _, c := range []struct {
		name, source string
		repairs      bool
	}{
		{"the other side of a split", b.whole(3), true},
		{"an unrelated cluster", b.whole(2), false},
		{"rows that are not committed", b.dir(1, 3, 2), false}, // C1 with 3 entries, 2 of them committed
		{"a replica that has forked", b.rolledBack(), false},
	} {
		id, err := datadir.ReadIdentity(vfs.Default, c.source)
		b.must(err)
		source, err := openMember(c.source, id, b.grown.Map())
		b.must(err)
		m := b.damage(b.whole(1), 1)
		err = repairAcrossSplits([]*member{m, source}, b.grown.Map())
		require.Equal(t, c.repairs, err == nil, c.name)
		if err != nil {
			require.ErrorContains(t, err, "rows 31 to 61", c.name)
		}
		b.must(errors.Join(m.close(), source.close()))
	}
}
