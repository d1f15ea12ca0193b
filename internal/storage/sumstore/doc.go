// Package sumstore keeps the sums of reports on disk, so that a restarted server need not read its
// history again. Package view encodes the sums, and checks that they belong to its rows.
//
// The sums are derived data. No file is synced, and the directory may be deleted at any time. A
// file that is torn, damaged, unreadable or from another data directory counts as missing.
//
// # Files
//
//	sums/default-ROW  the block of history that begins at ROW, added up by the chart's present groups
//	sums/HASH-ROW     the same for a reader's patterns or a closed period's groups, whose hash has 16 hex digits
//
// A file has the encoded sums, followed by their CRC32C in 4 bytes, little endian. The checksum is
// seeded with the data directory's identity.
//
// The chart's present groups take one file for each block, and are never evicted. Any reader can choose
// new patterns, so all other files share a limit (budget.go).
//
// Start with Store in store.go.
package sumstore
