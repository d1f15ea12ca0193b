package raftlog

import (
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3/raftpb"
)

// TestOpenDoesNotLoadAWholeSegment measures the memory needed to open a log whose segment is far
// larger than its content.
func TestOpenDoesNotLoadAWholeSegment(t *testing.T) {
	const segment = 32 << 20
	dir := mustDir(t, vfs.NewMem())
	l := mustLog(t, dir, segment)
	must(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, strings.Repeat("x", 2*viewBytes)), ent(2, 1, "small")}, true))
	must(t, l.Close())
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l, err := openLog(dir, Options{SegmentBytes: segment})
	must(t, err)
	runtime.ReadMemStats(&after)
	if last, _ := l.LastIndex(); last != 2 || len(l.entries[0].GetData()) != 2*viewBytes || string(l.entries[1].GetData()) != "small" {
		t.Errorf("the log ends with entry %d", last)
	}
	if took := after.TotalAlloc - before.TotalAlloc; took > segment/4 {
		t.Errorf("opening a log with one block took %d bytes of memory", took)
	}
	must(t, l.Close())
}

// Evicted entries are read back from the segment that is still growing. Appends between the reads
// must not cause the segment to be scanned again each time.
func TestEvictedEntriesOfTheCurrentSegmentAreCached(t *testing.T) {
	dir := mustDir(t, vfs.NewMem())
	l, err := openLog(dir, Options{SegmentBytes: 64 << 20, MemoryBytes: 1 << 20})
	must(t, err)
	data := strings.Repeat("e", 1<<20)
	const entries = 20
	for i := uint64(1); i <= entries; i++ {
		must(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, data)}, true))
	}
	l.Trim(entries - 1)
	var parts []*scanner
	for i := uint64(1); i <= entries; {
		got, err := l.Entries(i, entries+1, 1<<20)
		must(t, err)
		if got[0].GetIndex() != i || len(got[0].GetData()) != len(data) {
			t.Fatalf("got entry %d for %d", got[0].GetIndex(), i)
		}
		if len(parts) == 0 || parts[len(parts)-1] != l.cached {
			parts = append(parts, l.cached)
		}
		i += uint64(len(got))
		must(t, l.Append(nil, []*raftpb.Entry{ent(l.last()+1, 1, "goes on")}, true))
	}
	if len(parts) > 2 { // parts has one element per scan of the segment
		t.Errorf("read %d times", len(parts))
	}
	must(t, l.Close())
}
