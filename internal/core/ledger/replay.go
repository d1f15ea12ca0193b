package ledger

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Replay rebuilds the state of a shard from its history, by running the same functions that wrote
// the rows. Each row that they produce must equal the row that was passed in. A replay therefore
// detects a changed or missing row, and verifies each balance against everything that led to it.
//
// This relies on one invariant: every change to an account writes a row.
type Replay struct {
	state   *State
	genesis Genesis   // of the founding ancestor
	table   shard.Map // the placement table that the shard has at the end
	rows    replayedRows
	// linked has the prepared operations with several records, because a discardHistory cannot
	// return them.
	linked map[TransferID]Operation
	lost   []Lost // operations that End applies again (lost.go)
	isLost map[TransferID]bool
	chart  *Chart // see CompleteChart
}

// replayedRows wraps the history of a replay, and checks each row that is appended.
type replayedRows struct {
	History
	want []Row // the rows that the current operation has yet to produce
	err  error
	// Replaying a RowSplit or a RowAdjust also produces the rows that follow it, before they are
	// passed to Add. ahead keeps those rows until Add can compare them. collect is set while they
	// are being produced.
	ahead   []Row
	collect bool
}

// Append compares a row with the expected one, and records the first mismatch in err.
func (h *replayedRows) Append(r *Row) uint64 {
	if len(h.want) == 0 && h.collect {
		h.ahead = append(h.ahead, *r)
	} else if len(h.want) == 0 || *r != h.want[0] {
		if h.err == nil {
			h.err = fmt.Errorf("row %d does not match the result of replaying the rows before it", h.Len())
		}
	} else {
		h.want = h.want[1:]
	}
	return h.History.Append(r)
}

// discardHistory is a History that keeps only its length.
type discardHistory uint64

func (h *discardHistory) Append(*Row) uint64 { *h++; return uint64(*h) - 1 }
func (h *discardHistory) Len() uint64        { return uint64(*h) }
func (h *discardHistory) EraseText([]uint64) {}
func (h *discardHistory) Read(position uint64, _ *Row) {
	invariant.Fail("row %d of a history that is not kept", position)
}
func (h *discardHistory) Raw(b []byte, position uint64, _ int) []byte {
	h.Read(position, nil)
	return b
}

// discardIndex is an Index that keeps nothing. A replay needs no duplicate check, because a history
// has only one outcome for each id.
type discardIndex struct{}

func (discardIndex) Screen([]TransferID, []bool)   {}
func (discardIndex) Warm([]Record)                 {}
func (discardIndex) Get(TransferID) (uint64, bool) { return 0, false }
func (discardIndex) Put(TransferID, uint64)        {}

// discardRefunds is a RefundIndex that keeps nothing.
type discardRefunds struct{}

func (discardRefunds) Get(TransferID) []uint64 { return nil }
func (discardRefunds) Put(RefundKey)           {}

// discardSettings is a SettingsIndex that keeps nothing.
type discardSettings struct{}

func (discardSettings) Get(SettingsKey) (uint64, bool) { return 0, false }
func (discardSettings) Put(SettingsKey, uint64)        {}
func (discardSettings) Complete()                      {}

// NewUnindexed returns an empty state that is only good for a Replay and its checkpoint. It keeps
// no index, so its memory does not grow with the history. The replay never reads h, and needs
// Replay.UseOutcomes to end with the same rows as on an indexed state.
func NewUnindexed(id shard.ID, h History) *State {
	s := NewOn(id, h, discardIndex{})
	s.UseRefundIndex(discardRefunds{})
	s.UseSettingsIndex(discardSettings{})
	return s
}

// NewReplay returns a replay into s, which must be empty and receives the rows. If s is nil, the
// replay computes only the accounts, and discards the rows.
//
// g is the shard's genesis; its bank id and members may differ from the original ones. For a bank
// that has split, g.Map is the whole table and g.Shard is the shard wanted at the end. The rows
// then begin with those of its ancestors.
func NewReplay(s *State, g Genesis) *Replay {
	if s == nil {
		s = NewUnindexed(g.Shard, new(discardHistory))
	}
	p := &Replay{state: s, genesis: g, table: g.Map, linked: map[TransferID]Operation{}}
	s.SetLineage(Lineage(g.Map, g.Shard))
	p.genesis.Shard, p.genesis.Map = s.placement.lineage[0], g.Map.At(shard.FirstVersion)
	p.rows.History = s.history
	s.history = &p.rows
	return p
}

// Add replays the rows of one operation: its first row and all continuation rows. Their Position
// fields must be set. It returns an error if they do not follow from the earlier rows.
func (p *Replay) Add(rows []Row) (err error) {
	s, r := p.state, &rows[0]
	defer func() {
		s.acting = attribution{}
		if failure := recover(); failure != nil { // invalid rows can violate an invariant
			err = fmt.Errorf("row %d cannot be replayed: %v", r.Position, failure)
		}
	}()
	if len(p.rows.ahead) > 0 {
		return p.rows.confirm(rows)
	}
	if r.Continuation || r.Index < s.index || r.Term < s.term || (s.genesis == nil) != (r.Kind == RowGenesis) {
		return fmt.Errorf("row %d is out of sequence", r.Position)
	}
	s.index = r.Index
	s.term = r.Term
	s.item = r.Item
	s.timeNs = r.TimeNs
	s.bookNs = r.TimeNs
	s.finished = s.finished[:0]
	if p.isLost[r.Record.ID()] {
		undoRefusal(rows)
	}
	p.rows.want, p.rows.err = rows, nil
	if r.Kind != RowCommit && r.Kind != RowAbort {
		s.audit.epoch = max(s.audit.epoch, r.Epoch)
	}
	if err := p.applyRows(rows); err != nil {
		return fmt.Errorf("row %d: %w", r.Position, err)
	}
	if p.rows.err == nil && len(p.rows.want) > 0 {
		return fmt.Errorf("row %d is unexpected: replaying the history does not produce it", p.rows.want[0].Position)
	}
	return p.rows.err
}

// applyRows calls the function that originally wrote the rows of an operation.
func (p *Replay) applyRows(rows []Row) error {
	s, r := p.state, &rows[0]
	op := make(Operation, len(rows))
	for i := range rows {
		op[i] = rows[i].Record
	}
	if err := p.followLink(r); err != nil {
		return err
	}
	switch {
	case r.Kind == RowActor:
		return p.replayActor(op)
	case r.Kind == RowRevoke:
		s.writeRevocation(op.PermanentText())
	case r.Kind == RowGenesis:
		s.applyGenesis(&p.genesis)
	case r.Kind == RowSplit:
		return p.split(r)
	case r.Kind == RowHandover || r.Kind == RowMoved || r.Reason == ReasonMoved && r.Prev != 0 && r.Kind == RowTombstone:
		return errors.New("it does not follow from a split")
	case r.Kind == RowOpen:
		t := TransferOf(&r.Record)
		o := Opening{Name: op.Text(), Currency: t.Currency, CreditLine: t.Amount, Cap: r.Record.Cap()}
		if s.accounts.FindName(o.Name) != accounts.NoSlot || shard.CheckName(o.Name) != nil || t.Credit.Series() != shard.SeriesOf(shard.OwnerOf(o.Name)) {
			return fmt.Errorf("cannot open account %s with the name %q", t.Credit, o.Name)
		}
		s.open(o, t.Credit)
	case r.Kind == RowName:
		if !s.writeName(r.Record.Credit(), op.Text()) {
			return fmt.Errorf("cannot give account %s the name %q", r.Record.Credit(), op.Text())
		}
	case r.Kind == RowAncestor:
		if !s.writeAncestor(r.Record) {
			return errors.New("it does not continue the list of the bank's ancestors")
		}
	case r.Kind == RowChart:
		if s.writeChart(ChartEntryOf(op)) != ReasonNone {
			return errors.New("it does not continue the chart of accounts")
		}
	case r.Kind == RowSet:
		s.replaySettings(op)
	case r.Kind == RowErase:
		s.eraseText(r.Record)
		s.endErasing()
	case r.Kind == RowHoldEnd:
		s.endHold(&r.Record, TransferOf(&r.Record).Code == endHasExpiry)
	case r.Kind == RowHoldLowered:
		s.lowerHold(op.ID(), r.Record.amount(), int64(r.Record.data()))
	case r.Kind == RowAdjust:
		return p.adjust(op)
	case r.Kind == RowResize || op.AdjustsHold() && r.changesSums():
		return errors.New("it does not follow from an adjustment")
	case r.Kind == RowHold && op.UpTo():
		return p.grant(op, r)
	case r.Kind == RowExtend:
		s.extendHold(&r.Record, noExpiry) // as in submit
	case r.Kind == RowCommit || r.Kind == RowAbort:
		at := s.prepared.at(op.ID())
		if at == 0 || !op.Same(p.operation(&s.prepared.nodes[at])) {
			return fmt.Errorf("it finishes a transfer that was not prepared: %s", op.ID())
		}
		delete(p.linked, op.ID())
		s.audit.epoch = max(s.audit.epoch, r.Epoch)
		p.conclude(at, op, r)
	case r.State == Aborted || r.State == None: // no account has changed
		for i := range rows {
			s.history.Append(&rows[i])
		}
		if r.Outcome() {
			s.ids.Put(op.ID(), r.Position)
		}
	case r.Kind == RowIntra && r.Reason == ReasonRestored:
		return p.force(Lost{Operation: op, Epoch: r.Epoch, CommitNs: r.CommitNs})
	default:
		return p.submit(op, r)
	}
	return nil
}

// submit posts or prepares an operation that the shard had accepted.
func (p *Replay) submit(op Operation, r *Row) error {
	s := p.state
	postings := p.postings(op)
	// Expiries are not checked, because a restored bank extends holds without recording it in rows.
	if no := s.decide(postings, noExpiry); no.reason != ReasonNone || len(postings) == 0 {
		return fmt.Errorf("%s was accepted, but should have been refused: account %s, %s", op.ID(), no.account, no.reason)
	}
	if r.State != Prepared {
		s.post(op, postings, r.Epoch)
		return nil
	}
	if len(op) > 1 {
		p.linked[op.ID()] = op.WithoutText()
	}
	vote := s.newVote(r.Epoch)
	vote.Timed = r.Timed
	s.prepare(op, postings, &node{digest: op.Digest()}, vote)
	return nil
}

// postings returns what an operation does on the replayed shard.
func (p *Replay) postings(op Operation) []posting {
	route, _ := p.state.Route(op)
	return p.state.postings(op, &route)
}

// conclude ends a prepared operation with the state, reason, epoch, commit time and flag of a row.
func (p *Replay) conclude(at ref, op Operation, end *Row) {
	v := preparedOp{at: at, vote: -1, op: op, postings: p.postings(op), commitNs: end.CommitNs, textElsewhere: end.TextElsewhere}
	p.state.conclude(&v, end.State, end.Reason, end.Epoch)
}

// Vote describes a transfer that is still prepared at the end of the rows.
type Vote struct {
	ID     TransferID
	Digest Digest
	Epoch  uint32
	TimeNs int64      // the time that the vote certifies; 0 if it is not timed
	Shards []shard.ID // the participants
}

// Votes returns the prepared transfers in vote order, after applying any splits of the table that
// the rows lack. No row may be added afterwards.
func (p *Replay) Votes() (votes []Vote) {
	p.catchUp()
	for n := range p.state.prepared.all {
		route, _ := p.state.Route(p.operation(n))
		votes = append(votes, Vote{ID: n.record.ID(), Digest: n.digest, Epoch: n.epoch, TimeNs: n.certifiedNs(), Shards: route.Shards()})
	}
	return votes
}

// Prepared returns the operation of one of the Votes, without its text. Call it before End.
func (p *Replay) Prepared(id TransferID) Operation {
	return p.operation(&p.state.prepared.nodes[p.state.prepared.at(id)])
}

func (p *Replay) operation(n *node) Operation {
	if n.record.Linked() {
		return p.linked[n.record.ID()]
	}
	return Operation{n.record}
}

// Commit is what a shard's rows record about a transfer that it has committed.
type Commit struct {
	Digest Digest
	Epoch  uint32
	TimeNs int64 // Row.CommitNs
}

// Endings decides the outcomes of the prepared operations of a bank whose histories all end at one
// cut. An operation commits if all participants have voted for it, or if one of them has committed
// it. In the second case another participant may have lost its vote, and applies the operation
// again (see SetLost). committed looks up an operation in the rows of a shard where it is not
// prepared.
func Endings(votes map[shard.ID][]Vote, committed func(shard.ID, TransferID) (Commit, bool)) map[shard.ID][]Ending {
	type at struct {
		shard shard.ID
		id    TransferID
	}
	voted := map[at]Commit{}
	for id, list := range votes { // order does not matter: a map is filled
		for _, v := range list {
			voted[at{id, v.ID}] = Commit{v.Digest, v.Epoch, v.TimeNs}
		}
	}
	endings := map[shard.ID][]Ending{}
	for id, list := range votes { // order does not matter: as above
		for _, v := range list {
			e := Ending{ID: v.ID, Commit: true, Epoch: v.Epoch, CommitNs: v.TimeNs}
			finished := false
			for _, other := range v.Shards {
				c, ok := voted[at{other, v.ID}]
				if !ok {
					c, ok = committed(other, v.ID)
					finished = finished || ok && c.Digest == v.Digest
				}
				e.Commit, e.Epoch = e.Commit && ok && c.Digest == v.Digest, max(e.Epoch, c.Epoch)
				// If the other shard has committed, c.TimeNs is the commit time. That is the latest
				// time of all votes, including any that were lost.
				if ok && c.Digest == v.Digest {
					e.CommitNs = JoinTimes(e.CommitNs, c.TimeNs)
				}
			}
			e.Commit = e.Commit || finished
			endings[id] = append(endings[id], e)
		}
	}
	return endings
}

// Ending is the outcome that a restore gives to a prepared transfer.
type Ending struct {
	ID TransferID
	// If Commit is set, the transfer commits with the commit epoch Epoch. Otherwise the shard
	// discards it, and its id can be used again.
	Commit bool
	Epoch  uint32
	// CommitNs is its commit time, the same that the old bank gave it or would have given it.
	CommitNs int64
}

// End completes a restore. It finishes the prepared transfers and applies the lost ones again. It
// then records a cut, the position of an audit's snapshot, under the given audit number. The cut is
// already released, so the shard withholds no replies for it. All this counts as one entry after
// the last row. The resulting state has the founding membership, and no witnesses (see witness.go).
//
// It returns an error if an ending names a transfer that is not prepared, or if a prepared transfer
// has no ending.
func (p *Replay) End(number uint32, endings []Ending) error {
	s := p.state
	s.history = p.rows.History
	if s.genesis == nil {
		return errors.New("the history has no rows")
	}
	p.catchUp()
	s.index++
	s.terms = nil
	s.noteTerm(EntryID{Index: s.index, Term: s.term})
	s.audit.epoch = number - 1 // for the rows below; no shard has a row with a higher epoch
	for i, e := range endings {
		at := s.prepared.at(e.ID)
		if at == 0 || e.Epoch >= number {
			return fmt.Errorf("transfer %s is not prepared before cut %d", e.ID, number)
		}
		s.item = uint32(i)
		op, epoch := p.operation(&s.prepared.nodes[at]), s.prepared.nodes[at].epoch
		if e.Commit {
			p.conclude(at, op, &Row{State: Committed, Epoch: e.Epoch, CommitNs: e.CommitNs, TextElsewhere: p.unconfirmed(op, e.CommitNs)})
			s.lowerLinkedHold(op)
		} else {
			p.conclude(at, op, &Row{State: None, Reason: ReasonRestored, Epoch: epoch})
		}
	}
	if n := s.PreparedCount(); n > 0 {
		return fmt.Errorf("%d transfers are still prepared", n)
	}
	if err := p.completeChart(); err != nil {
		return err
	}
	for _, l := range p.lost {
		s.item++
		if err := p.reapply(l); err != nil {
			return err
		}
		s.acting.use(0)
		s.lowerLinkedHold(l.Operation)
	}
	s.item++
	s.audit.cuts = []Cut{{Number: number, Stage: StageReleased, Index: s.index, Term: s.term, Item: s.item, Rows: s.history.Len()}}
	s.audit.epoch = number
	if s.isFirstShard() {
		s.audit.allocated = number
	}
	s.endEntry(nil, nil)
	return nil
}

// State returns the replayed state.
func (p *Replay) State() *State { return p.state }

// SetFounders replaces the bank id and the members of the genesis, on which no row depends. Call it
// after End.
func (p *Replay) SetFounders(bank [16]byte, members []uint64) {
	p.state.genesis.Bank = bank
	p.state.genesis.Members = slices.Clone(members)
}

// SetMarks sets the marks of a restored shard.
func (s *State) SetMarks(m Marks) { s.marks = m }

// LastNumber returns the highest n that may have been given to an account in any series, where an
// account's number is series * 10^12 + n. The result is at least Marks.NumbersFrom.
func (s *State) LastNumber() uint64 {
	last := s.marks.NumbersFrom
	for series := range uint32(shard.Series) {
		last = max(last, s.accounts.LastInSeries(series+1))
	}
	return last
}
