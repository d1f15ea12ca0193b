package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// pageSlots is how many accounts a checkpoint saves together.
const pageSlots = 64

// pageState is how a page of accounts stands to the checkpoints.
type pageState uint8

const (
	pageClean  pageState = iota // as the last checkpoint has it
	pageDirty                   // changed since
	pageFrozen                  // a checkpoint under way has yet to save it, as it is now
)

func pagesOf(slots int) int { return (slots + pageSlots - 1) / pageSlots }

// touch is called before every change of a slot: a checkpoint under way saves the page as it was.
func (x *accounts) touch(i int) {
	if p := i / pageSlots; x.pages[p] != pageDirty {
		x.soil(p)
	}
}

func (x *accounts) soil(p int) {
	if x.pages[p] == pageFrozen {
		x.frozen.save(p)
	}
	x.pages[p] = pageDirty
}

// Page is a run of accounts as a checkpoint has it.
type Page struct {
	Number uint32
	Data   []byte
}

// Frozen is the state as of one applied index, written out in steps while the state goes on. It belongs to
// the state's goroutine until Step has returned true; from then on it never changes.
type Frozen struct {
	// Index and Term are of the last applied entry, Rows is the length of the history.
	Index, Term, Rows uint64

	accounts *accounts
	holds    *holdTable
	head     []byte
	prepared preparedSet // nodes and votes alone
	todo     []int       // pages, ascending; those that were saved in the meantime are not frozen any more
	saved    []Page
}

// checkpointMagic begins the encoded part of a checkpoint beside its pages. Its version follows: checkpointVersion at LevelFirst, and one more with each
// level. So an older server can fetch it in the middle of an upgrade.
const (
	checkpointMagic   = "RBCHECK"
	checkpointVersion = 4
)

// SavedLevel returns the level of the shard whose checkpoint has a head.
func SavedLevel(head []byte) uint32 {
	if len(head) <= len(checkpointMagic) || head[len(checkpointMagic)] < checkpointVersion {
		return 0 // Restore refuses it
	}
	return uint32(head[len(checkpointMagic)]) - checkpointVersion
}

// Sizes in bytes of the parts of a checkpoint.
const (
	slotSize  = accountSize + 8 + 4 // at least
	laterSize = 8 + 8 + 1           // more, and a name, if it came after the founding
	nodeSize  = RecordSize + digestSize + 4 + 8
)

// Freeze begins a checkpoint of the state as it is. What is not paged is copied at once: hash points, audits, and
// the transfers in P. One at a time: the previous one's Step must have returned true, and its pages are
// then taken to be saved.
func (s *State) Freeze() *Frozen {
	invariant.Check(s.accounts.frozen == nil, "one checkpoint at a time")
	f := &Frozen{Index: s.index, Term: s.term, Rows: s.history.Len(), accounts: &s.accounts, holds: &s.holds}
	for p, state := range s.accounts.pages {
		if state == pageDirty {
			s.accounts.pages[p] = pageFrozen
			f.todo = append(f.todo, p)
		}
	}
	f.prepared.nodes = append(f.prepared.nodes, s.prepared.nodes...)
	f.prepared.votes = append(f.prepared.votes, s.prepared.votes...)
	f.head = s.appendHead(nil, f.Rows)
	s.accounts.frozen = f
	return f
}

// Step saves up to n pages more; true: all are saved, and the state is free for the next checkpoint.
func (f *Frozen) Step(n int) bool {
	for ; len(f.todo) > 0 && n > 0; f.todo = f.todo[1:] {
		if p := f.todo[0]; f.accounts.pages[p] == pageFrozen {
			f.save(p)
			f.accounts.pages[p] = pageClean
			n--
		}
	}
	if len(f.todo) > 0 {
		return false
	}
	if f.accounts != nil {
		f.accounts.frozen, f.accounts = nil, nil
	}
	return true
}

func (f *Frozen) save(p int) {
	from, to := p*pageSlots, min((p+1)*pageSlots, f.accounts.count)
	room := pageSlots * slotSize
	var chains [pageSlots]holdRef
	for i := from; i < to; i++ {
		own := f.accounts.side(i).holds
		room, chains[i-from] = room+int(own.count)*holdSize, own.newest
		if i >= f.accounts.founding {
			room += laterSize + len(f.accounts.later[i-f.accounts.founding].name)
		}
	}
	f.accounts.warmed += f.holds.warm(chains[:])
	b := make([]byte, 0, room)
	for i := from; i < to; i++ {
		b = f.accounts.appendSlot(b, i, f.holds)
	}
	f.saved = append(f.saved, Page{Number: uint32(p), Data: b})
}

// appendSlot encodes an account, its last row 8, what is special if it came after the founding, and its holds.
func (x *accounts) appendSlot(b []byte, i int, holds *holdTable) []byte {
	s := x.slot(i)
	b = binary.LittleEndian.AppendUint64(s.appendTo(b), s.last)
	if i >= x.founding {
		l := &x.later[i-x.founding]
		b = binary.LittleEndian.AppendUint64(b, uint64(l.number))
		b = binary.LittleEndian.AppendUint64(b, l.opened)
		b = append(append(b, byte(len(l.name))), l.name...)
	}
	return x.side(i).holds.appendTo(b, holds)
}

// Pages returns the pages that changed since the last checkpoint, once Step has returned true.
func (f *Frozen) Pages() []Page { return f.saved }

// Head returns what a checkpoint holds beside accounts and history.
func (f *Frozen) Head() []byte {
	b := append([]byte(nil), f.head...)
	count := 0
	at := len(b)
	b = binary.LittleEndian.AppendUint32(b, 0)
	for n := range f.prepared.all {
		b = n.appendTo(b)
		count++
	}
	binary.LittleEndian.PutUint32(b[at:], uint32(count))
	return b
}

// appendHead encodes, little endian: magic 7, version 1, shard 4, index 8, term 8, time 8, rows 8, state hash of the
// accounts 8, CRC 4, chain 32, number of hash points 4, hash points, genesis flag 1, genesis, number of accounts 4, members, terms and witnesses, revoked tokens, audits, and
// marks from LevelMarks on, decimal places from LevelFacts on. The transfers in P follow.
func (s *State) appendHead(b []byte, rows uint64) []byte {
	invariant.Check(s.marks.Level >= LevelMarks || s.marks == Marks{}, "without a level there are no marks")
	b = append(append(b, checkpointMagic...), byte(checkpointVersion+s.marks.Level))
	b = binary.LittleEndian.AppendUint32(b, uint32(s.shard))
	b = binary.LittleEndian.AppendUint64(b, s.index)
	b = binary.LittleEndian.AppendUint64(b, s.term)
	b = binary.LittleEndian.AppendUint64(b, uint64(s.timeNs))
	b = binary.LittleEndian.AppendUint64(b, rows)
	b = binary.LittleEndian.AppendUint64(b, s.accounts.hash())
	b = s.chain.appendTo(b)
	b = append(b, flag(s.genesis != nil))
	if s.genesis != nil {
		b = binary.LittleEndian.AppendUint32(s.genesis.appendTo(b), uint32(s.accounts.count))
	}
	b = s.appendMembers(b)
	b = s.appendWitnesses(b)
	b = s.appendRevoked(b)
	b = s.audit.appendTo(b)
	if s.marks.Level >= LevelMarks {
		b = s.marks.appendTo(b)
	}
	if s.marks.Level >= LevelFacts {
		b = s.decimals.appendTo(b)
	}
	return b
}

func (n *node) appendTo(b []byte) []byte {
	b = append(b, n.record[:]...)
	b = append(b, n.digest[:]...)
	b = binary.LittleEndian.AppendUint32(b, n.epoch)
	return binary.LittleEndian.AppendUint64(b, n.position)
}

// ErrBadState is wrapped by every error of Restore but those of Page and a FormatError.
var ErrBadState = errors.New("invalid ledger state")

// Saved is a checkpoint that is read back: what Head returned, and the newest data of every page.
type Saved struct {
	Head []byte
	Page func(number uint32) ([]byte, error)
}

// maxSlots bounds the accounts of a shard: their places are numbers of 31 bits.
const maxSlots = 1<<31 - 1

// Restore returns the state of a checkpoint over a history of exactly its length and the index that goes
// with it. It believes no sum: the accounts must have the state hash that was saved, and what is in P must be
// what they hold as pending. Errors wrap ErrBadState, but for those of Page and a FormatError.
func Restore(id shard.ID, h History, x Index, c Saved) (*State, error) {
	if len(c.Head) <= len(checkpointMagic) || string(c.Head[:len(checkpointMagic)]) != checkpointMagic {
		return nil, fmt.Errorf("%w: the checkpoint does not begin with %q", ErrBadState, checkpointMagic)
	}
	if err := checkSavedFormat(c.Head); err != nil {
		return nil, err
	}
	r := &reader{b: c.Head, off: len(checkpointMagic) + 1}
	level := SavedLevel(c.Head)
	if got := shard.ID(r.u32()); got != id {
		return nil, fmt.Errorf("%w: the checkpoint belongs to %s, not to %s", ErrBadState, got, id)
	}
	s := NewOn(id, h, x)
	s.index, s.term, s.timeNs = r.u64(), r.u64(), int64(r.u64())
	rows, hash := r.u64(), r.u64()
	if rows != h.Len() {
		r.fail(fmt.Sprintf("the history has %d rows, but the checkpoint expects %d", h.Len(), rows))
	}
	s.chain.decode(r, s.index)
	if r.flag() {
		if err := s.restoreAccounts(r, c.Page); err != nil {
			return nil, err
		}
	}
	s.decodeMembers(r)
	s.decodeWitnesses(r)
	s.decodeRevoked(r)
	s.decodeAudit(r)
	if level >= LevelMarks {
		s.decodeMarks(r)
	}
	if level >= LevelFacts {
		s.decimals.decode(r)
	}
	s.restorePrepared(r, rows)
	s.scheduleEmptyHolds()
	if r.err == nil && s.accounts.hash() != hash {
		r.fail(fmt.Sprintf("the accounts have state hash %016x, not %016x", s.accounts.hash(), hash))
	}
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadState, err)
	}
	return s, nil
}

// restoreAccounts reads GENESIS and every page. The error is one of reading a page; what is wrong with
// the content is noted in r.
func (s *State) restoreAccounts(r *reader, page func(uint32) ([]byte, error)) error {
	g := decodeGenesis(r)
	own, ok := g.Map.Range(g.Shard)
	if r.err == nil && (g.Shard != s.shard || !ok || own.Len() > shard.MaxAccounts) {
		r.fail("the genesis record does not belong to this shard")
	}
	if r.err != nil {
		return nil
	}
	s.genesis = g
	x, n := &s.accounts, int(r.u32())
	if n <= int(own.Len()) || n > maxSlots {
		r.fail(fmt.Sprintf("invalid number of accounts: %d", n))
		return nil
	}
	x.first, x.founding = own.First, int(own.Len())
	for p := 0; x.count < n && r.err == nil; p++ {
		data, err := page(uint32(p))
		if err != nil {
			return fmt.Errorf("page %d of the accounts: %w", p, err)
		}
		x.grow(min(pageSlots, n-x.count)) // not all at once: the number may be damaged
		x.pages[p] = pageClean
		s.restorePage(r, p, data)
	}
	return nil
}

func (s *State) restorePage(r *reader, p int, data []byte) {
	x := &s.accounts
	from := p * pageSlots
	in := &reader{b: data}
	for i := from; i < min(from+pageSlots, x.count) && in.err == nil; i++ {
		a := x.slot(i)
		a.Account.decode(in)
		a.last = in.u64()
		if i >= x.founding {
			l := laterAccount{number: shard.Account(in.u64()), opened: in.u64()}
			l.name = string(in.bytes(int(in.u8())))
			if _, twice := x.find(l.number, a.Currency); twice || l.number.OfBank() != a.Bank || a.Bank != (l.name == "") || a.Bank && l.opened != 0 {
				in.fail(fmt.Sprintf("account %d is invalid", l.number))
				break
			}
			x.note(i, l)
		}
		s.decodeHolds(in, i)
		if in.err == nil && (a.last > s.history.Len() || a.belowFloor() != a.Lowered) {
			in.fail(fmt.Sprintf("account %d is invalid", x.id(i)))
		}
		if in.err == nil {
			x.changed(i)
		}
	}
	if err := in.end(); err != nil {
		r.fail(fmt.Sprintf("page %d of the accounts: %v", p, err))
	}
}

// restorePrepared reads the transfers in P. What they have announced must be what the accounts and holds say.
func (s *State) restorePrepared(r *reader, rows uint64) {
	pending, reserved := map[int]Sums{}, map[uint64]Amount{}
	next := uint64(0) // the lowest position that a vote may have
	for range r.count(nodeSize) {
		n := node{}
		copy(n.record[:], r.take(RecordSize))
		copy(n.digest[:], r.take(digestSize))
		n.epoch, n.position = r.u32(), r.u64()
		if r.err != nil || n.position < next || n.position >= rows || s.prepared.at(n.record.ID()) != 0 {
			r.fail("a prepared transfer is invalid")
			return
		}
		next = n.position + 1
		op := Operation{n.record}
		if n.record.Linked() {
			op = s.operationAt(n.position)
		}
		if Check(op) != ReasonNone || op[0] != n.record {
			r.fail("a prepared transfer is malformed")
			return
		}
		if _, _, no := s.locate(op); no.reason != ReasonNone || len(s.plan.effects) == 0 {
			r.fail("a prepared transfer has no account on this shard")
			return
		}
		for i := range s.plan.effects {
			e := &s.plan.effects[i]
			if e.slot < 0 {
				r.fail("a prepared transfer refers to a missing share of a bank-owned account")
				return
			}
			sums := pending[e.slot]
			_, side := sums.side(e.debit)
			*side, _ = side.Add(e.amount)
			pending[e.slot] = sums
			if !e.captured.IsZero() {
				reserved[e.hold-1], _ = reserved[e.hold-1].Add(e.captured)
			}
		}
		s.addPrepared(op, &n)
	}
	for i, a := range s.accounts.all {
		if sums := pending[i]; a.DebitsPending != sums.DebitsPending || a.CreditsPending != sums.CreditsPending {
			r.fail(fmt.Sprintf("the pending amounts of account %d do not match the prepared transfers", s.accounts.id(i)))
			return
		}
	}
	for _, p := range s.holds.due {
		h := s.holds.get(p.at)
		if h.Reserved != reserved[h.Row] {
			r.fail(fmt.Sprintf("the reserved amount of hold %s does not match the prepared transfers", h.ID))
			return
		}
		delete(reserved, h.Row)
	}
	if len(reserved) > 0 {
		r.fail("a prepared transfer captures a hold that does not exist")
	}
}

// Pages returns the number of pages that the accounts take, 0 before GENESIS.
func (s *State) Pages() int { return len(s.accounts.pages) }
