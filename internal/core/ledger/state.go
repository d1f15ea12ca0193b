package ledger

import (
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// State is the replicated state of one shard. One goroutine owns it.
type State struct {
	shard     shard.ID // whose state it is now; see Following
	placement placement
	plans     plans
	genesis   *Genesis // nil until it is applied
	members   *Members // nil while they are the founding ones
	// index and term are of the last applied entry.
	index, term uint64
	// timeNs is the shard's clock and bookNs its book time (booktime.go). Neither decreases.
	timeNs, bookNs int64

	accounts accounts.Table
	prepared preparedSet
	holds    holdTable
	refunds  refundTable
	history  History
	ids      Index
	chain    chain
	audit    audit
	// terms says with which entry each term began, the newest last; witnesses is what is known of other shards, by their ids.
	terms     []EntryID
	witnesses []Witness
	revoked   []Revocation // sorted by compareRevocations
	marks     Marks
	decimals  decimalsTable
	bankNames bankNames
	ancestry  ancestry
	chart     chartRows
	settings  SettingsIndex
	erased    erasures
	actors    actorTable

	// item is the position in the entry that is being applied.
	item   uint32
	acting attribution
	// finished and insufficient are the prepared transfers that the last entry finished, and that it could not finish.
	finished     []Concluded
	insufficient []TransferID

	scratch scratch
}

// scratch is memory that is reused so that applying an operation does not allocate. It carries no
// state: a function that fills a part of it returns that part.
type scratch struct {
	results  []Result
	postings []posting
	row      Row
	parts    [MaxParts + 1]Record
	votes    []int    // of applyFinishVotes
	ahead    []Record // of warmVotes
	slots    []int32  // of warmAccounts and warmVotes
	warmed   uint64   // see warm.go
	alone    bool     // the entry has one command with one item
}

// New returns the state of a shard before its first entry, with history and index in memory. On a
// new server, id is the child's: the state is that of an ancestor until it applies its SPLIT.
func New(id shard.ID) *State {
	return NewOn(id, &memoryHistory{}, &memoryIndex{NewIDTable()})
}

// NewOn is New with the given, empty, history and index.
func NewOn(id shard.ID, h History, x Index) *State {
	return &State{
		shard: id, prepared: newPreparedSet(), holds: newHoldTable(), history: h, ids: x,
		settings: memorySettings{}, refunds: newRefundTable(), placement: placement{lineage: []shard.ID{id}},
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
	s.timeNs, s.bookNs = max(s.timeNs, e.TimeNs), max(s.bookNs, e.TimeNs)
	items := 0
	for i := range e.Commands {
		items += e.Commands[i].Items()
	}
	results := slices.Grow(s.scratch.results[:0], items)
	s.scratch.alone = len(e.Commands) == 1 && items == 1
	s.item, s.finished, s.insufficient = 0, s.finished[:0], s.insufficient[:0]
	for i := range e.Commands {
		results = s.applyCommand(&e.Commands[i], results)
	}
	s.endErasing()
	s.scratch.results = results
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
}

func (s *State) end(data []byte, results []Result) {
	s.acting = attribution{}
	s.chain.extend(s.index, s.term, data, results)
	s.accounts.LimitStale()
	if s.index%pointEvery == 0 {
		s.chain.note(s.index, s.Hash())
	}
}

func (s *State) applyCommand(c *Command, results []Result) []Result {
	if s.outOfVersion(c) {
		for range c.Items() {
			results = s.answer(results, Result{Code: ResultWrongShard})
		}
		return results
	}
	s.acting = attribution{firstItem: s.item}
	if s.marks.Level >= LevelControls {
		s.acting.actors = c.Actors
	}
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
		results = s.applyFinishVotes(c.Votes, results)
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
	case CmdPlacement:
		for i := range c.Steps {
			results = s.answer(results, s.applyStep(&c.Steps[i]))
		}
	default:
		panic("unreachable: command kind")
	}
	return results
}

// outOfVersion reports whether a command was made by another table than the logged one. The check
// at its arrival is not enough: the table may change between the proposal and this entry.
func (s *State) outOfVersion(c *Command) bool {
	return max(c.Version, shard.FirstVersion) != s.Version() && c.Kind != CmdGenesis && c.Kind != CmdGreet && c.Kind != CmdPlacement
}

// answer appends the result of the current item and goes on to the next.
func (s *State) answer(results []Result, r Result) []Result {
	s.item++
	s.acting.linked = false
	return append(results, r)
}

// applyGenesis opens the shard's accounts. What does not fit this shard changes nothing, on every
// replica alike; the node compares GENESIS with its configuration and refuses to serve.
func (s *State) applyGenesis(g *Genesis) Result {
	r, ok := g.Map.Range(g.Shard)
	if s.genesis != nil || !s.placement.admits(g.Shard, g.Map) || !ok || r.Len() > shard.MaxAccounts {
		return Result{Code: ResultNoEffect}
	}
	own := *g
	own.Members = append([]uint64(nil), g.Members...)
	s.genesis, s.shard = &own, g.Shard
	s.placement.beginEra(era{shard: g.Shard, table: g.Map})
	sum := s.accounts.Found(r, g.OpeningBalance, g.Currency)
	row := s.newRow(RowGenesis, Committed, 0)
	s.write(row, Operation{Transfer{Debit: shard.World, Amount: sum, Currency: g.Currency}.Record()}, nil)
	for slot := range s.accounts.Len() {
		s.accounts.Edit(slot).LastRow = row.Position + 1
	}
	return row.result()
}
