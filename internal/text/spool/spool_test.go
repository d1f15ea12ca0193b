package spool

import (
	"fmt"
	"os"
	"testing"
)

func TestLargeSpoolReadsBackTwice(t *testing.T) {
	for _, random := range []bool{false, true} {
		t.Setenv("TMPDIR", t.TempDir())
		s := &Spool{Random: random}
		const records = 60_000
		for i := range records {
			if err := s.Add(Record(nil).Uint(uint64(i)).Text(fmt.Sprint("line ", i), "").Bool(i%2 == 0)); err != nil {
				t.Fatal(err)
			}
		}
		if len(s.ends) == 0 || len(s.tail) >= blockBytes {
			t.Fatalf("%d blocks, and %d bytes in memory", len(s.ends), len(s.tail))
		}
		for range 2 {
			i := 0
			for f, err := range s.All() {
				if err != nil || f.Uint() != uint64(i) || f.Text() != fmt.Sprint("line ", i) || f.Text() != "" || f.Bool() != (i%2 == 0) {
					t.Fatalf("record %d differs: %v", i, err)
				}
				i++
			}
			if i != records {
				t.Fatalf("read %d records, want %d", i, records)
			}
		}
		i := records
		for f, err := range s.Backward() {
			if i--; err != nil || f.Uint() != uint64(i) {
				t.Fatalf("backward, record %d differs: %v", i, err)
			}
		}
		if i != 0 {
			t.Fatalf("backward, %d records are missing", i)
		}
		s.Close()
		if left, _ := os.ReadDir(os.Getenv("TMPDIR")); len(left) > 0 {
			t.Errorf("left %v", left)
		}
	}
}
