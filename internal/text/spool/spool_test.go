package spool

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLargeSpoolReadsBackTwice(t *testing.T) {
	for _, random := range []bool{false, true} {
		t.Setenv("TMPDIR", t.TempDir())
		s := &Spool{Random: random}
		const records = 60_000
		for i := range records {
			require.NoError(t, s.Add(Record(nil).Uint(uint64(i)).Text(fmt.Sprint("line ", i), "").Bool(i%2 == 0)))
		}

		// Less than one block stays in memory.
		require.NotEmpty(t, s.ends)
		require.Less(t, len(s.tail), blockBytes)

		// The records can be read forward, twice.
		for range 2 {
			i := 0
			for f, err := range s.All() {
				require.NoError(t, err)
				require.Equal(t, uint64(i), f.Uint())
				require.Equal(t, fmt.Sprint("line ", i), f.Text())
				require.Empty(t, f.Text())
				require.Equal(t, i%2 == 0, f.Bool())
				i++
			}
			require.Equal(t, records, i)
		}

		// They can be read backward too.
		i := records
		for f, err := range s.Backward() {
			i--
			require.NoError(t, err)
			require.Equal(t, uint64(i), f.Uint())
		}
		require.Zero(t, i)

		// Close removes the file.
		s.Close()
		left, _ := os.ReadDir(os.Getenv("TMPDIR"))
		require.Empty(t, left)
	}
}
