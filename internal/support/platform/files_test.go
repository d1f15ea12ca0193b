package platform

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetryWhile(t *testing.T) {
	errBusy := errors.New("busy")
	for name, c := range map[string]struct {
		err      error
		lasts    time.Duration
		want     error
		wantTook time.Duration
	}{
		"a file that becomes free":    {err: errBusy, lasts: time.Second, want: nil, wantTook: time.Second},
		"a file that stays busy":      {err: errBusy, lasts: time.Hour, want: errBusy, wantTook: busyPatience},
		"another error fails at once": {err: os.ErrNotExist, lasts: time.Hour, want: os.ErrNotExist, wantTook: 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := retryWhile(func(err error) bool { return err == errBusy }, func() error {
					if time.Since(began) < c.lasts {
						return c.err
					}
					return nil
				})
				require.Equal(t, c.want, err)
				require.InEpsilon(t, time.Second+c.wantTook, time.Second+time.Since(began), 0.06)
			})
		})
	}
}

func TestLockedByOther(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, err := os.Create(path)
	require.NoError(t, err)
	second, err := os.Open(path)
	require.NoError(t, err)
	defer second.Close()

	require.False(t, LockedByOther(first))
	require.True(t, LockedByOther(second))

	// The lock keeps no program from reading the file.
	_, err = os.ReadFile(path)
	require.NoError(t, err)

	// Closing the file releases the lock.
	require.NoError(t, first.Close())
	require.False(t, LockedByOther(second))
}
