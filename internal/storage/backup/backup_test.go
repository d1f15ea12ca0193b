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
		if err := w.Write(t.Context(), row(n)); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		if err := w.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func listed(t *testing.T, dir string) *Rows {
	t.Helper()
	rows, err := ListRows(t.Context(), Dir(dir))
	if err != nil {
		t.Fatal(err)
	}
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
	if err := Dir(dir).Make(); err != nil {
		t.Fatal(err)
	}
	write(t, dir, 0, 10_000)
	write(t, dir, 10_000, 10_001)
	write(t, dir, 5, 20_000) // overlaps the others, as a concurrent backup would
	write(t, dir, 30_000, 30_100)
	if have := listed(t, dir).Have(&Shard{Shard: 1}); have != 20_000 {
		t.Errorf("%d rows, want 20000", have)
	}
	for _, x := range [][2]uint64{{0, 20_000}, {0, 1}, {9_999, 10_001}, {19_999, 20_000}, {30_050, 30_100}, {7, 7}} {
		if n, err := readBack(t, dir, testBank, x[0], x[1]); n != x[1]-x[0] || err != nil {
			t.Errorf("rows %d to %d: %d, %v", x[0], x[1], n, err)
		}
	}
	if _, err := readBack(t, dir, testBank, 0, 20_001); err == nil || !strings.Contains(err.Error(), "lacks row 20000 of C1") {
		t.Errorf("a missing row: %v", err)
	}
	if _, err := readBack(t, dir, strings.Repeat("ff", 16), 0, 9); err == nil || !strings.Contains(err.Error(), "belongs to another bank") {
		t.Errorf("another bank: %v", err)
	}
	mine := errors.New("mine")
	if err := listed(t, dir).Read(t.Context(), &Point{Bank: testBank, Shards: []Shard{{Shard: 1}}}, Range{1, 0, 9}, func([]byte) error { return mine }); !errors.Is(err, mine) {
		t.Errorf("got %v, want %v", err, mine)
	}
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
	if err != nil {
		t.Fatal(err)
	}
	try := func(what string, bad []byte) {
		if err := os.WriteFile(name, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		if n, err := readBack(t, dir, testBank, 0, 300); err == nil && n != 300 {
			t.Errorf("%s: no error, but only %d rows", what, n)
		} else if err != nil && strings.Contains(err.Error(), "has the wrong content") {
			t.Errorf("%s: %v", what, err)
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
	if _, err := Points(t.Context(), Dir(dir)); !errors.Is(err, ErrNone) {
		t.Errorf("an empty directory: %v", err)
	}
	if _, err := Points(t.Context(), Dir(filepath.Join(dir, "none"))); !errors.Is(err, ErrNone) {
		t.Errorf("no directory: %v", err)
	}
	totals := []serverapi.Total{{Customers: "10", Bank: "-10"}}
	at := time.Date(2026, 12, 24, 18, 0, 0, 0, time.UTC)
	for i := range 3 {
		p := Point{Bank: testBank, Time: at.Add(time.Duration(i) * time.Hour), Cut: uint32(i + 1), Shards: []Shard{{Shard: 1, Rows: 5, Totals: totals}, {Shard: 2, Rows: 6, Totals: totals}}}
		if err := Add(t.Context(), Dir(dir), p); err != nil {
			t.Fatal(err)
		}
	}
	late := Point{Bank: testBank, Time: at.Add(-time.Hour), Cut: 4, Shards: []Shard{{Shard: 1, Rows: 5, Totals: totals}}}
	if err := Add(t.Context(), Dir(dir), late); err != nil { // as if the clock had been set back
		t.Fatal(err)
	}
	if points, err := Points(t.Context(), Dir(dir)); err != nil || points[3].Cut != 4 {
		t.Errorf("the wrong backup is listed last: %+v, %v", points, err)
	}
	if err := os.Remove(filepath.Join(dir, late.Name()+pointSuffix)); err != nil {
		t.Fatal(err)
	}
	write(t, dir, 0, 5)
	if err := os.WriteFile(filepath.Join(dir, "mine.json"), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	points, err := Points(t.Context(), Dir(dir))
	if err != nil || len(points) != 3 || points[2].Cut != 3 || points[0].Rows() != 11 || points[0].Name() != "2026-12-24T18-00-00.000Z" {
		t.Errorf("%+v, %v", points, err)
	}
	for text, want := range map[string]string{"{": "damaged", `{"format": 3}`: "newer", `{"format": 1}`: "required fields are missing"} {
		if err := os.WriteFile(filepath.Join(dir, points[1].Name()+pointSuffix), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Points(t.Context(), Dir(dir)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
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
	if have := listed(t, dir).Have(&p.Shards[2]); have != 60 || p.Rows() != 101 {
		t.Errorf("the grandchild has %d of the backup's %d rows", have, p.Rows())
	}
	read := 0
	err := listed(t, dir).Read(t.Context(), &p, Range{3, 10, 61}, func(raw []byte) error { read += len(raw) / rowSize; return nil })
	if read != 50 || err == nil || !strings.Contains(err.Error(), "lacks row 60 of C3") {
		t.Errorf("read %d inherited rows, then %v", read, err)
	}
	p.Shards[1].Parent = 3
	if err := Add(t.Context(), Dir(dir), p); err != nil {
		t.Fatal(err)
	}
	if _, err := Points(t.Context(), Dir(dir)); err == nil || !strings.Contains(err.Error(), "C2 cannot have inherited") {
		t.Errorf("a cycle of parents: %v", err)
	}
}
