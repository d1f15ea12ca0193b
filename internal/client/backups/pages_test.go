package backups

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestPagesFitTheNetwork(t *testing.T) {
	for _, x := range []struct{ rowsPerSecond, from, want uint64 }{
		{1_000_000, minPageRows, maxPageRows},
		{20_000, minPageRows, 8192},
		{20_000, maxPageRows, 8192},
		{5000, minPageRows, minPageRows},
	} {
		rows := x.from
		for range 5 {
			rows = nextPageRows(rows, time.Duration(rows)*time.Second/time.Duration(x.rowsPerSecond))
		}
		require.Equal(t, x.want, rows, "%+v", x)
	}
}

func TestReadIsOnePageAhead(t *testing.T) {
	const end = 10
	for _, x := range []struct {
		// Reading fails at the row lost, and writing at the row unwritable. The copy must end at
		// the row want.
		lost, unwritable, want uint64
		err                    error
	}{{end, end, end, nil}, {6, end, 6, io.EOF}, {end, 4, 4, io.ErrShortWrite}} {
		synctest.Test(t, func(t *testing.T) {
			var asked uint64

			// Each page has one row, which begins with its own number.
			source := pageSource(func(ctx context.Context, first, _ uint64) ([]byte, error) {
				asked = first
				if first == x.lost {
					return nil, io.EOF
				}
				row := [ledger.RowSize]byte{byte(first)}
				return row[:], ctx.Err()
			})
			next := uint64(2)
			err := source.read(t.Context(), next, end, func(raw []byte) error {
				synctest.Wait()

				// While a row is being written, the next one has been requested.
				assert.Equal(t, next, uint64(raw[0]), "%+v", x)
				assert.Equal(t, min(next+1, end-1), asked, "%+v", x)
				if next == x.unwritable {
					return io.ErrShortWrite
				}
				next++
				return nil
			})
			require.ErrorIs(t, err, x.err, "%+v", x)
			require.Equal(t, x.want, next, "%+v", x)
		})
	}
}
