package ledger

import (
	"maps"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Prefetch reads from disk, on another goroutine, what the State is about to need. It is used in
// three steps:
//
//  1. On the State's goroutine, methods such as ID and Row say what is wanted. They read no rows.
//  2. Run reads it from an Archive, and keeps copies.
//  3. State.WithPrefetched lets the State's methods use those copies.
//
// Wanting too little costs time, but changes no answer.
type Prefetch struct {
	state    *State
	erasures *ErasureWatch
	// reads get the State of an Archive, which has no accounts, holds or prepared transfers.
	reads    []func(*State)
	searches bool // one of them looks up an id on disk

	rows     map[uint64]*Row
	ids      map[TransferID]Location // of the ids that needed a Search, with its result
	settings memorySettings
	refunds  map[TransferID]fetchedRefunds // by payment
}

// fetchedRefunds is a result of RefundIndex.Get, which is complete for a history of that many rows.
type fetchedRefunds struct {
	positions []uint64
	rows      uint64
}

// Prefetch returns a Prefetch that wants nothing yet.
func (s *State) Prefetch() *Prefetch {
	return &Prefetch{
		state: s, erasures: s.WatchErasures(),
		rows: map[uint64]*Row{}, ids: map[TransferID]Location{}, settings: memorySettings{},
		refunds: map[TransferID]fetchedRefunds{},
	}
}

// Len returns the number of things that are wanted.
func (p *Prefetch) Len() int { return len(p.reads) }

func (p *Prefetch) want(read func(*State)) { p.reads = append(p.reads, read) }

// Row wants the operation that begins at a position, with its earlier rows, text, actor and hold.
func (p *Prefetch) Row(position uint64) {
	p.want(func(s *State) { s.readDetails(position) })
}

// ID wants what Row does, for the operation with an id.
func (p *Prefetch) ID(id TransferID) { p.lookUp(id, func(*State, *Row) {}) }

// lookUp is ID, but also passes the id's newest row to found, if there is one.
func (p *Prefetch) lookUp(id TransferID, found func(*State, *Row)) {
	at := p.state.locate(id)
	p.searches = p.searches || at.Search != nil
	p.want(func(s *State) {
		if at.Search != nil {
			at.Position, at.Found = at.Search(s.history.(recordedHistory).History)
			p.ids[id] = at
		}
		if at.Found {
			found(s, s.readDetails(at.Position))
		}
	})
}

// Refunds wants a payment and its refunds.
func (p *Prefetch) Refunds(payment TransferID) {
	p.lookUp(payment, func(s *State, _ *Row) {
		for _, position := range s.refundPositions(payment) {
			s.readDetails(position)
		}
	})
	for _, id := range p.state.refunds.prepared[payment] {
		p.ID(id)
	}
}

// RefundCount wants a payment, and what State.RefundCount reads.
func (p *Prefetch) RefundCount(payment TransferID) {
	p.lookUp(payment, func(s *State, _ *Row) { s.RefundCount(payment) })
}

// Hold wants an open, ended or declined hold, and up to n of its adjustments.
func (p *Prefetch) Hold(id TransferID, n int) {
	h, _ := p.state.Hold(id)
	p.lookUp(id, func(s *State, newest *Row) {
		if newest.Kind == RowHoldEnd {
			h = s.HoldAt(newest)
		}
		adjustments, _ := s.Adjustments(&h, n)
		for _, row := range adjustments {
			s.readDetails(row.Position)
		}
	})
}

// Metadata wants what State.MetadataOf reads.
func (p *Prefetch) Metadata(a shard.Account) {
	slot := p.state.accounts.Find(a, 0)
	if slot == accounts.NoSlot {
		return
	}
	if position, ok := p.state.accounts.MetadataRow(slot); ok {
		p.want(func(s *State) { s.operationAt(position) })
	}
}

// AccountChange wants what State.AccountChange reads.
func (p *Prefetch) AccountChange(a shard.Account, version uint32) {
	if t, ok := p.state.Timeline(a, 0); ok {
		p.want(func(s *State) { s.accountChange(&t, version) })
	}
}

// SettingsBefore wants what State.SettingsBefore reads.
func (p *Prefetch) SettingsBefore(a shard.Account, position uint64) {
	if t, ok := p.state.Timeline(a, 0); ok {
		p.want(func(s *State) { s.settingsBefore(&t, position) })
	}
}

// Closing wants what State.Closing reads.
func (p *Prefetch) Closing(number uint32, from ClosingPlace, n int) {
	cut, ok := p.state.Cut(number)
	if !ok {
		return
	}
	table := &p.state.accounts
	budget := MaxClosingRows
	for slot := from.Slot; slot < min(from.Slot+from.slots(n), table.Len()); slot++ {
		a, at := table.Number(slot), table.At(slot).LastRow
		if from.Rest != nil && slot == from.Slot {
			at = from.Rest.Row
		}
		if from.BankOnly && !a.OfBank() || table.Identity(slot).OpenedRow >= cut.Rows {
			continue
		}
		p.want(func(s *State) {
			for r := new(Row); at > cut.Rows && budget > 0; budget-- {
				at, _ = s.rowOf(a, at, r)
				s.operationOf(r)
			}
		})
	}
}

// NeedsDisk reports whether some of what is wanted is not in memory. It belongs to step 1.
func (p *Prefetch) NeedsDisk() bool {
	if p.searches {
		return true
	}
	s := p.state
	cached := s.actors.read
	defer func() { s.actors.read = cached }()
	s.actors.read = nil // a cached actor may be evicted before it is needed
	return !s.InMemory(func() {
		for _, read := range p.reads {
			read(s)
		}
	})
}

// Run reads what is wanted, from an Archive that is no older than step 1. It fails as
// History.Read does.
func (p *Prefetch) Run(a *Archive) {
	s := &a.rows
	history, settings, refunds := s.history, s.settings, s.refunds.committed
	defer func() {
		s.history = history
		s.settings = settings
		s.refunds.committed = refunds
	}()
	s.history = recordedHistory{history, p.rows}
	s.settings = recordedSettings{settings, p.settings}
	s.refunds.committed = recordedRefunds{refunds, history.Len(), p.refunds}
	s.actors.read = nil // the rows of a cached actor would not be recorded
	for _, read := range p.reads {
		a.Pause()
		read(s)
	}
}

// Merge adds what another Prefetch has read. That one must not be older than p, which watches for
// erasures on behalf of both.
func (p *Prefetch) Merge(other *Prefetch) {
	maps.Copy(p.rows, other.rows)
	maps.Copy(p.ids, other.ids)
	maps.Copy(p.settings, other.settings)
	maps.Copy(p.refunds, other.refunds)
}

// readDetails reads the rows of Prefetch.Row, and returns the one at the position.
func (s *State) readDetails(position uint64) *Row {
	r := new(Row)
	s.history.Read(position, r)
	s.operationOf(r)
	s.ActorOf(r)
	if r.Prev != 0 {
		s.readDetails(r.Prev - 1)
	}
	if r.Record.kind() == KindCapture || (Operation{r.Record}).AdjustsHold() {
		s.Rows(r.Record.data()-1, 1) // the hold
	}
	return r
}

// recordedHistory keeps a copy of each row that is read.
type recordedHistory struct {
	History
	rows map[uint64]*Row
}

// Read implements History.
func (h recordedHistory) Read(position uint64, r *Row) {
	if row := h.rows[position]; row != nil {
		*r = *row
		return
	}
	h.History.Read(position, r)
	h.rows[position] = new(*r)
}

// recordedSettings keeps each position that is found.
type recordedSettings struct {
	SettingsIndex
	found memorySettings
}

// Get implements SettingsIndex.
func (x recordedSettings) Get(key SettingsKey) (uint64, bool) {
	position, ok := x.SettingsIndex.Get(key)
	if ok {
		x.found.Put(key, position)
	}
	return position, ok
}

// recordedRefunds keeps each list of refunds that is read.
type recordedRefunds struct {
	RefundIndex
	rows  uint64 // of the Archive
	found map[TransferID]fetchedRefunds
}

// Get implements RefundIndex.
func (x recordedRefunds) Get(payment TransferID) []uint64 {
	positions := x.RefundIndex.Get(payment)
	x.found[payment] = fetchedRefunds{slices.Clone(positions), x.rows}
	return positions
}
