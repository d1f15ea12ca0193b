package view

import (
	"math"
	"strings"

	"raftbank/internal/core/shard"
)

// maxNumberGap is how far a cached account may be beyond the others of its series. A restore skips
// millions of numbers, for which the cache must not reserve memory.
const maxNumberGap = 4096

// groupCache remembers the groups of named accounts under one grouping. Names never change, so
// nothing in it becomes stale. It takes a byte per account and so fits in the CPU cache, where
// looking up a name in a large bank misses that cache three times.
//
// The zero value is empty. A nil groupCache remembers nothing.
type groupCache struct {
	keys []shard.GroupKey         // of the groups, by id - 1
	ids  map[shard.GroupKey]uint8 // the inverse of keys
	// bySeries has the id of each account's group, by series and position. 0 means unknown.
	bySeries [][]uint8
}

// get returns the key of an account's group, which is zero if it is unknown.
func (c *groupCache) get(a shard.Account) shard.GroupKey {
	series, n := seriesPosition(a)
	if c == nil || int(series) >= len(c.bySeries) || n >= uint64(len(c.bySeries[series])) {
		return shard.GroupKey{}
	}
	id := c.bySeries[series][n]
	if id == 0 {
		return shard.GroupKey{}
	}
	return c.keys[id-1]
}

// put remembers the group of a named account, if there is room for it.
func (c *groupCache) put(a shard.Account, key shard.GroupKey) {
	if c == nil {
		return
	}
	series, n := seriesPosition(a)
	c.bySeries = lengthen(c.bySeries, int(series)+1)
	if n > uint64(len(c.bySeries[series]))+maxNumberGap {
		return
	}
	c.bySeries[series] = lengthen(c.bySeries[series], int(n)+1)
	c.bySeries[series][n] = c.id(key)
}

// id returns the id of a group, or 0 if the group is new and all ids are taken.
func (c *groupCache) id(key shard.GroupKey) uint8 {
	id, known := c.ids[key]
	if known || len(c.keys) == math.MaxUint8 {
		return id
	}
	if c.ids == nil {
		c.ids = map[shard.GroupKey]uint8{}
	}
	key.Key = strings.Clone(key.Key) // it may be part of a buffer with many names
	c.keys = append(c.keys, key)
	c.ids[key] = uint8(len(c.keys))
	return c.ids[key]
}

// seriesPosition is the inverse of shard.InSeries.
func seriesPosition(a shard.Account) (series uint32, n uint64) {
	series = a.Series()
	return series, uint64(a - shard.InSeries(series, 0))
}

// lengthen appends zero values to s until it has at least n elements.
func lengthen[T any](s []T, n int) []T {
	if n <= len(s) {
		return s
	}
	return append(s, make([]T, n-len(s))...)
}
