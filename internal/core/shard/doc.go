// Package shard maps accounts to shards, and shards to their servers.
//
// Two immutable values hold these mappings:
//
//   - A Map is one version of the placement table: account to shard. It is in every shard's log, and
//     ledger.Route uses nothing else. Each Split makes the next version.
//   - A Directory leads from a shard to its servers and their addresses. Addresses may change, and
//     no outcome depends on them.
//
// A Topology is the configuration of a bank, as files and handshakes carry it. Both values are
// derived from it.
//
// The package is pure: no I/O, no clock, no randomness, no goroutines.
//
// Read first: map.go, split.go, then directory.go.
//
// # Where to find things
//
//   - Mapping an account to its shard: Shard in map.go, and for a name SeriesOf in series.go.
//   - Finding the servers of a shard: Servers in directory.go.
//   - Deciding which accounts a split moves: splitRow in split.go.
package shard
