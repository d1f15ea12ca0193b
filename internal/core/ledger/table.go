package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// placement is the logged placement table with its earlier versions. Its slices only grow, so a
// copy is a snapshot.
type placement struct {
	table shard.Map
	// eras has one element for each version of the table, and none before GENESIS.
	eras []era
	// lineage ends with the server's own shard, after its ancestors if they are known. It is not
	// replicated: it says which side of a SPLIT this state takes.
	lineage []shard.ID
}

// era is the run of rows that were written under one version of the table.
type era struct {
	first uint64  // position of its first row, which follows a RowSplit
	entry EntryID // that logged the version
	shard shard.ID
	table shard.Map
}

// Lineage returns a shard's ancestors, from the founding one on, followed by the shard itself.
func Lineage(m shard.Map, id shard.ID) []shard.ID {
	if split, _, ok := m.Origin(id); ok {
		return append(Lineage(m, split.Parent), id)
	}
	return []shard.ID{id}
}

// SetLineage gives the state of a new server the result of Lineage for its own shard. The state
// needs it to apply the SPLIT that made its parent. An empty lineage changes nothing.
func (s *State) SetLineage(lineage []shard.ID) {
	if len(lineage) > 0 {
		s.placement.lineage = slices.Clone(lineage)
	}
}

// own returns the shard of the server that has this state.
func (p *placement) own() shard.ID { return p.lineage[len(p.lineage)-1] }

// admits reports whether this server may hold a state of shard id that has the given table. It may
// hold its own shard's state, or another shard's as long as the table does not contain its own
// shard yet.
func (p *placement) admits(id shard.ID, table shard.Map) bool {
	return id == p.own() || table.Position(id) >= 0 && table.Position(p.own()) < 0
}

// Following reports whether the state is that of a new server which has not applied its SPLIT yet.
func (s *State) Following() bool { return s.shard != s.placement.own() }

// Table returns the logged placement table. It is empty before GENESIS.
func (s *State) Table() shard.Map { return s.placement.table }

// Version returns the version of the logged table.
func (s *State) Version() shard.Version { return s.placement.table.Version() }

// eraAt returns the era of a row. There must be one.
func (p *placement) eraAt(position uint64) int {
	i := len(p.eras) - 1
	for p.eras[i].first > position {
		i--
	}
	return i
}

// TableAt returns the table under which a row was written. A RowSplit has the old one.
func (s *State) TableAt(position uint64) shard.Map {
	return s.placement.eras[s.placement.eraAt(position)].table
}

// ShardAt returns the shard that wrote a row: this one, or an ancestor.
func (s *State) ShardAt(position uint64) shard.ID {
	return s.placement.eras[s.placement.eraAt(position)].shard
}

// RouteAt is the function Route with the table of a row.
func (s *State) RouteAt(position uint64, op Operation) (Routing, Reason) {
	return Route(s.TableAt(position), op)
}

// SplitRow returns the position of the RowSplit that made a version of the table. ok is false for
// the first version, and for one that is not logged.
func (s *State) SplitRow(v shard.Version) (position uint64, ok bool) {
	if v <= shard.FirstVersion || v > s.Version() {
		return 0, false
	}
	return s.placement.eras[v-shard.FirstVersion].first - 1, true
}

// Origin says where a shard's history diverges from that of its parent.
type Origin struct {
	Parent shard.ID
	Row    uint64   // position of the RowSplit, the last row that both have
	Entry  EntryID  // of the SPLIT
	Voters []uint64 // the shard's first voters; none in a restored bank. The caller must not change them.
}

// Origin returns the SPLIT that made this shard. ok is false for a founding shard.
func (s *State) Origin() (o Origin, ok bool) {
	split, since, ok := s.placement.table.Origin(s.shard)
	if !ok {
		return o, false
	}
	e := &s.placement.eras[since-shard.FirstVersion]
	return Origin{Parent: split.Parent, Row: e.first - 1, Entry: e.entry, Voters: s.plans.founders}, true
}

// FirstOwnRow returns the number of rows that the shard has inherited.
func (s *State) FirstOwnRow() uint64 {
	if o, ok := s.Origin(); ok {
		return o.Row + 1
	}
	return 0
}

// Inherited reports whether an ancestor wrote a row.
func (s *State) Inherited(position uint64) bool { return position < s.FirstOwnRow() }

// Table is State.Table when the archive was made.
func (a *Archive) Table() shard.Map { return a.rows.Table() }

// TableAt is State.TableAt.
func (a *Archive) TableAt(position uint64) shard.Map { return a.rows.TableAt(position) }

// ShardAt is State.ShardAt.
func (a *Archive) ShardAt(position uint64) shard.ID { return a.rows.ShardAt(position) }

// RouteAt is State.RouteAt.
func (a *Archive) RouteAt(position uint64, op Operation) (Routing, Reason) {
	return a.rows.RouteAt(position, op)
}

// Inherited is State.Inherited.
func (a *Archive) Inherited(position uint64) bool { return a.rows.Inherited(position) }

// beginEra makes e's table the current one, from row e.first on.
func (p *placement) beginEra(e era) { p.table, p.eras = e.table, append(p.eras, e) }

// applyTable logs the splits of other shards that the table lacks.
func (s *State) applyTable(splits []shard.Split) Result {
	next, err := s.placement.table.Extend(splits)
	if err != nil {
		return Result{Code: ResultConflict, Reason: ReasonSettings}
	}
	added := next.Splits()[len(s.placement.table.Splits()):]
	if slices.ContainsFunc(added, func(split shard.Split) bool { return split.Parent == s.shard }) {
		return Result{Code: ResultConflict, Reason: ReasonMoved} // this shard has lost its SPLIT
	}
	for _, split := range added {
		s.logSplit(split)
	}
	return Result{Code: ResultChanged}
}

// splitRecord returns the record of a RowSplit or a RowHandover.
func splitRecord(split shard.Split, v shard.Version) Record {
	return Transfer{UserData: uint64(split.Parent)<<32 | uint64(split.Child), Code: uint16(v)}.Record()
}

// Split returns what a RowSplit or a RowHandover records, and the version that the split made.
func (r *Row) Split() (parent, child shard.ID, v shard.Version) {
	t := TransferOf(&r.Record)
	return shard.ID(t.UserData >> 32), shard.ID(uint32(t.UserData)), shard.Version(t.Code)
}

// Sizes in bytes of an encoded split and of one of its servers.
const (
	splitSize  = 4 + 4 + 4 // before its servers
	serverSize = 4 + 4     // before its address
)

// AppendSplits encodes the number of splits in 4 bytes, then each as parent 4, child 4, number of
// servers 4, and for each server id 4, length of the address 4, address.
func AppendSplits(b []byte, splits []shard.Split) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(splits)))
	for _, s := range splits {
		b = appendSplit(b, s)
	}
	return b
}

func appendSplit(b []byte, s shard.Split) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(le.AppendUint32(le.AppendUint32(b, uint32(s.Parent)), uint32(s.Child)), uint32(len(s.Servers)))
	for _, server := range s.Servers {
		b = append(le.AppendUint32(le.AppendUint32(b, uint32(server.ID)), uint32(len(server.Addr))), server.Addr...)
	}
	return b
}

// readSplits reads what AppendSplits wrote.
func readSplits(r *codec.Reader) (splits []shard.Split) {
	for range r.Count(splitSize) {
		splits = append(splits, readSplit(r))
	}
	return splits
}

func readSplit(r *codec.Reader) shard.Split {
	s := shard.Split{Parent: shard.ID(r.Uint32()), Child: shard.ID(r.Uint32())}
	for range r.Count(serverSize) {
		s.Servers = append(s.Servers, shard.Server{ID: shard.ServerID(r.Uint32()), Addr: string(r.Bytes(uint64(r.Uint32())))})
	}
	return s
}

// appendTo encodes the splits, then for each the first row after it 8 and its entry 16.
func (p *placement) appendTo(b []byte) []byte {
	b = AppendSplits(b, p.table.Splits())
	for _, e := range p.eras[1:] {
		b = e.entry.appendTo(binary.LittleEndian.AppendUint64(b, e.first))
	}
	return b
}

// decodePlacement reads what placement.appendTo wrote, into a state that has its first era.
func (s *State) decodePlacement(r *codec.Reader) {
	p, splits := &s.placement, readSplits(r)
	whole, err := p.table.Extend(splits)
	if err != nil {
		r.Invalid("%v", err)
		return
	}
	lineage := Lineage(whole, s.shard)
	for _, split := range splits {
		last := p.eras[len(p.eras)-1]
		e := era{first: r.Uint64(), entry: readEntryID(r), shard: last.shard}
		if e.first <= last.first || e.first > s.history.Len() || e.entry.Index > s.index {
			r.Invalid("the splits are out of order")
			return
		}
		if split.Parent == e.shard && slices.Contains(lineage, split.Child) {
			e.shard = split.Child
		}
		e.table, _ = p.table.Split(split) // Extend has checked it
		p.beginEra(e)
	}
}
