package store

import (
	"sync/atomic"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// idPlaces says where the table may have an id that is not in the window.
type idPlaces struct {
	group     bool
	tiers     uint64 // bit i is set if the filter does not rule out the id's bucket in tier i
	tierCount int
	hash      uint64 // selects the buckets
}

func (p idPlaces) none() bool { return !p.group && p.tiers == 0 }

// idSearch looks up ids on disk. It uses neither the window nor the filter, so it can run on any
// goroutine that has a snapshot of the history.
type idSearch struct {
	table      Table
	layout     BucketLayout
	history    *History
	reads      *atomic.Uint64
	key, value []byte
}

// later returns the ledger.Location.Search for an id.
func (x *idSearch) later(id ledger.TransferID, in idPlaces) func(ledger.History) (uint64, bool) {
	return func(h ledger.History) (uint64, bool) {
		own := idSearch{table: x.table, layout: x.layout, reads: x.reads, history: h.(snapshot).History}
		return own.find(&id, in)
	}
}

func (x *idSearch) find(id *ledger.TransferID, in idPlaces) (uint64, bool) {
	if in.group {
		if position, ok := x.findInGroups(id); ok {
			return position, true
		}
	}
	for tier := in.tierCount - 1; tier >= 0; tier-- {
		if in.tiers&(1<<tier) == 0 {
			continue
		}
		if position, ok := x.findInBucket(id, tier, in.hash); ok {
			if tier < in.tierCount-1 {
				invariant.Sometimes("storage: found an id in an older tier of buckets")
			}
			return position, true
		}
	}
	return 0, false
}

// read returns the value of x.key, which is empty if the table has none. It is valid until the next
// read.
func (x *idSearch) read() []byte {
	x.reads.Add(1)
	var err error
	x.value, _, err = x.table.Get(x.key, x.value[:0])
	panicIfFailed(err)
	return x.value
}

func (x *idSearch) findInGroups(id *ledger.TransferID) (uint64, bool) {
	x.key = groupKey(x.key[:0], id)
	position, ok, err := findInGroup(x.read(), id)
	panicIfFailed(err)
	return position, ok && x.confirms(position, id)
}

func (x *idSearch) findInBucket(id *ledger.TransferID, tier int, hash uint64) (uint64, bool) {
	x.key = bucketKey(x.key[:0], tier, x.layout.bucket(tier, hash))
	value := x.read()
	panicIfFailed(checkBucket(value))
	for want := fingerprint(hash); len(value) > 0; value = value[entryBytes:] {
		if got, position := firstEntry(value); got == want && x.confirms(position, id) {
			return position, true
		}
	}
	return 0, false
}

// confirms reports whether the history has the outcome of an id at a position that the table gave.
func (x *idSearch) confirms(position uint64, id *ledger.TransferID) bool {
	if position >= x.history.Len() {
		invariant.Sometimes("storage: an id in the index was of a row that is not there yet")
		return false
	}
	got, outcome := x.history.outcomeAt(position)
	return outcome && got == *id
}
