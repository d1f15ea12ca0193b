package backup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
)

const testBank = "000102030405060708090a0b0c0d0e0f"

func row(n uint64) []byte {
	return bytes.Repeat([]byte{byte(n), byte(n >> 8), byte(n >> 16), 7}, rowSize/4)
}

// write backs up the rows in [first, end).
func write(t *testing.T, dir string, first, end uint64) {
	t.Helper()
	w := NewWriter(Dir(dir), testBank, 1, first)
	for n := first; n < end; n++ {
		require.NoError(t, w.Write(t.Context(), row(n)))
	}
	for range 2 {
		require.NoError(t, w.Close(t.Context()))
	}
}

func listed(t *testing.T, dir string) *Rows {
	t.Helper()
	rows, err := ListRows(t.Context(), Dir(dir))
	require.NoError(t, err)
	return rows
}

// readBack reads the rows in [from, to), and returns how many were correct before any error.
func readBack(t *testing.T, dir, bank string, from, to uint64) (n uint64, err error) {
	err = listed(t, dir).Read(t.Context(), &Point{Bank: bank, Shards: []Shard{{Shard: 1}}}, Range{1, from, to}, func(raw []byte) error {
		for ; len(raw) > 0; raw = raw[rowSize:] {
			if !bytes.Equal(raw[:rowSize], row(from+n)) {
				return fmt.Errorf("row %d has the wrong content", from+n)
			}
			n++
		}
		return nil
	})
	return n, err
}

func TestRowsAreReadAcrossOverlappingFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a [strange] name")
	require.NoError(t, Dir(dir).Make())
	write(t, dir, 0, 10_000)
	write(t, dir, 10_000, 10_001)
	write(t, dir, 5, 20_000) // overlaps the others, as a concurrent backup would
	write(t, dir, 30_000, 30_100)

	// Have stops at the first gap, but any stored range can be read.
	require.Equal(t, uint64(20_000), listed(t, dir).Have(&Shard{Shard: 1}))
	for _, x := range [][2]uint64{{0, 20_000}, {0, 1}, {9_999, 10_001}, {19_999, 20_000}, {30_050, 30_100}, {7, 7}} {
		n, err := readBack(t, dir, testBank, x[0], x[1])
		require.NoError(t, err, "rows %d to %d", x[0], x[1])
		require.Equal(t, x[1]-x[0], n, "rows %d to %d", x[0], x[1])
	}

	// A read fails on a missing row, on another bank's file, and with its callback.
	_, err := readBack(t, dir, testBank, 0, 20_001)
	require.ErrorContains(t, err, "lacks row 20000 of C1", "a missing row")
	_, err = readBack(t, dir, strings.Repeat("ff", 16), 0, 9)
	require.ErrorContains(t, err, "belongs to another bank", "another bank")
	mine := errors.New("mine")
	err = listed(t, dir).Read(t.Context(), &Point{Bank: testBank, Shards: []Shard{{Shard: 1}}}, Range{1, 0, 9}, func([]byte) error { return mine })
	require.ErrorIs(t, err, mine)
}

// TestDamagedFileNeverYieldsWrongRows flips a bit in, and truncates, a file at every byte. A read
// must either fail or return the original rows.
func TestDamagedFileNeverYieldsWrongRows(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive")
	}
	dir := t.TempDir()
	write(t, dir, 0, 300)
	name := filepath.Join(dir, "C1-000000000000-000000000300.rows")
	good, err := os.ReadFile(name)
	require.NoError(t, err)
	try := func(what string, bad []byte) {
		require.NoError(t, os.WriteFile(name, bad, 0o600))
		n, err := readBack(t, dir, testBank, 0, 300)
		if err == nil {
			require.Equal(t, uint64(300), n, what)
		} else {
			require.NotContains(t, err.Error(), "has the wrong content", what)
		}
	}
	for i := range good {
		bad := bytes.Clone(good)
		bad[i] ^= 0x10
		try(fmt.Sprintf("byte %d of %d", i, len(good)), bad)
		try(fmt.Sprintf("cut at byte %d", i), good[:i])
	}
}

func TestPointsAreOrderedAndValidated(t *testing.T) {
	dir := t.TempDir()
	_, err := Points(t.Context(), Dir(dir))
	require.ErrorIs(t, err, ErrNone, "an empty directory")
	_, err = Points(t.Context(), Dir(filepath.Join(dir, "none")))
	require.ErrorIs(t, err, ErrNone, "no directory")

	// Points are ordered by cut, even if the clock was set back before the last one.
	totals := []serverapi.Total{{Customers: "10", Bank: "-10"}}
	at := time.Date(2026, 12, 24, 18, 0, 0, 0, time.UTC)
	for i := range 3 {
		p := Point{Bank: testBank, Time: at.Add(time.Duration(i) * time.Hour), Cut: uint32(i + 1), Shards: []Shard{{Shard: 1, Rows: 5, Totals: totals}, {Shard: 2, Rows: 6, Totals: totals}}}
		require.NoError(t, Add(t.Context(), Dir(dir), p))
	}
	late := Point{Bank: testBank, Time: at.Add(-time.Hour), Cut: 4, Shards: []Shard{{Shard: 1, Rows: 5, Totals: totals}}}
	require.NoError(t, Add(t.Context(), Dir(dir), late))
	points, err := Points(t.Context(), Dir(dir))
	require.NoError(t, err)
	require.Equal(t, uint32(4), points[3].Cut)
	require.NoError(t, os.Remove(filepath.Join(dir, late.Name()+pointSuffix)))

	// Other files in the directory are ignored.
	write(t, dir, 0, 5)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mine.json"), []byte("{"), 0o600))
	points, err = Points(t.Context(), Dir(dir))
	require.NoError(t, err)
	require.Len(t, points, 3)
	require.Equal(t, uint32(3), points[2].Cut)
	require.Equal(t, uint64(11), points[0].Rows())
	require.Equal(t, "2026-12-24T18-00-00.000Z", points[0].Name())

	// An invalid point is reported.
	for text, want := range map[string]string{"{": "damaged", `{"format": 3}`: "newer", `{"format": 1}`: "required fields are missing"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, points[1].Name()+pointSuffix), []byte(text), 0o600))
		_, err := Points(t.Context(), Dir(dir))
		require.ErrorContains(t, err, want, text)
	}
}

func TestInheritedRowsAreStoredOnce(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, 0, 100)
	totals := []serverapi.Total{{Customers: "0", Bank: "0"}}
	p := Point{Bank: testBank, Cut: 1, Shards: []Shard{
		{Shard: 1, Rows: 100, Totals: totals},
		{Shard: 2, Rows: 60, Totals: totals, Parent: 1, Inherited: 60},
		{Shard: 3, Rows: 61, Totals: totals, Parent: 2, Inherited: 60},
	}}

	// C3 has the 60 rows of its grandparent, which count once.
	require.Equal(t, uint64(60), listed(t, dir).Have(&p.Shards[2]))
	require.Equal(t, uint64(101), p.Rows())

	// A read finds them in C1's file, and fails at C3's own row.
	read := 0
	err := listed(t, dir).Read(t.Context(), &p, Range{3, 10, 61}, func(raw []byte) error { read += len(raw) / rowSize; return nil })
	require.Equal(t, 50, read)
	require.ErrorContains(t, err, "lacks row 60 of C3")

	// A cluster cannot inherit from its descendant.
	p.Shards[1].Parent = 3
	require.NoError(t, Add(t.Context(), Dir(dir), p))
	_, err = Points(t.Context(), Dir(dir))
	require.ErrorContains(t, err, "C2 cannot have inherited", "a cycle of parents")
}
