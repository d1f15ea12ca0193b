package datadir

import (
	"encoding/binary"
	"hash/crc32"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// Identity names the bank, shard and server that own a data directory.
type Identity struct {
	Bank        txn.BankID
	Shard       shard.ID
	Server      shard.ServerID
	Incarnation uint32 // chosen at random when the directory is created; never 0
}

// formatVersion is the only format that this program writes and reads.
const formatVersion = 1

// A Magic is the first eight bytes of a file, which identify its kind.
type Magic string

const (
	identityMagic Magic = "RBANKIDT"
	membersMagic  Magic = "RBANKMEM"
	parentMagic   Magic = "RBANKPAR"
	alarmMagic    Magic = "RBANKALM"
)

const (
	// IdentitySize is the size of an encoded Identity in bytes.
	IdentitySize = 16 + 4 + 4 + 4
	// headerFixedSize is the size of the fields before the body: magic, version, identity and
	// length.
	headerFixedSize = 8 + 4 + IdentitySize + 4
	// maxBodySize is the maximum length of a header's body.
	maxBodySize = maxSmallFile - 1024
)

// castagnoli is the CRC32C table. It is never modified.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC32C of b, continuing from the checksum seed.
func Checksum(seed uint32, b []byte) uint32 { return crc32.Update(seed, castagnoli, b) }

// AppendTo appends the identity in IdentitySize bytes, little endian.
func (id Identity) AppendTo(b []byte) []byte {
	b = append(b, id.Bank[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(id.Shard))
	b = binary.LittleEndian.AppendUint32(b, uint32(id.Server))
	return binary.LittleEndian.AppendUint32(b, id.Incarnation)
}

// DecodeIdentity reads what AppendTo wrote: IdentitySize bytes.
func DecodeIdentity(b []byte) Identity {
	return Identity{
		Bank: txn.BankID(b), Shard: shard.ID(binary.LittleEndian.Uint32(b[16:])),
		Server: shard.ServerID(binary.LittleEndian.Uint32(b[20:])), Incarnation: binary.LittleEndian.Uint32(b[24:]),
	}
}

// Seed returns the initial value for the checksums of the directory's blocks. It ensures that a
// block from another directory is never valid.
func (id Identity) Seed() uint32 { return Checksum(0, id.AppendTo(nil)) }

// appendHeader appends magic, version, identity, a small body and the checksum over all of it.
func appendHeader(b []byte, magic Magic, id Identity, body []byte) []byte {
	start := len(b)
	b = append(b, magic...)
	b = binary.LittleEndian.AppendUint32(b, formatVersion)
	b = id.AppendTo(b)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(body)))
	b = append(b, body...)
	return binary.LittleEndian.AppendUint32(b, Checksum(0, b[start:]))
}

// decodeHeader reads what appendHeader wrote, from the start of the file called name.
// Errors: ErrNewerFormat, ErrDamaged.
func decodeHeader(name string, raw []byte, magic Magic) (id Identity, body []byte, err error) {
	if len(raw) < headerFixedSize || Magic(raw[:8]) != magic {
		return Identity{}, nil, Damaged(name, "does not start with %q", string(magic))
	}
	// Check the version before the checksum, because a newer format may store its checksum
	// elsewhere.
	version := binary.LittleEndian.Uint32(raw[8:])
	if version > formatVersion {
		return Identity{}, nil, Explain(ErrNewerFormat,
			"%s has format %d, but this raftbank reads format %d: start the newer raftbank that wrote it", name, version, formatVersion)
	}
	size := int(binary.LittleEndian.Uint32(raw[headerFixedSize-4:]))
	if size > maxBodySize || len(raw) < headerFixedSize+size+4 {
		return Identity{}, nil, Damaged(name, "has an invalid length in its header")
	}
	end := headerFixedSize + size
	if Checksum(0, raw[:end]) != binary.LittleEndian.Uint32(raw[end:]) {
		return Identity{}, nil, Damaged(name, "has a header whose checksum does not match")
	}
	if version != formatVersion {
		return Identity{}, nil, Damaged(name, "has format %d, which never existed", version)
	}
	return DecodeIdentity(raw[12:]), raw[headerFixedSize:end], nil
}
