package ledger

import (
	"container/heap"
	"encoding/binary"
	"math"
	"slices"

	"github.com/tidwall/btree"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/mix"
)

// A hold sets a customer's money aside for somebody else. It is no transfer in P: it may last for months, and nobody asks how it ends.
//
//   - Placing it (KindHold) is decided by the payer's shard alone, like a transfer. The payee is only named.
//   - A capture (KindCapture) is a transfer whose money comes out of the hold. Several may be under way, also to other shards.
//   - Its end gives back what is left. Whoever asks for it (KindRelease) waits for captures that are prepared; the leader that finds its time
//     passed (KindExpire) comes again.
//   - It also ends when all of it is captured, and its expiry can be extended (holdend.go).
//   - Its amount can be adjusted (adjust.go), and may be less than was requested (upto.go).
//
// A hold is known by its id, and by the row that placed it: the row is what captures name.

// Hold is a customer's money that is set aside.
type Hold struct {
	ID       TransferID
	Row      uint64 // position of the row that placed it
	Payer    shard.Account
	Payee    shard.Account
	Amount   Amount // as placed, with its adjustments
	Rest     Amount // what is left of it
	Reserved Amount // of the rest: for captures that are prepared
	End      int64  // Unix seconds: then the rest goes back
	Resized  uint64 // position plus 1 of its newest RowResize; 0: it was never adjusted
	Currency shard.Currency
}

// holdRef names a hold in the table; 0: none.
type holdRef int32

type hold struct {
	Hold
	slot  int32
	next  holdRef // the payer's next older one
	due   int32   // where it stands in due
	ended bool    // its place is not free yet: only what comes before knows it
}

// holdList is the holds of an account.
type holdList struct {
	newest holdRef // 0: it has none
	count  int16
	ended  int16 // how many more are in the chain
}

// holdTable is every hold that has not ended.
type holdTable struct {
	// chunks never move, so that a hold costs the same however many there are. The first of all holds is unused.
	chunks  [][]hold
	free    []holdRef
	hash    IDHash
	byID    holdIndex
	byRow   holdIndex
	due     []dueHold // a heap: none ends before the one at (i-1)/2
	byPayee *btree.BTreeG[payeeHold]
	// bySlot has the lists of the accounts' slots, in chunks that are allocated on first use.
	bySlot []*[chunkHolds]holdList
	warmed uint64 // see warm.go
}

// dueHold says when a hold ends.
type dueHold struct {
	end int64
	at  holdRef
}

func newHoldTable() holdTable {
	return holdTable{chunks: [][]hold{make([]hold, 1)}, hash: NewIDHash(), byID: newHoldIndex(), byRow: newHoldIndex(), byPayee: newPayeeIndex()}
}

// Len, Less, Swap, Push and Pop implement heap.Interface for due.

func (t *holdTable) Len() int           { return len(t.due) }
func (t *holdTable) Less(i, j int) bool { return t.due[i].end < t.due[j].end }

func (t *holdTable) Swap(i, j int) {
	t.due[i], t.due[j] = t.due[j], t.due[i]
	t.get(t.due[i].at).due, t.get(t.due[j].at).due = int32(i), int32(j)
}

func (t *holdTable) Push(any) { panic("unreachable: add puts holds in") }

func (t *holdTable) Pop() any {
	t.due = t.due[:len(t.due)-1]
	return nil
}

func checkHold(r *Record) Reason {
	if r.data() == 0 || r.data() > MaxHoldEnd || r.Debit().OfBank() {
		return ReasonNoHold
	}
	return checkTransfer(r)
}

// MaxHolds bounds the holds of one account that have not ended: a checkpoint saves them with the account, and sends that in one piece.
const MaxHolds = 1024

// MaxHoldEnd is the latest end of a hold, in Unix seconds: the year 9999.
const MaxHoldEnd = 253402300799

// checkEnd checks what ends a hold: its id, and the account that pays.
func checkEnd(r *Record) Reason {
	if r.Debit() == 0 || r.Debit().OfBank() {
		return ReasonNoAccount
	}
	return ReasonNone
}

const chunkHolds = 1 << 10

// get returns a hold. For 0 that is nobody's.
func (t *holdTable) get(at holdRef) *hold { return &t.chunks[at/chunkHolds][at%chunkHolds] }

// grow returns a place for a hold.
func (t *holdTable) grow() holdRef {
	if last := len(t.free) - 1; last >= 0 {
		at := t.free[last]
		t.free = t.free[:last]
		return at
	}
	last := len(t.chunks) - 1
	if len(t.chunks[last]) == chunkHolds {
		t.chunks = append(t.chunks, make([]hold, 0, chunkHolds))
		last++
	}
	t.chunks[last] = append(t.chunks[last], hold{})
	return holdRef(last*chunkHolds + len(t.chunks[last]) - 1)
}

// find returns the hold of an id; 0: there is none. Every transfer asks whether a hold has its id, and mostly sees in one slot that none has.
func (t *holdTable) find(id TransferID) holdRef {
	if t.byID.used == 0 {
		return 0
	}
	return t.byID.find(t.hashOf(id), func(at holdRef) bool { return t.get(at).ID == id })
}

// placedBy returns the hold that a row placed; 0: it is not there.
func (t *holdTable) placedBy(row uint64) holdRef {
	return t.byRow.find(hashRow(row), func(at holdRef) bool { return t.get(at).Row == row })
}

func (t *holdTable) hashOf(id TransferID) uint32 { return uint32(t.hash.Of(&id)) }

// hashRow puts the rows of a group side by side, as IDHash does with ids.
func hashRow(row uint64) uint32 {
	return uint32(mix.Fold(row/idGroup^mix.K0, mix.K1))&^(idGroup-1) | uint32(row%idGroup)
}

// capturedBy returns the hold from which an accepted effect captures.
func (t *holdTable) capturedBy(e *effect) *hold {
	at := t.placedBy(e.holdRow)
	invariant.Check(at != 0, "a hold stays while something is captured from it")
	return t.get(at)
}

// of returns the list of an account's holds.
func (t *holdTable) of(slot int) holdList {
	if i := slot / chunkHolds; i < len(t.bySlot) && t.bySlot[i] != nil {
		return t.bySlot[i][slot%chunkHolds]
	}
	return holdList{}
}

// editList returns the list of an account's holds for writing.
func (t *holdTable) editList(slot int) *holdList {
	i := slot / chunkHolds
	for len(t.bySlot) <= i {
		t.bySlot = append(t.bySlot, nil)
	}
	if t.bySlot[i] == nil {
		t.bySlot[i] = new([chunkHolds]holdList)
	}
	return &t.bySlot[i][slot%chunkHolds]
}

// noExpiry is a time at which no hold has expired.
const noExpiry = math.MinInt64

// holdClock returns the Unix second with which expiries are compared: a hold has expired if its End
// is not after it. A restored bank lets no hold expire before Marks.HoldsUntil.
func (s *State) holdClock(timeNs int64) int64 {
	if now := timeNs / 1e9; now >= s.marks.HoldsUntil {
		return now
	}
	return noExpiry
}

// unreserved returns how much of the hold can still be captured.
func (h *hold) unreserved() Amount { return h.Rest.MustSub(h.Reserved) }

func (h *hold) reserve(amount Amount)   { h.Reserved = h.Reserved.MustAdd(amount) }
func (h *hold) unreserve(amount Amount) { h.Reserved = h.Reserved.MustSub(amount) }
func (h *hold) take(amount Amount)      { h.Rest = h.Rest.MustSub(amount) }

// place adds the hold of a record that was written to a row.
func (t *holdTable) place(r *Record, row uint64, slot int) {
	t.add(&Hold{
		ID: r.ID(), Row: row, Payer: r.Debit(), Payee: r.Credit(), Amount: r.amount(), Rest: r.amount(),
		End: int64(r.data()), Currency: r.currency(),
	}, slot)
}

// add adds a hold to the table, and to the list of its account.
func (t *holdTable) add(h *Hold, slot int) {
	at, own := t.grow(), t.editList(slot)
	p := t.get(at)
	p.Hold, p.slot, p.next, p.due = *h, int32(slot), own.newest, int32(len(t.due))
	own.newest = at
	own.count++
	t.byID.put(t.hashOf(h.ID), at)
	t.byRow.put(hashRow(h.Row), at)
	t.byPayee.Set(payeeHold{h.Payee, h.Row})
	t.due = append(doubled(t.due), dueHold{h.End, at})
	heap.Fix(t, len(t.due)-1)
}

// doubled makes room in a slice that is full: append would copy a large one four times as often.
func doubled[T any](list []T) []T {
	if len(list) < cap(list) {
		return list
	}
	return slices.Grow(list, len(list)+1)
}

// warmFor loads what some records need: whether a hold has their id, the holds from which they capture, and the places of new ones.
func (t *holdTable) warmFor(records []Record) (loaded uint64) {
	var need [warmAhead]holdRef
	placed := 0
	for i := range records {
		r := &records[i]
		loaded += uint64(t.byID.first(t.hashOf(r.ID())).hash)
		switch r.kind() {
		case KindCapture:
			need[i] = t.byRow.first(hashRow(r.data() - 1)).at
		case KindHold:
			if placed++; placed <= len(t.free) {
				need[i] = t.free[len(t.free)-placed]
			}
		}
	}
	for _, at := range need {
		h := t.get(at)
		loaded += h.Row + uint64(h.due)
	}
	return loaded
}

// warm loads several chains at once, for each hold must be there before the next one is known.
func (t *holdTable) warm(chains []holdRef) (loaded uint64) {
	for more := true; more; {
		more = false
		for i, at := range chains {
			if at != 0 {
				h := t.get(at)
				chains[i], loaded, more = h.next, loaded+h.Row, true
			}
		}
	}
	return loaded
}

// remove ends a hold.
func (t *holdTable) remove(at holdRef) {
	h := t.get(at)
	own := t.editList(int(h.slot))
	t.byID.remove(t.hashOf(h.ID), at)
	t.byRow.remove(hashRow(h.Row), at)
	t.byPayee.Delete(payeeHold{h.Payee, h.Row})
	heap.Remove(t, int(h.due))
	h.ended = true
	own.count--
	if own.ended++; own.ended <= own.count {
		return
	}
	for ref := &own.newest; *ref != 0; { // not at each end: it may be the last one of a thousand
		if h := t.get(*ref); h.ended {
			t.free = append(t.free, *ref)
			*ref, *h = h.next, hold{}
		} else {
			ref = &h.next
		}
	}
	own.ended = 0
}

// endHold gives back what is left of a hold. Its id has been in the table until now; from here on the row that says so stands for it.
// withExpiry selects the form of that row: see endHasExpiry.
func (s *State) endHold(r *Record, withExpiry bool) Result {
	at := s.holds.find(r.ID())
	if at == 0 {
		if row, ok := s.readEnd(r.ID()); ok {
			return s.answerRow(row, row.Record.Debit() == r.Debit())
		}
		return Result{Code: ResultNoEffect, Reason: ReasonNoHold}
	}
	h := s.holds.get(at)
	switch {
	case h.Payer != r.Debit():
		return Result{Code: ResultConflict, State: Aborted, Reason: ReasonIDConflict}
	case r.kind() == KindExpire && h.End > s.holdClock(s.timeNs):
		return Result{Code: ResultNoEffect}
	case !h.Reserved.IsZero():
		invariant.Sometimes("ledger: the end of a hold waited for a capture")
		return Result{Code: ResultDefer, Reason: ReasonHoldExceeded, Account: h.Payer}
	}
	slot := int(h.slot)
	a := s.accounts.Edit(slot)
	end := Transfer{ID: h.ID, Debit: h.Payer, Credit: h.Payee, Amount: h.Rest, UserData: h.Row + 1, Currency: h.Currency, Kind: r.kind()}
	if withExpiry {
		end.UserData, end.Code = uint64(h.End), endHasExpiry
	}
	row := s.newRow(RowHoldEnd, Committed, s.audit.epoch)
	row.Prev, row.Resized = h.Row+1, h.Resized
	a.Held = a.Held.MustSub(h.Rest)
	s.holds.remove(at)
	s.write(row, Operation{end.Record()}, []posting{{slot: slot, side: 0}})
	s.accounts.CheckFloor(slot)
	return row.result()
}

// readEnd returns the row that ended a hold. The row is valid for as long as one from newRow.
func (s *State) readEnd(id TransferID) (*Row, bool) {
	position, ok := s.ids.Get(id)
	if !ok {
		return nil, false
	}
	row := &s.scratch.row
	s.history.Read(position, row)
	return row, row.Kind == RowHoldEnd
}

// Hold returns a hold that has not ended.
func (s *State) Hold(id TransferID) (Hold, bool) {
	at := s.holds.find(id)
	return s.holds.get(at).Hold, at != 0
}

// EndedHold returns a hold as it was when it ended. Rest is what was given back then.
func (s *State) EndedHold(id TransferID) (Hold, bool) {
	row, ok := s.readEnd(id)
	if !ok {
		return Hold{}, false
	}
	return s.HoldAt(row), true
}

// HoldsOf returns the holds of an account that have not ended, the newest first: n at most, of those that were placed before a row.
func (s *State) HoldsOf(a shard.Account, before uint64, n int) []Hold {
	slot := s.accounts.Find(a, 0)
	if slot == accounts.NoSlot {
		return nil
	}
	var out []Hold
	for at := s.holds.of(slot).newest; at != 0 && len(out) < n; at = s.holds.get(at).next {
		if h := s.holds.get(at); h.Row < before && !h.ended {
			out = append(out, h.Hold)
		}
	}
	return out
}

// DueHolds returns up to n records that end holds whose time has passed, but for those from which something is captured now.
// It also releases the holds that scheduleEmptyHolds has found.
func (s *State) DueHolds(timeNs int64, n int) []Record {
	var due []Record
	var look func(i int)
	look = func(i int) { // at a hold, and at those that end no earlier
		if i >= len(s.holds.due) || len(due) == n || s.holds.due[i].end != 0 && s.holds.due[i].end > s.holdClock(timeNs) {
			return
		}
		h := s.holds.get(s.holds.due[i].at)
		if s.holds.due[i].end == 0 {
			due = append(due, Transfer{ID: h.ID, Debit: h.Payer, Kind: KindRelease}.Record())
		} else if h.Reserved.IsZero() {
			due = append(due, Transfer{ID: h.ID, Debit: h.Payer, Kind: KindExpire}.Record())
		}
		look(2*i + 1)
		look(2*i + 2)
	}
	look(0)
	return due
}

// holdSize is the size in bytes of an encoded hold.
const holdSize = 16 + 8 + 8 + 3*16 + 8

// holdResized is set in the encoded row of a hold that was adjusted. Hold.Resized then follows the
// hold in 8 bytes.
const holdResized = 1 << 63

// appendTo encodes id 16, row 8, payee 8, amount, rest and reserved 16 each, end 8. The account knows the rest.
func (h *Hold) appendTo(b []byte) []byte {
	le, own := binary.LittleEndian, [holdSize]byte{}
	copy(own[:], h.ID[:])
	le.PutUint64(own[16:], h.Row)
	le.PutUint64(own[24:], uint64(h.Payee))
	for i, v := range [...]Amount{h.Amount, h.Rest, h.Reserved} {
		le.PutUint64(own[32+16*i:], v.Lo)
		le.PutUint64(own[40+16*i:], v.Hi)
	}
	le.PutUint64(own[80:], uint64(h.End))
	if h.Resized == 0 {
		return append(b, own[:]...)
	}
	le.PutUint64(own[16:], h.Row|holdResized)
	return le.AppendUint64(append(b, own[:]...), h.Resized)
}

// Prefetch implements accounts.Attachment.
func (t *holdTable) Prefetch(from, to int) {
	var chains [accounts.PageSlots]holdRef
	for slot := from; slot < to; slot++ {
		chains[slot-from] = t.of(slot).newest
	}
	t.warmed += t.warm(chains[:])
}

// AppendTo implements accounts.Attachment. It encodes the number of an account's holds in 4 bytes,
// then each hold, newest first.
func (t *holdTable) AppendTo(b []byte, slot int) []byte {
	own := t.of(slot)
	b = binary.LittleEndian.AppendUint32(b, uint32(own.count))
	for ref := own.newest; ref != 0; ref = t.get(ref).next {
		if h := t.get(ref); !h.ended {
			b = h.appendTo(b)
		}
	}
	return b
}

// decodeHolds reads what holdTable.AppendTo wrote.
func (s *State) decodeHolds(r *codec.Reader, slot int) {
	n := r.Count(holdSize)
	if n == 0 {
		return
	}
	if n > MaxHolds {
		r.Invalid("account %d has %d holds", s.accounts.Number(slot), n)
		return
	}
	a := s.accounts.At(slot)
	held, rows := Amount{}, s.history.Len()
	list := make([]Hold, n)
	for i := range list {
		h := &list[i]
		r.Fill(h.ID[:])
		h.Row, h.Payee = r.Uint64(), shard.Account(r.Uint64())
		h.Amount, h.Rest, h.Reserved, h.End = accounts.ReadAmount(r), accounts.ReadAmount(r), accounts.ReadAmount(r), int64(r.Uint64())
		if h.Row&holdResized != 0 {
			h.Row, h.Resized = h.Row&^holdResized, r.Uint64()
		}
		h.Payer, h.Currency = s.accounts.Number(slot), a.Currency
		ok := false
		if held, ok = held.Add(h.Rest); !ok || h.Row >= rows || h.Resized > rows || h.Reserved.Cmp(h.Rest) > 0 || h.Rest.Cmp(h.Amount) > 0 ||
			i > 0 && h.Row >= list[i-1].Row || h.ID.IsZero() || s.holds.find(h.ID) != 0 {
			r.Invalid("account %d has an invalid hold", h.Payer)
		}
	}
	if r.Err() != nil || held != a.Held {
		r.Invalid("the held amount of account %d does not match its holds", s.accounts.Number(slot))
		return
	}
	for i := n - 1; i >= 0; i-- {
		s.holds.add(&list[i], slot)
	}
}
