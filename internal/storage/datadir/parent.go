package datadir

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

const parentName = "PARENT"

// SetParent durably records the parent of a cluster that came from a split: the cluster whose log
// this directory continues. Call it before SetMembers.
func (d *Dir) SetParent(parent shard.ID) error {
	return d.Write(parentName, parentMagic, binary.LittleEndian.AppendUint32(nil, uint32(parent)))
}

// CheckParent returns an error if the directory's recorded parent differs from want, which is 0 for
// a cluster that did not come from a split. Such a directory is left over from a cancelled split
// whose cluster and server numbers were used again. Errors: ErrForeignDir, ErrDamaged,
// ErrNewerFormat.
func (d *Dir) CheckParent(want shard.ID) error {
	if d.members == nil {
		return nil
	}
	body, err := d.Read(parentName, parentMagic)
	switch {
	case isNotExist(err):
		return nil
	case err != nil:
		return err
	case len(body) != 4:
		return Damaged(d.File(parentName), "has invalid content")
	}
	if have := shard.ID(binary.LittleEndian.Uint32(body)); have != want {
		return Explain(ErrForeignDir, "data directory %s belongs to a split of %s, but the configuration does not say that %s is split from %s: "+
			"if that split was cancelled, delete the directory; otherwise correct split_from in the configuration", d.path, have, d.id.Shard, have)
	}
	return nil
}
