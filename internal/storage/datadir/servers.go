package datadir

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
)

const (
	serversName        = "SERVERS"
	serversMagic Magic = "RBANKSRV"
)

// SetServers durably records all servers of a cluster that was founded without some of them, or
// has gained some.
func (d *Dir) SetServers(ids []shard.ServerID) error {
	var body []byte
	for _, id := range ids {
		body = binary.LittleEndian.AppendUint32(body, uint32(id))
	}
	return d.Write(serversName, serversMagic, body)
}

// Servers returns what SetServers has recorded, or nil. Errors: ErrDamaged, ErrNewerFormat.
func (d *Dir) Servers() (ids []shard.ServerID, err error) {
	body, err := d.Read(serversName, serversMagic)
	switch {
	case isNotExist(err):
		return nil, nil
	case err != nil:
		return nil, err
	case len(body)%4 != 0:
		return nil, Damaged(d.File(serversName), "has invalid content")
	}
	for id := range slices.Chunk(body, 4) {
		ids = append(ids, shard.ServerID(binary.LittleEndian.Uint32(id)))
	}
	return ids, nil
}
