package raftlog

import (
	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// Peek returns the data of the oldest non-empty normal entry in a data directory, without locking
// or changing anything. It returns nil if it cannot read such an entry. It leaves the reporting of
// errors to Open.
func Peek(fsys vfs.FS, path string) []byte {
	id, err := datadir.ReadIdentity(fsys, path)
	if err != nil {
		return nil
	}
	numbers, _ := datadir.Segments.In(fsys, path)
	for _, n := range numbers {
		if data := peekSegment(fsys, fsys.PathJoin(path, datadir.Segments.Name(n)), id.Seed(), n); data != nil {
			return data
		}
	}
	return nil
}

func peekSegment(fsys vfs.FS, name string, seed uint32, number uint64) []byte {
	f, err := fsys.Open(name)
	if err != nil {
		return nil
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	v := &segmentView{file: f, name: name, size: info.Size()}
	for off := int64(segmentHeaderSize); off < v.size; {
		_, payload, ok, _ := v.block(off, seed, number)
		if !ok {
			break
		}
		_, entries, _ := decodePayload(payload)
		for _, e := range entries {
			if e.GetType() == raftpb.EntryNormal && len(e.GetData()) > 0 {
				return e.GetData()
			}
		}
		off += blockSpace(len(payload))
	}
	return nil
}
