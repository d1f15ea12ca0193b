package accounts

import (
	"iter"

	"raftbank/internal/core/shard"
)

// Identity is the part of an account that never changes.
type Identity struct {
	Number shard.Account
	// Name and OpenedRow are set for opened accounts only. OpenedRow is the position of the history
	// row that opened the account.
	Name      string
	OpenedRow uint64
}

// index finds the slots of the accounts that were added after the founding ones.
type index struct {
	identities identityList // in the order of their slots
	byName     nameTree
	bySeries   []seriesRuns
	bank       map[uint64]int32 // by bankKey
	bankSlots  []int32          // ascending
	nameBytes  int              // the sum of the lengths of the names
}

// seriesRuns has the accounts of one series, a range of account numbers that are assigned in order
// (see package shard). It has one run, or several if the bank was restored: a restore skips
// numbers, and opens lost accounts in any order. The newest run is stored inline, which saves a
// cache miss in every lookup.
type seriesRuns struct {
	newest numberRun
	older  []numberRun
}

// numberRun has the slots of accounts with consecutive numbers.
type numberRun struct {
	first uint64 // position in the series
	slots []int32
}

func (r *numberRun) end() uint64 { return r.first + uint64(len(r.slots)) }

// bankKey identifies a share of a company account, which has one for each currency.
func bankKey(a shard.Account, c shard.Currency) uint64 { return uint64(c)<<32 | uint64(a-shard.World) }

func (x *index) add(slot int, id Identity, c shard.Currency) {
	x.addNumber(slot, id, c)
	if id.Name != "" {
		x.byName.set(&x.identities, x.identities.len()-1)
	}
}

// addNumber is add without the index of names.
func (x *index) addNumber(slot int, id Identity, c shard.Currency) {
	x.identities.add(id)
	x.nameBytes += len(id.Name)
	if id.Name == "" {
		if x.bank == nil {
			x.bank = map[uint64]int32{}
		}
		x.bank[bankKey(id.Number, c)], x.bankSlots = int32(slot), append(x.bankSlots, int32(slot))
		return
	}
	series := id.Number.Series()
	if missing := int(series) + 1 - len(x.bySeries); missing > 0 {
		x.bySeries = append(x.bySeries, make([]seriesRuns, missing)...)
	}
	runs, n := &x.bySeries[series], uint64(id.Number-shard.InSeries(series, 0))
	if n != runs.newest.end() {
		if len(runs.newest.slots) > 0 {
			runs.older = append(runs.older, runs.newest)
		}
		runs.newest = numberRun{first: n}
	}
	runs.newest.slots = append(runs.newest.slots, int32(slot))
}

// Sizes returns how many accounts were added after the founding ones, the total length of their
// names, and how many accounts have metadata.
func (t *Table) Sizes() (added, nameBytes, withMetadata int) {
	return t.index.identities.len(), t.index.nameBytes, len(t.metadata)
}

func (x *index) find(a shard.Account, c shard.Currency) int {
	if a.OfBank() {
		if slot, ok := x.bank[bankKey(a, c)]; ok {
			return int(slot)
		}
		return NoSlot
	}
	if slot := x.opened(a); slot != nil {
		return int(*slot)
	}
	return NoSlot
}

// opened returns a pointer to the slot number of an opened account, or nil if there is none.
func (x *index) opened(a shard.Account) *int32 {
	if series := a.Series(); int(series) < len(x.bySeries) {
		n, runs := uint64(a-shard.InSeries(series, 0)), &x.bySeries[series]
		for run, i := &runs.newest, len(runs.older); ; i-- {
			if at := n - run.first; at < uint64(len(run.slots)) {
				return &run.slots[at]
			}
			if i == 0 {
				break
			}
			run = &runs.older[i-1]
		}
	}
	return nil
}

// NoSlot is the slot of an account that the table does not have.
const NoSlot = -1

// Find returns the slot of an account, or NoSlot. The currency matters only for company accounts.
func (t *Table) Find(a shard.Account, c shard.Currency) int {
	if i := a - t.first; i < shard.Account(t.founding) { // below first, i wraps to a large number
		return int(i)
	}
	return t.index.find(a, c)
}

// findAhead is how many accounts AppendSlots looks up without allocating.
const findAhead = 128

// AppendSlots appends the slots of those customers' accounts that the table has, in any order. It is
// faster than Find for each, because the cache misses overlap.
func (t *Table) AppendSlots(slots []int32, numbers []shard.Account) []int32 {
	stored := make([]*int32, 0, findAhead)
	for _, a := range numbers {
		if i := a - t.first; i < shard.Account(t.founding) {
			slots = append(slots, int32(i))
		} else if slot := t.index.opened(a); slot != nil {
			stored = append(stored, slot)
		}
	}
	for _, slot := range stored {
		slots = append(slots, *slot)
	}
	return slots
}

// FindName returns the slot of the account with a name, or NoSlot.
func (t *Table) FindName(name string) int {
	if position, ok := t.index.byName.find(&t.index.identities, name); ok {
		return t.founding + position
	}
	return NoSlot
}

// FindAll yields the slot of a customer account, or the slots of a company account in all its
// currencies.
func (t *Table) FindAll(a shard.Account) iter.Seq[int] {
	return func(yield func(int) bool) {
		if !a.OfBank() {
			if slot := t.Find(a, 0); slot != NoSlot {
				yield(slot)
			}
			return
		}
		for _, slot := range t.index.bankSlots {
			if t.Number(int(slot)) == a && !yield(int(slot)) {
				return
			}
		}
	}
}

// NamesFrom yields the names that are not less than first, in ascending order, with their slots.
func (t *Table) NamesFrom(first string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for name, position := range t.index.byName.from(&t.index.identities, first) {
			if !yield(name, t.founding+position) {
				return
			}
		}
	}
}

// Identity returns the number and name of the account in a slot.
func (t *Table) Identity(slot int) Identity {
	if slot < t.founding {
		return Identity{Number: t.first + shard.Account(slot)}
	}
	return t.index.identities.at(slot - t.founding)
}

// Number returns the number of the account in a slot.
func (t *Table) Number(slot int) shard.Account { return t.Identity(slot).Number }

// LastInSeries returns the highest position in a series that an account has, or 0.
func (t *Table) LastInSeries(series uint32) (last uint64) {
	if int(series) < len(t.index.bySeries) {
		runs := &t.index.bySeries[series]
		if len(runs.newest.slots) > 0 {
			last = runs.newest.end() - 1
		}
		for _, run := range runs.older {
			last = max(last, run.end()-1)
		}
	}
	return last
}
