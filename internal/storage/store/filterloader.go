package store

import (
	"cmp"
	"errors"
	"sync"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// The work of a filterLoader is measured in entries read from the buckets.
const (
	// workPerTick is one full partition.
	workPerTick = 1 << 16
	// workPerPut keeps up with any rate of payments: it rebuilds the whole filter while the number
	// of ids grows by about 3%. It is granted after every putsPerStep ids.
	workPerPut  = 32
	putsPerStep = 64

	// The costs of checking a partition's size, of evicting it, and of starting to read it.
	checkWork = 16
	evictWork = 1 << 10
	seekWork  = 1 << 11
)

// filterLoader builds the partitions of an idFilter from the table.
//
// It loads all of them before the server starts to serve. From then on it visits them in turn, and
// rebuilds those whose size no longer fits their ids or the limit. That happens on the event loop,
// so no run can be added during a rebuild, and in steps whose size does not depend on the bank's. A
// partition keeps answering until its turn comes, and a lookup never loads anything.
type filterLoader struct {
	filter *idFilter
	table  Table
	state  *indexState

	next      int      // the partition to visit next, as for idFilter.nth
	unchecked int      // visits that are left until all sizes are known to fit
	credit    int      // work that may be done now; negative if the last step did too much
	members   []uint32 // buffer of rebuild

	mu sync.Mutex // guards filter.space while preload is running
}

// setLimit changes the limit on the filter's memory. Later steps adapt the partitions to it.
func (l *filterLoader) setLimit(bytes int64) {
	blocks := int(bytes / int64(blockBytes))
	if blocks != l.filter.space.maxBlocks {
		l.filter.space.maxBlocks = blocks
		l.recheck()
	}
}

// recheck schedules a visit to every partition.
func (l *filterLoader) recheck() { l.unchecked = l.filter.partitions() }

// preload loads all partitions that need it. With one worker, it starts no goroutine.
func (l *filterLoader) preload(workers int) error {
	var due []partitionID
	for n := range l.filter.partitions() {
		if p, id := l.filter.nth(n); l.filter.space.needsLoad(p) {
			due = append(due, id)
		}
	}
	errs := make([]error, workers)
	work := func(worker int) {
		var members []uint32
		for n := worker; n < len(due) && errs[worker] == nil; n += workers {
			errs[worker] = l.load(due[n], &members)
		}
	}
	var others sync.WaitGroup
	for worker := 1; worker < workers; worker++ {
		others.Go(func() { work(worker) })
	}
	work(0)
	others.Wait()
	return cmp.Or(errs...)
}

// step does the given amount of work, if there is any. It may exceed that by one partition, which
// the next steps make up for. Work that was not needed is not saved up.
func (l *filterLoader) step(work int) {
	space := &l.filter.space
	l.credit = min(l.credit, 0) + work
	for l.credit > 0 && l.unchecked > 0 {
		p, id := l.filter.nth(l.next)
		l.next = (l.next + 1) % l.filter.partitions()
		l.unchecked--
		l.credit -= checkWork

		before := len(p.blocks)
		switch {
		case space.exceeded(): // accounts can take memory faster than rebuilding would free it
			space.release(p)
			l.credit -= evictWork
		case space.needsLoad(p):
			l.rebuild(id)
		}
		if len(p.blocks) < before { // others may be waiting for this memory
			l.recheck()
		}
	}
}

// rebuild loads a partition again. If its buckets are damaged, it stays as it is: the table reports
// the damage, and only a lookup that needs those buckets may stop the server (see pebbleDamage).
// Any other error causes a panic with a *datadir.ReadError.
func (l *filterLoader) rebuild(id partitionID) {
	invariant.Sometimes("storage: resized a partition of the id filter")
	err := l.load(id, &l.members)
	l.credit -= seekWork + len(l.members)
	if !errors.Is(err, datadir.ErrDamaged) {
		panicIfFailed(err)
	}
}

// load builds a partition from its buckets, or leaves it unchanged after an error. It leaves out the
// positions from indexState.indexed on. Those ids are in the window, or were written before a crash
// and are about to be applied again, and each of them would then be a false positive.
func (l *filterLoader) load(id partitionID, buffer *[]uint32) error {
	from := bucketKey(nil, id.tier, id.number<<partitionBits)
	to := bucketKey(nil, id.tier, (id.number+1)<<partitionBits)
	*buffer = (*buffer)[:0]
	err := l.table.Scan(from, to, func(key, value []byte) error {
		*buffer = appendMembers(*buffer, bucketOfKey(key), value, l.state.indexed)
		return checkBucket(value)
	})
	if err != nil {
		return err
	}
	p := &l.filter.tiers[id.tier][id.number]
	p.ids = len(*buffer)
	p.loaded = true

	l.mu.Lock()
	space := &l.filter.space
	space.release(p)
	p.blocks = space.allocate(space.size(p))
	l.mu.Unlock()

	if len(p.blocks) > 0 {
		for _, m := range *buffer {
			p.block(m).set(pattern(m))
		}
	}
	return nil
}

// appendMembers appends the entries of a bucket whose position is below end.
func appendMembers(members []uint32, bucket uint32, value []byte, end uint64) []uint32 {
	for ; len(value) >= entryBytes; value = value[entryBytes:] {
		if fingerprint, position := firstEntry(value); position < end {
			members = append(members, member(bucket, fingerprint))
		}
	}
	return members
}
