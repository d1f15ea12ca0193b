// Package datadir manages a server's data directory: its identity, founder, alarm and lock, and the
// bank's key file beside it. Packages raftlog and store keep their files in a Dir, and use its
// headers and errors.
//
// # Files
//
//	LOCK                 held while the directory is open
//	IDENTITY             whose directory it is. Body: 1 byte, 1 if there was ever a raft log
//	MEMBERS              the group's founders. Body: their raft ids, 8 bytes each. Without it, the server was never in a group
//	PARENT               only on a server that joined a cluster made by a split. Body: the parent's shard, 4 bytes
//	UNCONFIRMED          the server was restored separately, and waits for the others. Body: the backup's name
//	RESTORED             the same file, renamed once they have confirmed that backup; it may be deleted
//	ALARM                the cluster has lost data, and serves nothing. Body: a text
//	log-*.seg, DOUBT     package raftlog
//	CURRENT, state*      package store
//	search/              package search; it may be deleted
//	../bank.key          TOML: the bank's id and its keys, the same file on every server
//	*.tmp                not complete; the next start removes it
//
// # The header
//
// Every file but bank.key begins with it, and the small ones end there. Numbers are little endian:
//
//	 8  magic, another one for each kind of file: RBANKIDT, RBANKMEM, ...
//	 4  version of the format: 1
//	16  bank
//	 4  shard
//	 4  server
//	 4  incarnation, drawn when the directory was made
//	 4  length of the body, at most 4096
//	 n  body
//	 4  CRC32C of all that stands before
//
// A reader that finds something wrong returns an error, and the server does not start:
//
//   - A wrong magic, length, checksum or body is ErrDamaged, and so is a missing file that another one proves.
//   - A higher version is ErrNewerFormat.
//   - Another bank, shard or server is ErrForeignDir.
//
// # Invariants
//
//   - A file that appears under its final name is complete: it was written under a temporary name, synced and renamed, and
//     the directory was synced. So a file of the wrong size, or a missing one, is damage and not a crash.
//   - A wrong byte gives an error. It never gives a different content.
//   - An open Dir has a copy of each small file that it has read or written, for the scrub (smallfiles.go).
//   - A directory that has been in a group never passes for an empty one.
//
// It must not know what raftlog and store write. Everything goes through pebble's vfs.FS, so that the simulator can put a
// faulty disk below it.
//
// Read first: Open in dir.go; Dir.Write and Dir.Read in owned.go.
package datadir
