package prune

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
	"raftbank/internal/storage/restore"
)

// distant is a store in which reading or removing a file takes a second of synctest's clock, so that
// the clock counts the round trips that a caller waits for.
type distant struct {
	*memory
	refused string // a file that cannot be removed
}

var errRefused = errors.New("refused")

func (d distant) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	<-time.After(time.Second)
	return d.memory.Open(ctx, name)
}

func (d distant) Remove(ctx context.Context, name string) error {
	<-time.After(time.Second)
	if name == d.refused {
		return errRefused
	}
	return d.memory.Remove(ctx, name)
}

// manyBackups returns a store with n signed backups of one payment each.
func manyBackups(t *testing.T, n int) (*bank, *memory) {
	b := newBank(t)
	for i := range n {
		b.pay(testPayment{id: byte(i + 1), from: 1, amount: 1})
		b.backUp()
	}
	s := load(b.store)
	maps.Copy(s.files, load(b.signed).files)
	return b, s
}

func TestManyBackupsTakeFewRoundTrips(t *testing.T) {
	if testing.Short() {
		t.Skip("writes many files")
	}
	const backups = 2 * backup.Requests
	b, s := manyBackups(t, backups)
	synctest.Test(t, func(t *testing.T) {
		store := distant{memory: s}
		began := time.Now()
		require.NoError(t, restore.Verify(t.Context(), store, b.last(), nil))
		require.Equal(t, 2*time.Second, time.Since(began))

		// A prune opens or removes over 500 files, in about ten steps of two rounds each.
		began = time.Now()
		result := must(run(store, Options{Rule: Rule{Last: 1}}))
		require.LessOrEqual(t, time.Since(began), 25*time.Second)
		require.Len(t, result.Removed, backups-1)
		require.True(t, slices.IsSorted(result.Removed))
	})
	require.Len(t, wantValid(t, s), 1)
}

func TestABackupOutlastsItsCheckpoints(t *testing.T) {
	b, s := manyBackups(t, 4)
	names := slices.Sorted(maps.Keys(s.files))
	stuck := checkpointsOf(b.points[1], names)[1]
	synctest.Test(t, func(t *testing.T) {
		result, err := run(distant{s, stuck}, Options{Rule: Rule{Last: 1}})
		require.ErrorIs(t, err, errRefused)

		// The result names exactly the backups that are gone.
		for _, p := range b.points {
			require.Equal(t, s.files[p.FileName()] == nil, slices.Contains(result.Removed, p.Name()), p.Name())
		}
	})
	require.Contains(t, s.files, stuck)
	for name := range s.files {
		point, _, _ := strings.Cut(name, ".C")
		if strings.HasSuffix(name, proof.Suffix) {
			require.Contains(t, s.files, point+".json")
		}
	}
}
