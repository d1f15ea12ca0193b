package payfile

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"raftbank/internal/text/spool"
)

// unique finds repeated keys without holding all keys in memory. It spreads their hashes over
// several spools, and sorts one at a time.
type unique struct {
	parts  [64]spool.Spool
	record spool.Record
}

func (u *unique) add(key string, line int) error { return u.write(key, line, 0) }

// addShared adds a key that is repeated only if another line has it from add.
func (u *unique) addShared(key string, line int) error { return u.write(key, line, 1) }

func (u *unique) write(key string, line int, shared uint64) error {
	sum := sha256.Sum256([]byte(key))
	part := &u.parts[int(sum[31])%len(u.parts)]
	part.Random = true
	u.record = u.record[:0].Uint(binary.BigEndian.Uint64(sum[:]), binary.BigEndian.Uint64(sum[8:]), uint64(line), shared)
	return part.Add(u.record)
}

// repeats calls found for every line whose key is also on an earlier line, in no particular order.
func (u *unique) repeats(found func(line, first int)) error {
	var keys [][4]uint64 // two halves of the hash, the line number, and 1 if the key is shared
	for i := range u.parts {
		keys = keys[:0]
		for f, err := range u.parts[i].All() {
			if err != nil {
				return err
			}
			keys = append(keys, [4]uint64{f.Uint(), f.Uint(), f.Uint(), f.Uint()})
		}
		slices.SortFunc(keys, func(a, b [4]uint64) int {
			return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1]), cmp.Compare(a[2], b[2]))
		})
		first := 0
		for j, key := range keys {
			if key[0] != keys[first][0] || key[1] != keys[first][1] {
				first = j
			} else if j > first && (key[3] == 0 || keys[first][3] == 0) {
				found(int(key[2]), int(keys[first][2]))
			}
		}
	}
	return nil
}

func (u *unique) close() {
	for i := range u.parts {
		u.parts[i].Close()
	}
}
