// Package raftlog is the write-ahead log of one replica. It stores Raft entries and the HardState
// in segment files, keeps the newest entries in memory, and implements raft.Storage. A Log must be
// used only by the goroutine that owns the replica.
//
// # Invariants
//
//   - Once Append with sync has returned nil, its data survives any crash.
//   - After a failed write or sync, the state of the disk is unknown. Every later Append fails, and
//     the process must exit.
//   - Open never loses acknowledged data silently. It recovers all of it, reports a Doubt, or fails
//     with datadir.ErrDamaged.
//   - A segment is synced to its end before the first block is written to the next one.
//
// The package does not interpret entries, not even configuration changes: the configuration that it
// reports to Raft is always Options.Voters.
//
// # Files
//
// The log is a sequence of segments: log-0000000001.seg, log-0000000002.seg, ... A segment is
// filled with zeros before it is used, so an append costs one write and one fdatasync, and changes
// no file system metadata. The first 512 bytes hold the file header of package datadir, whose body
// is the segment number (8 bytes) and the file size (8 bytes).
//
// Blocks follow, one per append. Each begins at a multiple of 512 bytes, so a torn sector never
// contains part of an earlier block. A block has these fields, with their sizes in bytes:
//
//	4  magic: RBLK
//	4  CRC32C of the rest, seeded with the directory's identity, so that a block
//	   from another directory is never valid
//	8  segment number
//	8  block number: from 1, without gaps across all segments
//	8  offset up to which the segment was synced when the block was written
//	4  length of the payload
//	4  kind: 1 data, 2 mark, 3 seal, 4 reset (blockKind)
//	n  payload
//
// Numbers in the payload are uvarints:
//
//	1 byte: 1 if a HardState follows, else 0;  term, vote, commit
//	number of entries;  index of the first
//	for each entry:  term;  type, 1 byte;  length of the data;  data
//
// Blocks are never modified. When a new leader overwrites entries, the log appends a block that
// begins at a lower index, and that block supersedes all earlier entries from this index on. The
// first block of every segment repeats the HardState, because compaction may remove the earlier
// segments.
//
// Besides data blocks, there are three kinds:
//
//   - A mark block (Log.Mark) proves that the block before it was synced.
//   - A seal block ends a full segment, and proves that the next segment exists.
//   - A reset block (Log.Reset) discards all earlier entries. It is written when a checkpoint from
//     another replica is ahead of the log, which then restarts after the checkpoint's last entry.
//
// The file of a compacted segment is recycled under a new name and number (prepare.go). Its old
// blocks still carry the old segment number, so readers ignore them. Files that are not needed for
// recycling are deleted in the background (remove.go).
//
// # Recovery
//
// Open reads the blocks in order, beginning with the segment that the checkpoint names. It stops at
// the first offset that does not hold a valid block with the next number, and decides whether the
// log really ends there:
//
//   - If a later block has the missing number, or records that this offset was synced, the log is
//     damaged. Open fails with datadir.ErrDamaged, names the segment, offset and block, and
//     truncates nothing.
//   - Otherwise the rest of the segment is a torn tail. Open zeroes it, so that none of it can be
//     taken for a valid block later.
//   - Damage to the very last block looks exactly like a torn tail, but the server may have
//     acknowledged that block. So if the tail contains the remains of a block, Open records a Doubt
//     in the file DOUBT before it zeroes them. The file's body is the term, the segment number and
//     the offset, 8 bytes each.
//   - Blocks that no later block proves to be synced are written and synced again. After a failed
//     sync, the page cache may return data that never reached the disk.
//   - A segment that is missing or truncated, or that belongs to another server, is an error.
//   - A block with a correct checksum and an unknown kind or unknown flags is neither damage nor a
//     torn tail: a newer version wrote it. Open fails with datadir.ErrNewerFormat and changes
//     nothing.
//
// While the log is open, the scrub verifies its segments (check.go), and the log replaces those
// that turn out to be damaged (move.go). After an erasure, it replaces all of them (purge.go).
//
// Start with Log.Append in log.go, then read scanLog in recover.go.
//
// # Where to find things
//
//   - Handling a disk failure during a write: fail in log.go; the process exits in run in
//     internal/server/daemon/loop.go.
package raftlog
