// Package raftlog is one replica's raft log: segments on disk, the newest entries in memory. It implements raft.Storage, and
// belongs to the goroutine that owns the replica.
//
// # Invariants
//
//   - What Append returned nil for, with sync, survives any crash. After a failed write or sync nothing
//     is trusted any more: every later Append fails, and the process must end.
//   - A start serves what was acknowledged, reports a Doubt, or fails with datadir.ErrDamaged.
//   - A block is never followed by another segment's without a sync between.
//
// It must not know what entries mean, and must not read back configuration changes: Options.Voters is the configuration.
//
// # Files
//
// The log is a row of segments: log-0000000001.seg, log-0000000002.seg, ... A segment is filled with zeros before its first block, so
// that an append is one write and one fdatasync of bytes that the disk already has. It begins with the header of package datadir, in
// 512 bytes. The header's body is the segment's number 8 and the file's size 8.
//
// Blocks follow. Each begins at a multiple of 512 bytes, so that a torn sector never holds a byte of an earlier block:
//
//	4  magic: RBLK
//	4  CRC32C of all that follows, begun with the directory's identity: a block of another directory is never valid
//	8  number of the segment
//	8  number of the block, from 1, without gaps over all segments
//	8  up to which offset the segment was synced when the block was written
//	4  length of the payload
//	4  kind: 1 data, 2 mark, 3 seal, 4 reset (blockKind)
//	n  payload
//
// The payload, with numbers of variable length (uvarint):
//
//	1 byte: 1 if a HardState follows, else 0;  term, vote, commit
//	number of entries;  index of the first
//	for each entry:  term;  type, 1 byte;  length of the data;  data
//
// The first block of a segment has the HardState, since earlier segments may be cut. A segment that was cut is used again under a
// new name and number. Its former blocks bear the former number, and never count. Those that are not needed are deleted in the
// background (remove.go).
//
// # What a start does
//
// It reads the blocks in order, from the segment that the checkpoint names, up to the first position without the next block.
//
//   - A later block may have the missing number, or say that this position was synced. Then the log is damaged. The start fails with
//     datadir.ErrDamaged, which names segment, offset and block. Nothing is cut.
//   - Else the rest is zeroed, so that it can never come back. If it has the remains of a block, the file DOUBT
//     records that first. Its body is the term 8, the segment's number 8 and the offset 8.
//   - What was read, but is not proven synced, is written and synced again. After a failed sync the kernel may show what the disk
//     never got.
//   - A missing or short segment is damage. So is one of another server.
//   - A block with a correct checksum and an unknown kind or unknown flags is neither damage nor a torn
//     tail: a newer version wrote it. The start fails with datadir.ErrNewerFormat and changes nothing.
//
// Damage to the very last block looks like a torn tail, hence the doubt. A mark block (Log.Mark) proves the one before
// it. A full segment ends with a seal block, which proves the next segment. A checkpoint from another replica may reach beyond the
// log. Then a reset block lets the log begin anew behind the checkpoint's last entry.
//
// While the log is open, the scrub verifies it (check.go), and it moves past damage (move.go).
//
// Read first: Log.Append in log.go, then scanLog in recover.go.
package raftlog
