package ledger

import "iter"

// This file tells what a State can read from memory, and what may need the disk. Nothing in it
// affects what Apply decides.

// DiskHistory is a History whose older rows are on disk.
type DiskHistory interface {
	// FirstInMemory returns the position from which on rows are read without the disk.
	FirstInMemory() uint64
	// Snapshot returns the rows that exist now. Another goroutine may read them while rows are
	// appended.
	Snapshot() History
	// Renew brings a snapshot up to date, which is much cheaper than taking a new one. No goroutine
	// may be reading it.
	Renew(snapshot History)
	// Uncache empties the cache of a snapshot. No goroutine may be reading it.
	Uncache(snapshot History)
}

// DiskIndex is an Index whose older ids are on disk.
type DiskIndex interface {
	// Locate is the part of Get that needs no disk.
	Locate(id TransferID) Location
}

// DiskRefundIndex is a RefundIndex whose older keys are on disk.
type DiskRefundIndex interface {
	// Recent is the part of Get that needs no disk. Get has no further positions at or after from.
	Recent(payment TransferID) (positions []uint64, from uint64)
}

// Location is what a DiskIndex knows about an id without the disk.
type Location struct {
	Position uint64
	Found    bool
	// Search completes the lookup, or is nil if it is complete. Any goroutine may call it, with a
	// snapshot that is no older than the Location.
	Search func(snapshot History) (position uint64, found bool)
	// Generation changes whenever ids leave the index's memory. Until then, another Search for the
	// same id has the same result.
	Generation uint64
}

// locate is the part of find that needs no disk.
func (s *State) locate(id TransferID) Location {
	if index, ok := s.ids.(DiskIndex); ok && s.prepared.at(id) == 0 && s.holds.find(id) == 0 {
		return index.Locate(id)
	}
	position, found := s.find(id)
	return Location{Position: position, Found: found}
}

// firstInMemory is DiskHistory.FirstInMemory, or 0 if the whole history is in memory.
func (s *State) firstInMemory() uint64 {
	if h, ok := s.history.(DiskHistory); ok {
		return h.FirstInMemory()
	}
	return 0
}

// MayBeOld reports whether looking up an id may need the disk. The newest cachedRows rows on disk
// are assumed to be in the page cache, and so are the votes of prepared transfers.
func (s *State) MayBeOld(id TransferID, cachedRows uint64) bool {
	if s.prepared.at(id) != 0 {
		return false
	}
	at := s.locate(id)
	return at.Search != nil || at.Found && at.Position+cachedRows < s.firstInMemory()
}

// KnowsInMemory is the part of Knows that needs no disk. known is valid only if sure is set.
func (s *State) KnowsInMemory(id TransferID) (known, sure bool) {
	at := s.locate(id)
	return at.Found, at.Search == nil
}

// Intercept replaces the State's history and index with wrappers of them. The simulator uses it to
// watch the reads. It must be called before the first Archive is taken.
func (s *State) Intercept(wrap func(History, Index) (History, Index)) {
	s.history, s.ids = wrap(s.history, s.ids)
}

// ScreenOperations yields the operations among some records that may need old rows, each with its
// number: refunds, forced captures, and those whose id Screen does not rule out.
func (s *State) ScreenOperations(records []Record) iter.Seq2[int, Operation] {
	return func(yield func(int, Operation) bool) {
		ids := s.scratch.ids[:0]
		for i := range records {
			if i == 0 || !records[i-1].Linked() {
				ids = append(ids, records[i].ID())
			}
		}
		s.scratch.ids = ids
		s.scratch.maybe = s.screen(ids, s.scratch.maybe)
		var op Operation
		for i, maybe := range s.scratch.maybe {
			op, records = First(records)
			if (maybe || op.namesAnother()) && !yield(i, op) {
				return
			}
		}
	}
}

// namesAnother reports whether an operation links to a payment or a hold.
func (o Operation) namesAnother() bool {
	o = o.WithoutText()
	last := &o[len(o)-1]
	return last.IsRefundLink() || last.kind() == KindHoldLink
}

// InMemory calls read, and reports whether it has completed. It interrupts read at the first row,
// id, list of refunds or version of settings that needs the disk, so read must have no effects.
func (s *State) InMemory(read func()) (completed bool) {
	defer func() {
		if v := recover(); v != nil && v != (needsDisk{}) {
			panic(v)
		}
	}()
	s.readThrough(&overlay{fetched: new(Prefetch), memoryOnly: true}, read)
	return true
}

// needsDisk is the panic with which InMemory interrupts a read.
type needsDisk struct{}

// WithPrefetched calls read, during which the State takes from p whatever it has, and everything
// else from the disk. So p makes no difference to what read sees. read must not apply an entry.
// p may be nil.
func (s *State) WithPrefetched(p *Prefetch, read func()) {
	if p == nil {
		read()
		return
	}
	for position := range p.erasures.Rows {
		if row := p.rows[position]; row != nil {
			EraseRow(row.Record[:])
		}
	}
	s.readThrough(&overlay{fetched: p}, read)
}

// readThrough puts o between the State and its storage while it calls read.
func (s *State) readThrough(o *overlay, read func()) {
	index, onDisk := s.ids.(DiskIndex)
	if !onDisk {
		read()
		return
	}
	o.firstInMemory = s.firstInMemory()
	history, ids, settings, refunds := s.history, s.ids, s.settings, s.refunds.committed
	defer func() {
		s.history = history
		s.ids = ids
		s.settings = settings
		s.refunds.committed = refunds
	}()
	s.history = overlaidHistory{history, o}
	s.ids = overlaidIndex{ids, index, o}
	s.settings = overlaidSettings{settings, o}
	if disk, ok := refunds.(DiskRefundIndex); ok {
		s.refunds.committed = overlaidRefunds{refunds, disk, s, o}
	}
	read()
}

// overlay answers a State's reads from a Prefetch.
type overlay struct {
	fetched       *Prefetch
	memoryOnly    bool // see InMemory
	firstInMemory uint64
}

// miss is called before a read goes to the disk.
func (o *overlay) miss() {
	if o.memoryOnly {
		panic(needsDisk{})
	}
}

type overlaidHistory struct {
	History
	*overlay
}

// Read implements History.
func (h overlaidHistory) Read(position uint64, r *Row) {
	if row := h.fetched.rows[position]; row != nil {
		*r = *row
		return
	}
	if position < h.firstInMemory {
		h.miss()
	}
	h.History.Read(position, r)
}

type overlaidIndex struct {
	Index
	disk DiskIndex
	*overlay
}

// Get implements Index.
func (x overlaidIndex) Get(id TransferID) (uint64, bool) {
	at := x.disk.Locate(id)
	if at.Search == nil {
		return at.Position, at.Found
	}
	// An id that was not found may have been used since, and have left the memory again.
	if then, ok := x.fetched.ids[id]; ok && (then.Found || then.Generation == at.Generation) {
		return then.Position, then.Found
	}
	x.miss()
	return x.Index.Get(id)
}

type overlaidSettings struct {
	SettingsIndex
	*overlay
}

// Get implements SettingsIndex.
func (x overlaidSettings) Get(key SettingsKey) (uint64, bool) {
	if position, ok := x.fetched.settings[key]; ok {
		return position, true
	}
	x.miss()
	return x.SettingsIndex.Get(key)
}

type overlaidRefunds struct {
	RefundIndex
	disk  DiskRefundIndex
	state *State
	*overlay
}

// Get implements RefundIndex.
func (x overlaidRefunds) Get(payment TransferID) []uint64 {
	recent, from := x.disk.Recent(payment)
	// Refunds that are newer than the Prefetch may have left the memory again.
	if then, ok := x.fetched.refunds[payment]; ok && then.rows >= from {
		return append(recent, then.positions...)
	}
	// A refund follows its payment, so all refunds of a recent payment are recent too.
	if position, ok := x.state.find(payment); ok && position >= from {
		return recent
	}
	x.miss()
	return x.RefundIndex.Get(payment)
}
