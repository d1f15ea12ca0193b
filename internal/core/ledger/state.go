package ledger

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// State is the replicated state of one shard. One goroutine owns it.
type State struct {
	shard   shard.ID
	genesis *Genesis // nil until it is applied
	members *Members // nil while they are the founding ones
	// index and term are of the last applied entry.
	index, term uint64
	// timeNs is the latest time seen: rows never go back in time, whatever the leaders' clocks do.
	timeNs   int64
	accounts accounts
	prepared preparedSet
	holds    holdTable
	history  History
	ids      Index
	chain    chain
	audit    audit
	// terms says with which entry each term began, the newest last; witnesses is what is known of other shards, by their ids.
	terms     []EntryID
	witnesses []Witness
	revoked   []Revocation // by token
	marks     Marks
	decimals  decimalsTable
	settings  SettingsIndex
	erased    []uint64 // positions of text that the entry erases

	plan   plan
	single [1]Record // room for an operation of one record

	// item is the position in the entry that is being applied.
	item uint32
	// finished and insufficient are the prepared transfers that the last entry finished, and that it could not finish.
	finished, insufficient []TransferID
	// results are those of the last entry.
	results []Result
	// row is where known reads to, and where rows are built: State allocates none per transfer.
	row Row
}

// New returns the state of a shard before its first entry, with history and index in memory.
func New(id shard.ID) *State {
	return NewOn(id, &memoryHistory{}, &memoryIndex{NewIDTable()})
}

// NewOn is New with the given, empty, history and index.
func NewOn(id shard.ID, h History, x Index) *State {
	return &State{
		shard: id, accounts: newAccounts(), prepared: newPreparedSet(), holds: newHoldTable(), history: h, ids: x,
		settings: memorySettings{},
	}
}

// Apply applies the entry at a raft index and returns one result per item, in order of commands
// and items. Indexes come without gaps, Skip included. It never fails: what a client can cause is
// answered by a Result.
func (s *State) Apply(index, term uint64, e *Entry) []Result {
	return slices.Clone(s.ApplyEncoded(index, term, e, EncodeEntry(e)))
}

// ApplyEncoded is Apply for a caller that has the entry's bytes at hand, as a replica has: data
// must be what EncodeEntry returns for e. Neither is kept. The results are good until the next entry is applied.
func (s *State) ApplyEncoded(index, term uint64, e *Entry, data []byte) []Result {
	s.begin(index, term)
	s.timeNs = max(s.timeNs, e.TimeNs)
	items := 0
	for i := range e.Commands {
		items += e.Commands[i].Items()
	}
	results := slices.Grow(s.results[:0], items)
	s.item, s.finished, s.insufficient = 0, s.finished[:0], s.insufficient[:0]
	for i := range e.Commands {
		results = s.applyCommand(&e.Commands[i], results)
	}
	s.endErasing()
	s.results = results
	invariant.Check(len(results) == items, "one result per item")
	s.end(data, results)
	return results
}

// Skip advances the applied index over an entry without payload: raft's empty entry of a new term,
// or a change of membership.
func (s *State) Skip(index, term uint64) {
	s.begin(index, term)
	s.end(nil, nil)
}

func (s *State) begin(index, term uint64) {
	if index != s.index+1 && s.index != 0 || index == 0 || term < s.term {
		invariant.Fail("apply index=%d term=%d after index=%d term=%d", index, term, s.index, s.term)
	}
	if term != s.term {
		s.noteTerm(EntryID{Index: index, Term: term})
	}
	s.index, s.term = index, term
	s.holds.emptied = 0 // a replay may have left it set
}

func (s *State) end(data []byte, results []Result) {
	s.chain.extend(s.index, s.term, data, results)
	if s.index%pointEvery == 0 {
		s.chain.note(s.index, s.Hash())
	}
}

func (s *State) applyCommand(c *Command, results []Result) []Result {
	switch c.Kind {
	case CmdGenesis:
		results = s.answer(results, s.applyGenesis(c.Genesis))
	case CmdTransfer:
		for i, warmed := 0, 0; i < len(c.Records); {
			warmed = s.warm(c.Records, i, warmed)
			op, _ := First(c.Records[i:])
			results = s.answer(results, s.submit(op, nil, c.Settled))
			i += len(op)
		}
	case CmdPrepare:
		for i, n, warmed := 0, 0, 0; i < len(c.Records); n++ {
			warmed = s.warm(c.Records, i, warmed)
			op, _ := First(c.Records[i:])
			results = s.answer(results, s.submit(op, &c.Digests[n], c.Settled))
			i += len(op)
		}
	case CmdFinish:
		for i := range c.Finishes {
			s.warmFinishes(c.Finishes, i)
			results = s.answer(results, s.applyFinish(&c.Finishes[i]))
		}
	case CmdFinishVotes:
		for i := range c.Votes {
			results = s.applyFinishVotes(&c.Votes[i], results)
		}
	case CmdPoison:
		for i := range c.Poisons {
			results = s.answer(results, s.applyPoison(&c.Poisons[i]))
		}
	case CmdCancel:
		for i := range c.Cancels {
			results = s.answer(results, s.applyCancel(c.Cancels[i], ReasonCancelled))
		}
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		for _, n := range c.Numbers {
			results = s.answer(results, s.applyAudit(c.Kind, n))
		}
	case CmdGreet:
		for i := range c.Greetings {
			results = s.answer(results, s.applyGreeting(&c.Greetings[i]))
		}
	case CmdChange:
		for _, change := range c.Changes {
			results = s.answer(results, s.applyChange(change))
		}
	default:
		panic("unreachable: command kind")
	}
	return results
}

// warmAhead is how many records are fetched ahead at a time: what they need must still be near when they are applied.
const warmAhead = 64

// warm fetches ahead what applying the records from i on will need, unless that was done for those
// before warmed. It returns the new value of warmed, and changes nothing.
func (s *State) warm(records []Record, i, warmed int) int {
	if i < warmed {
		return warmed
	}
	next := records[i:min(i+warmAhead, len(records))]
	s.accounts.warm(next)
	s.ids.Warm(next)
	for i := range next {
		if s.prepared.byID.Len() > 0 {
			s.accounts.warmed += uint64(s.prepared.byID.warm(next[i].ID()))
		}
	}
	if s.holds.byID.used > 0 {
		s.accounts.warmed += s.holds.warmFor(next)
	}
	return i + len(next)
}

// warmFinishes is warm for transfers that mostly are in P.
func (s *State) warmFinishes(finishes []Finish, i int) {
	if i%warmAhead != 0 {
		return
	}
	next := finishes[i:min(i+warmAhead, len(finishes))]
	for i := range next {
		s.accounts.warmed += uint64(s.prepared.byID.warm(next[i].ID))
	}
	for i := range next {
		if at := s.prepared.at(next[i].ID); at != 0 {
			n := &s.prepared.nodes[at]
			s.accounts.warmed += n.position + s.accounts.slot(int(n.slot)).last
		}
	}
}

// warmVotes is warm for the votes from a place on.
func (s *State) warmVotes(x int) {
	next := s.prepared.votes[x:min(x+warmAhead, len(s.prepared.votes))]
	for _, v := range next {
		n := &s.prepared.nodes[v.at]
		s.accounts.warmed += uint64(s.prepared.byID.warm(n.record.ID())) + s.accounts.slot(int(n.slot)).last
	}
}

// answer appends the result of the current item and goes on to the next.
func (s *State) answer(results []Result, r Result) []Result {
	if s.holds.emptied != 0 {
		s.endEmptied()
	}
	s.item++
	return append(results, r)
}

// applyGenesis opens the shard's accounts. What does not fit this shard changes nothing, on every
// replica alike; the node compares GENESIS with its configuration and refuses to serve.
func (s *State) applyGenesis(g *Genesis) Result {
	r, ok := g.Map.Range(g.Shard)
	if s.genesis != nil || g.Shard != s.shard || !ok || r.Len() > shard.MaxAccounts {
		return Result{Code: ResultNoEffect}
	}
	own := *g
	own.Members = append([]uint64(nil), g.Members...)
	s.genesis = &own
	sum := s.accounts.found(r, g.OpeningBalance, g.Currency)
	s.row = Row{Kind: RowGenesis, State: Committed}
	s.record(Operation{Transfer{Debit: shard.World, Amount: sum, Currency: g.Currency}.Record()}, false)
	for _, a := range s.accounts.all {
		a.last = s.row.Position + 1
	}
	return s.outcome(&s.row)
}

// find returns the position of an id's newest row: of its vote while it is in P, else of its outcome.
func (s *State) find(id TransferID) (uint64, bool) {
	if position, ok := s.prepared.find(id); ok {
		return position, true
	}
	if at := s.holds.find(id); at != 0 {
		return s.holds.get(at).Row, true
	}
	return s.ids.Get(id)
}

// readOutcome reads the row that find has found. For the end of a hold that is the row that placed it: whoever asks for the id asks whether it was.
func (s *State) readOutcome(position uint64, r *Row) {
	if s.history.Read(position, r); r.Kind == RowHoldEnd {
		s.history.Read(r.Prev-1, r)
	}
}

// known reads the newest row of an id into s.row.
func (s *State) known(id TransferID) (*Row, bool) {
	position, ok := s.find(id)
	if !ok {
		return nil, false
	}
	s.readOutcome(position, &s.row)
	invariant.Check(s.row.Record.ID() == id, "the index points at the row of another transfer")
	return &s.row, true
}

// record writes a row for each record of an operation. s.row says what they share, and is the first one afterwards. With changes, the
// accounts of s.plan have changed: then the rows are linked to the accounts' previous ones.
func (s *State) record(op Operation, changes bool) {
	r := &s.row
	first, prev, about := s.history.Len(), r.Prev, r.Account
	r.Index, r.Term, r.Item, r.TimeNs = s.index, s.term, s.item, s.timeNs
	for i := range op {
		r.Position, r.Record, r.Later = first+uint64(i), op[i], i > 0
		if r.Account = about; len(op) > 1 && !op[i].Touches(about) {
			r.Account = 0 // another row explains the refusal
		}
		if prev != 0 {
			r.Prev = prev + uint64(i)
		}
		if changes {
			r.PrevOf = [2]uint64{}
			s.linkRow(r, i)
		}
		position := s.history.Append(r)
		invariant.Check(position == r.Position, "history appends at its end")
	}
	if len(op) > 1 {
		r.Position, r.Record, r.Later, r.Prev, r.Account = first, op[0], false, prev, about
	}
	if r.Outcome() {
		s.ids.Put(op.ID(), first)
	}
}

// linkRow links a row to the previous rows of the accounts whose share in the operation begins with it.
func (s *State) linkRow(r *Row, part int) {
	if r.Record.kind() == KindText {
		return
	}
	for side, n := range s.plan.first[part] {
		if n != 0 {
			slot := s.plan.effects[n-1].slot
			s.accounts.touch(slot)
			last := &s.accounts.slot(slot).last
			r.PrevOf[side], *last = *last, r.Position+1
		}
	}
}

// Outcome reports whether the row is the last word on an id. A hold's is the row of its end.
func (r *Row) Outcome() bool {
	switch r.Kind {
	case RowGenesis, RowHold, RowOpen, RowSet, RowErase, RowExtend:
		return false
	case RowIntra, RowPrepare, RowCommit, RowAbort, RowTombstone, RowHoldEnd:
	}
	return r.State != Prepared && r.State != None && !r.Later
}

// moves reports whether the row changed a sum of its accounts.
func (r *Row) moves() bool {
	switch r.Kind {
	case RowIntra:
		return r.State == Committed
	case RowPrepare:
		return r.State == Prepared
	case RowCommit, RowAbort, RowHold, RowHoldEnd, RowOpen:
		return true
	case RowGenesis, RowTombstone, RowSet, RowErase, RowExtend:
	}
	return false
}

// outcome is the answer that a row gives, now and to every retry.
func (s *State) outcome(r *Row) Result {
	return Result{
		Code: ResultState, State: r.State, Reason: r.Reason,
		Account: r.Account, Available: r.Available,
		Epoch: r.Epoch, Index: r.Index, Row: r.Position,
	}
}
