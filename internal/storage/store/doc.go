// Package store keeps one replica's applied state on disk: the ledger's history, the id index, and
// checkpoints, including those fetched from another replica.
//
// A Store must be used only by the goroutine that owns the replica. Job.Run, a Checker and the
// reads of a ledger.Archive may run on other goroutines. Pebble has background goroutines of its own,
// whose failures Store.Health reports.
//
// # Invariants
//
//   - A checkpoint is durable before the Raft log is compacted up to it. The comment on Store lists
//     the steps of a checkpoint in order.
//   - Open restores the last durable checkpoint, or fails with datadir.ErrDamaged. It also fails if
//     Pebble's files are damaged or missing, or if the table has lost a checkpoint that was once
//     durable.
//   - After a restart, rows beyond the checkpoint's end are ignored. Replaying the log writes them
//     again.
//   - No other goroutine holds a lock while it reads the disk, so a read that hangs there delays
//     neither the Store's goroutine nor packing. See historyFile and blockChecks.
//
// The package makes no decisions about money. It only stores what the ledger gives it.
//
// # The id index
//
// The index maps an id to the position of its row. It is derived from the history, and the history
// is authoritative: an index entry is valid only if the row at its position is the outcome of that
// id. Surplus entries, such as those from before a crash, are therefore harmless. A missing entry
// would let a transfer be paid twice, so the ids of all rows before indexState.indexed are durable
// in the table, and Open reads all later ones from the history.
//
//	window.go      the newest ids, in memory
//	idrun.go       writes a full window to the table, and decides which of its ids are ordered and which scattered
//	idgroup.go     ordered ids (ULIDs, counters), under their own bytes, so that runs do not overlap
//	idranges.go    rules out the groups for a new id
//	idbucket.go    scattered ids (hashes of text, random UUIDs), many under one key, appended without a read
//	idfilter.go    rules out the buckets for a new id; it is loaded from them and never stored
//	idsearch.go    reads groups and buckets, on any goroutine
//	indexstate.go  what a checkpoint records, and how an index that 0.2.0 wrote is adopted
//
// The filter's size follows its ids and the memory that is available:
//
//	filterbudget.go  where its limit comes from
//	filterspace.go   how its partitions share that limit
//	filterloader.go  loads the partitions at a start, and resizes them in small steps
//
// # Files
//
// A generation is a directory that holds the applied state: state, then state-0000000002, and so
// on. Fetching a checkpoint fills the next generation. The small files consist only of the header
// of package datadir, and the numbers in their bodies have 8 bytes. Below, a number after a field
// is its size in bytes.
//
//	CURRENT                  the current generation; if the file is missing, the first
//	state*/CHECKPOINT        index of a checkpoint that was durable: the table must hold it, or a later one
//	state*/PROGRESS          of a checkpoint that is being fetched: rows that are durable, rows whose ids are in the table,
//	                         the state of the index (Intake.readProgress)
//	state*/ERASING           history blocks that are being rewritten without their text: number 8, block 4096; or,
//	                         under another magic, patches of packed files: number 8, old and new extent 8 each, packed block
//	state*/history-*.seg     rows of history, plain or packed
//	state*/PACKING.tmp       the packed copy of a history file, or its repaired copy, until it replaces the original
//	state*/SCRUB             the position of package scrub, as JSON; it may be deleted
//	state*/index/            the table, a pebble database without a log of its own
//	state*/index/*.tmp       ids or a checkpoint that the table has not ingested yet; a start removes them
//
// A plain history file begins with datadir's header, padded to 4096 bytes. The header's body is the
// file's number, from 0, and its capacity in blocks, 8 bytes each. Blocks of 4096 bytes follow,
// with numbers in little endian:
//
//	3968  31 rows of 128 bytes (ledger.Row.Encode)
//	   8  block number, from 0, across all files
//	   4  CRC32C of both, seeded with the directory's identity
//	 116  zeros
//
// The rows after the last full block are stored in the checkpoint. Blocks are therefore written
// whole, and a torn write cannot harm a row that a checkpoint relies on.
//
// From format level 3 on, full files before the last checkpoint are packed in the background.
// docs/internals/formats/storage.md has their format.
//
//	packer.go       decides which file is packed when
//	packjob.go      writes the packed copy of one file, and replaces the original
//	packedfile.go   encodes and reads packed blocks
//	packederase.go  erases text in packed files
//
// A restore writes the stores of all replicas of a shard together, with full files already packed.
//
//	builder.go       collects the rows, and writes the checkpoint
//	packedrun.go     compresses blocks once for all replicas
//	builtreplica.go  writes one replica's checksums, files and indexes
//
// The table's keys and values, with numbers in keys big endian:
//
//	"checkpoint"             the last checkpoint (Store.encode)
//	"checkpoint-index"       which ids of the table are valid at that checkpoint (Store.checkpointKeys)
//	"a", number 4            a page of accounts; from format level 6 on usually compressed (pages.go)
//	"b"                      the number of rows whose changes of settings are all in the table (settings.go)
//	"b", account 8, version 4   the position of a row that changed an account's settings
//	"f", id 16, position 8   a committed refund of the payment with that id begins at that row; it has no value
//	"i", 15 bytes of an id   a group: the positions of up to 256 ordered ids that differ in their last byte alone
//	"j", tier 1, bucket 4    a bucket of scattered ids: entries of 8 bytes, little endian, each a fingerprint of 24
//	                         bits above a position of 40
//	"j", tier 1, ffffffff, 20 bytes   the receipt of a run that was appended to the buckets; it has no value
//
// # Damage
//
// A block of history is verified whenever it is read. One that is wrong, missing or unreadable is a
// *HistoryDamage: the read fails, Store.Damage lists the block, and the store stays usable. Any
// other file that is missing, short or has a wrong checksum is datadir.ErrDamaged at the start, and
// a file of another server is datadir.ErrForeignDir.
//
//	damage.go         the error, and the set of known damage
//	blockcheck.go     records and clears damage while erasures and repairs overwrite blocks
//	pebblefiles.go    verifies the manifest and the options of the table
//	pebbledamage.go   keeps a damaged table in service
//	checker.go        verifies the files on another goroutine
//	historyopen.go    opens damaged, short and missing files
//	historyheader.go  reads headers, and repairs them without a peer
//	repair.go         copies rows for a peer, checks a peer's copy, and erases the text that it still has
//	frombackup.go     lists erasures for a repair from a backup, and checks the origin of its rows
//	repairfile.go     writes the repaired blocks
//
// Start with Store in store.go, then read Index in index.go and Intake in intake.go. Checkpointer
// decides when checkpoints are made, and checkpoint.go writes them.
//
// # Where to find things
//
//   - Deciding when a history file is packed: tick in packer.go.
//   - Erasing text in a packed history file: erasePacked in packederase.go.
//   - Removing erased text from the log and from old checkpoints: TickPurge in purge.go.
package store
