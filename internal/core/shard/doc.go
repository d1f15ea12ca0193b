// Package shard maps accounts to shards (Map) and shards to their servers (Topology).
//
// It is the leaf of the pure packages: no I/O, no clock, no randomness, no goroutines. A Map is
// immutable once built; its epoch is 1 until ranges can move between shards.
//
// Read first: Map in map.go, then Topology in topology.go.
package shard
