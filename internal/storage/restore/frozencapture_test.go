package restore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
)

// Release 0.3.0 wrote the backup after these commands, the last of which is now refused:
//
//	raftbank hold ann:eur shop:eur 80 --for 7d --id h
//	raftbank account set ann:eur --state frozen
//	raftbank hold capture h 30 other:eur
func TestBackupWithAFrozenCaptureToAnotherPayeeIsRestored(t *testing.T) {
	store := backup.Dir("testdata/frozen-capture")
	points, err := backup.Points(t.Context(), store)
	require.NoError(t, err)
	_, err = Restore(t.Context(), Options{From: store, Point: &points[0], To: t.TempDir(), BookTime: KeepBookTime})
	require.NoError(t, err)
}
