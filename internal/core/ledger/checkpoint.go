package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// Frozen is a checkpoint in progress: the state as of one applied index, which is written out in
// steps while later entries are applied. It belongs to the state's goroutine.
type Frozen struct {
	// Index and Term identify the last applied entry. Rows is the length of the history.
	Index, Term, Rows uint64

	*accounts.Checkpoint // the pages that changed since the last checkpoint
	head                 []byte
}

// A checkpoint consists of the accounts' pages and a head, which has everything else. The head
// begins with checkpointMagic and a version, which is checkpointVersion plus the shard's format
// level. The version thus depends on the shard and not on the program, so an older server can still
// fetch a checkpoint during a rolling upgrade.
const (
	checkpointMagic   = "RBCHECK"
	checkpointVersion = 4
)

// SavedLevel returns the format level of a checkpoint, given its head.
func SavedLevel(head []byte) uint32 {
	if len(head) <= len(checkpointMagic) || head[len(checkpointMagic)] < checkpointVersion {
		return 0 // Restore refuses it
	}
	return uint32(head[len(checkpointMagic)]) - checkpointVersion
}

// The values of the genesis flag in a checkpoint's head.
const (
	headEmpty   = iota // before GENESIS
	headFounded        // the shard knows of no split and no plan
	headGrown
)

// grown reports whether the shard knows of a split or a plan.
func (s *State) grown() bool { return s.Version() > shard.FirstVersion || !s.plans.empty() }

// SavedPages returns the number of pages of a checkpoint, given its head, or 0 if that is invalid.
func SavedPages(head []byte) int {
	r := codec.NewReader(head)
	r.Bytes(uint64(len(checkpointMagic)) + 1 + 4)
	index := r.Uint64()
	r.Bytes(4 * 8)
	new(chain).decode(r, index)
	if r.Byte() == headEmpty {
		return 0
	}
	decodeGenesis(r)
	return (int(r.Uint32()) + accounts.PageSlots - 1) / accounts.PageSlots
}

// nodeSize is the size in bytes of a prepared operation in a checkpoint.
const nodeSize = RecordSize + digestSize + 4 + 8

// Freeze begins a checkpoint of the current state. It copies the head at once, including the hash
// points, audits and prepared transfers. Only one checkpoint can be in progress: Step of the
// previous one must have returned true, and its pages are then assumed to be saved.
func (s *State) Freeze() *Frozen {
	f := &Frozen{Index: s.index, Term: s.term, Rows: s.history.Len(), Checkpoint: s.accounts.Freeze(&s.holds)}
	head := s.appendHead(nil, f.Rows)
	head = binary.LittleEndian.AppendUint32(head, uint32(s.PreparedCount()))
	head = slices.Grow(head, s.PreparedCount()*nodeSize)
	for n := range s.prepared.all {
		head = n.appendTo(head)
	}
	f.head = head
	return f
}

// RestoreReads yields the rows that Restore would read from the history if a checkpoint were taken
// now. For an operation with several rows, it yields only the first.
func (s *State) RestoreReads(yield func(position uint64) bool) {
	for _, position := range slices.Concat(s.bankNames.rows, s.ancestry.rows, s.chart.rows, s.chart.actorRows) {
		if !yield(position) {
			return
		}
	}
	for n := range s.prepared.all {
		if !yield(n.position) {
			return
		}
	}
}

// Head returns the encoded state other than accounts and history. The caller must not change it.
func (f *Frozen) Head() []byte { return f.head }

// PlainPageBytes is the unit of work of Frozen.Step: the size of a page without names and holds.
const PlainPageBytes = accounts.PlainPageBytes

// DirtyBytes estimates the size of the pages that the next checkpoint has to save.
func (s *State) DirtyBytes() uint64 { return uint64(s.accounts.DirtyBytes(s.holds.Len() * holdSize)) }

// appendHead encodes the head up to the prepared transfers, which Freeze appends. The layout is
// little endian, with sizes in bytes:
//
//   - magic 7, version 1, shard 4, index 8, term 8, time 8, rows 8, hash of the accounts 8;
//   - CRC 4, chain 32, number of hash points 4, hash points;
//   - genesis flag 1, and unless it is headEmpty, genesis and number of accounts 4;
//   - with headGrown, the placement and the plans;
//   - members, terms and witnesses, revoked tokens, audits;
//   - from LevelMarks on, the marks;
//   - from LevelFacts on, decimal places and book time 8;
//   - from LevelNames on, the rows of the company accounts' names, the ancestors and the chart;
//   - from LevelControls on, the recent actors.
func (s *State) appendHead(b []byte, rows uint64) []byte {
	invariant.Check(s.marks.Level >= LevelMarks || s.marks == Marks{}, "without a level there are no marks")
	b = append(append(b, checkpointMagic...), byte(checkpointVersion+s.marks.Level))
	b = binary.LittleEndian.AppendUint32(b, uint32(s.shard))
	b = binary.LittleEndian.AppendUint64(b, s.index)
	b = binary.LittleEndian.AppendUint64(b, s.term)
	b = binary.LittleEndian.AppendUint64(b, uint64(s.timeNs))
	b = binary.LittleEndian.AppendUint64(b, rows)
	b = binary.LittleEndian.AppendUint64(b, s.accounts.Hash())
	b = s.chain.appendTo(b)
	grown := s.grown()
	b = append(b, flag(s.genesis != nil)+flag(grown))
	if s.genesis != nil {
		b = binary.LittleEndian.AppendUint32(s.genesis.appendTo(b), uint32(s.accounts.Len()))
	}
	if grown {
		invariant.Check(s.marks.Level >= LevelFacts, "splits and plans need their level")
		b = s.plans.appendTo(s.placement.appendTo(b))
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
		b = binary.LittleEndian.AppendUint64(b, uint64(s.bookNs))
	}
	if s.marks.Level >= LevelNames {
		b = appendPositions(s.ancestry.appendTo(s.bankNames.appendTo(b)), s.chart.rows)
	}
	if s.marks.Level >= LevelControls {
		b = s.actors.appendTo(b)
	}
	return b
}

func (n *node) appendTo(b []byte) []byte {
	b = append(b, n.record[:]...)
	b = append(b, n.digest[:]...)
	b = binary.LittleEndian.AppendUint32(b, n.epoch)
	return binary.LittleEndian.AppendUint64(b, n.position)
}

// ErrBadState is wrapped by every error of Restore, except a FormatError and those of Saved.Page.
var ErrBadState = errors.New("invalid ledger state")

// Saved is a stored checkpoint: the result of Frozen.Head, and the newest version of every page.
type Saved struct {
	Head []byte
	Page func(number uint32) ([]byte, error)
}

// Restore returns the state that a checkpoint describes. h must have exactly the checkpoint's rows,
// and x must be its index. id is as for New.
//
// Restore verifies what it reads: the accounts must have the saved state hash, and their pending
// sums must match the prepared transfers. Errors wrap ErrBadState, except a FormatError and those
// of c.Page.
func Restore(id shard.ID, h History, x Index, c Saved) (*State, error) {
	if len(c.Head) <= len(checkpointMagic) || string(c.Head[:len(checkpointMagic)]) != checkpointMagic {
		return nil, fmt.Errorf("%w: the checkpoint does not begin with %q", ErrBadState, checkpointMagic)
	}
	if err := checkSavedFormat(c.Head); err != nil {
		return nil, err
	}
	r := codec.NewReader(c.Head)
	r.Bytes(uint64(len(checkpointMagic)) + 1)
	level := SavedLevel(c.Head)
	s := NewOn(id, h, x)
	s.shard = shard.ID(r.Uint32())
	s.index = r.Uint64()
	s.term = r.Uint64()
	s.timeNs = int64(r.Uint64())
	rows, hash := r.Uint64(), r.Uint64()
	if rows != h.Len() {
		r.Invalid("the history has %d rows, but the checkpoint expects %d", h.Len(), rows)
	}
	s.chain.decode(r, s.index)
	slots := s.restoreGenesis(r, level)
	if s.genesis == nil {
		// Only GENESIS ties a state to a shard. A new server of a split may fetch an earlier
		// checkpoint from its parent.
		s.shard = id
	}
	if r.Err() == nil && !s.placement.admits(s.shard, s.Table()) {
		return nil, fmt.Errorf("%w: the checkpoint belongs to %s, not to %s", ErrBadState, s.shard, id)
	}
	if err := s.restoreAccounts(r, slots, c.Page); err != nil {
		return nil, err
	}
	s.decodeMembers(r)
	s.decodeWitnesses(r)
	s.decodeRevoked(r, level)
	s.decodeAudit(r, level)
	if level >= LevelMarks {
		s.decodeMarks(r)
	}
	if s.marks.Level != level {
		r.Invalid("the checkpoint's version is that of format level %d, but it records level %d", level, s.marks.Level)
	}
	s.bookNs = s.timeNs // below LevelFacts they are the same
	if level >= LevelFacts {
		s.decimals.decode(r)
		s.bookNs = int64(r.Uint64())
	}
	if level >= LevelNames {
		s.decodeBankNames(r)
		s.decodeAncestry(r)
		s.decodeChart(r)
	}
	if level >= LevelControls {
		s.actors.decode(r, rows)
	}
	s.restorePrepared(r, rows)
	s.scheduleEmptyHolds()
	if r.Err() == nil && s.accounts.Hash() != hash {
		r.Invalid("the accounts have state hash %016x, not %016x", s.accounts.Hash(), hash)
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadState, err)
	}
	return s, nil
}

// restoreGenesis reads GENESIS, the table and the plans, and returns the number of accounts.
func (s *State) restoreGenesis(r *codec.Reader, level uint32) (n int) {
	form := r.Byte()
	if form > headGrown || form == headGrown && level < LevelFacts {
		r.Invalid("invalid genesis flag %d", form)
	}
	if form == headEmpty || r.Err() != nil {
		return 0
	}
	g, n := decodeGenesis(r), int(r.Uint32())
	if r.Err() != nil {
		return 0
	}
	s.genesis = g
	s.placement.beginEra(era{shard: g.Shard, table: g.Map})
	if form == headGrown {
		s.decodePlacement(r)
		s.plans.decode(r)
	}
	if form == headGrown && !s.grown() {
		r.Invalid("the genesis flag announces a split or a plan, but there is none")
	}
	own, ok := s.Table().Range(s.shard)
	switch shares := int(flag(s.shard == g.Shard)); { // a founding shard also has a share of @world
	case !ok || Lineage(s.Table(), s.shard)[0] != g.Shard || own.Len() > shard.MaxAccounts:
		r.Invalid("the genesis record does not belong to this shard")
	case n < int(own.Len())+shares || n > accounts.MaxSlots:
		r.Invalid("invalid number of accounts: %d", n)
	default:
		s.accounts.SetFounding(own)
	}
	return n
}

// restoreAccounts reads the pages of n accounts. It returns an error only if a page cannot be read.
// Invalid content fails r instead.
func (s *State) restoreAccounts(r *codec.Reader, n int, page func(uint32) ([]byte, error)) error {
	for p := 0; s.accounts.Len() < n && r.Err() == nil; p++ {
		data, err := page(uint32(p))
		if err != nil {
			return fmt.Errorf("page %d of the accounts: %w", p, err)
		}
		if err := s.accounts.RestorePage(data, n, s.restoreAccount); err != nil {
			r.Fail(fmt.Errorf("page %d of the accounts: %w", p, err))
		}
	}
	return nil
}

// restoreAccount checks an account that was read from a page, and reads its holds.
func (s *State) restoreAccount(r *codec.Reader, slot int) {
	if s.accounts.At(slot).LastRow > s.history.Len() {
		r.Invalid("account %d is invalid", s.accounts.Number(slot))
	}
	s.decodeHolds(r, slot)
}

// restorePrepared reads the prepared transfers, and checks that they add up to the pending sums of
// the accounts and the reserved amounts of the holds.
func (s *State) restorePrepared(r *codec.Reader, rows uint64) {
	pending, reserved := map[int]Sums{}, map[uint64]Amount{}
	next := uint64(0) // votes must have ascending positions
	for range r.Count(nodeSize) {
		n := node{}
		r.Fill(n.record[:])
		r.Fill(n.digest[:])
		n.epoch, n.position = r.Uint32(), r.Uint64()
		if r.Err() != nil || n.position < next || n.position >= rows || s.prepared.at(n.record.ID()) != 0 {
			r.Invalid("a prepared transfer is invalid")
			return
		}
		next = n.position + 1
		vote := &s.scratch.row
		s.history.Read(n.position, vote)
		n.timeNs, n.timed = vote.TimeNs, vote.Timed
		op := Operation{n.record}
		if n.record.Linked() {
			op = s.operationAt(n.position)
		}
		if Check(op) != ReasonNone || op[0] != n.record {
			r.Invalid("a prepared transfer is malformed")
			return
		}
		route, _ := s.Route(op)
		postings := s.postings(op, &route)
		if no := s.decide(postings, noExpiry); no.namesBadAccount() || len(postings) == 0 {
			r.Invalid("a prepared transfer has no account on this shard")
			return
		}
		for i := range postings {
			e := &postings[i]
			if e.slot == accounts.NoSlot {
				r.Invalid("a prepared transfer refers to a missing share of a company account")
				return
			}
			sums := pending[e.slot]
			_, side := sums.Side(e.debit)
			*side, _ = side.Add(e.amount)
			pending[e.slot] = sums
			if !e.captured.IsZero() {
				reserved[e.holdRow], _ = reserved[e.holdRow].Add(e.captured)
			}
		}
		s.addPrepared(op, postings, &n)
	}
	for i, a := range s.accounts.All {
		if sums := pending[i]; a.DebitsPending != sums.DebitsPending || a.CreditsPending != sums.CreditsPending {
			r.Invalid("the pending amounts of account %d do not match the prepared transfers", s.accounts.Number(i))
			return
		}
	}
	for _, p := range s.holds.due {
		h := s.holds.get(p.at)
		if h.Reserved != reserved[h.Row] {
			r.Invalid("the reserved amount of hold %s does not match the prepared transfers", h.ID)
			return
		}
		delete(reserved, h.Row)
	}
	if len(reserved) > 0 {
		r.Invalid("a prepared transfer captures a hold that does not exist")
	}
}

// Pages returns the number of pages that the accounts take, which is 0 before GENESIS.
func (s *State) Pages() int { return s.accounts.Pages() }
