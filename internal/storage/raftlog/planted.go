package raftlog

import "bytes"

// plantedTail returns where a torn tail ends, at a place for a block: a hook of package planted needs it.
func plantedTail(v *segmentView, end int64) (int64, error) {
	raw, err := v.bytes(end, v.size-end)
	torn := int64(len(bytes.TrimRight(raw, "\x00")))
	return end + (torn+blockAlign-1)/blockAlign*blockAlign, err
}
