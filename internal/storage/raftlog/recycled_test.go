package raftlog

import (
	"bytes"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
)

// Small entries with text fill some segments, and large ones follow until every file of the pool
// was used again.
func TestReleasedTextDisappears(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 64<<10)
	add := func(data string) {
		require.NoError(t, l.Append(hard(1, 1, l.last()), []*raftpb.Entry{ent(l.last()+1, 1, data)}, true))
	}
	for l.segment.number < 6 {
		add(strings.Repeat("ERASED", 70)) // also where the large entries have padding
	}
	for l.segment.number < 6+poolSegments+2 {
		add(strings.Repeat("x", 17<<10))
		require.NoError(t, l.Compact(l.last()-1))
	}

	// No log file has the text any more.
	names, err := mem.List(testDir)
	require.NoError(t, err)
	for _, name := range names {
		if strings.HasPrefix(name, "log-") {
			require.False(t, bytes.Contains(readAll(t, mem, d.File(name)), []byte("ERASED")), "%s still has the text", name)
		}
	}
}
