package ledger

import (
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// State is the replicated state of one shard. One goroutine owns it.
type State struct {
	shard     shard.ID // the shard that the state belongs to now; see Following
	placement placement
	plans     plans
	genesis   *Genesis // nil until GENESIS is applied
	members   *Members // nil until the founding membership changes
	// index and term identify the last applied entry, or during Apply the current one.
	index, term uint64
	// timeNs is the shard's clock and bookNs its book time (booktime.go). Neither decreases.
	timeNs, bookNs int64
	// keptTimesNs has the times of the RowGenesis and the RowSplits, by position. It is not
	// replicated, and may lack some (foundingtimes.go).
	keptTimesNs map[uint64]int64

	accounts accounts.Table
	prepared preparedSet
	holds    holdTable
	refunds  refundTable
	history  History
	ids      Index
	chain    chain
	audit    audit
	// terms has the first entry of each recent term, oldest first. witnesses is sorted by shard.
	// Both serve to detect lost data (witness.go).
	terms     []EntryID
	witnesses []Witness
	revoked   []Revocation // sorted by compareRevocations
	tokenKeys tokenKeys
	marks     Marks
	decimals  decimalsTable
	bankNames bankNames
	ancestry  ancestry
	chart     chartRows
	settings  SettingsIndex
	erased    erasures
	actors    actorTable

	// item is the index, within its entry, of the item that is being applied.
	item   uint32
	acting attribution
	// finished has the prepared transfers that the last entry finished. insufficient has those for
	// which it had a FINISH with insufficient facts.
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
	read     Row // of operationAt and operationOf
	parts    [MaxDigested]Record
	votes    []int        // of applyFinishVotes
	ahead    []Record     // of warmVotes
	slots    []int32      // of warmAccounts and warmVotes
	ids      []TransferID // of ScreenOperations, as is maybe
	maybe    []bool
	warmed   uint64 // see warm.go
	alone    bool   // the entry has one command with one item
}

// New returns the state of a shard before its first entry, with history and index in memory. On a
// server that joins for a split, id is the child shard. The state then follows an ancestor's log
// until it applies the SPLIT that creates the child.
func New(id shard.ID) *State {
	return NewOn(id, &memoryHistory{}, &memoryIndex{NewIDTable()})
}

// NewOn is like New, but uses the given history and index, which must be empty.
func NewOn(id shard.ID, h History, x Index) *State {
	return &State{
		accounts: *accounts.NewTable(),
		shard:    id, prepared: newPreparedSet(), holds: newHoldTable(), history: h, ids: x,
		settings: memorySettings{}, refunds: newRefundTable(), placement: placement{lineage: []shard.ID{id}},
		keptTimesNs: map[uint64]int64{},
	}
}

// Apply applies the entry at a Raft index, and returns one result per item, in the order of the
// commands and their items. Successive calls of Apply, Skip and ChangeMembers must have consecutive
// indexes. Apply never fails: anything that a client can cause is reported in a Result.
func (s *State) Apply(index, term uint64, e *Entry) []Result {
	return slices.Clone(s.ApplyEncoded(index, term, e, EncodeEntry(e)))
}

// ApplyEncoded is Apply for a caller that already has the encoded entry, as a replica does. data
// must equal EncodeEntry(e). Neither is retained. The results are valid until the next entry is
// applied.
func (s *State) ApplyEncoded(index, term uint64, e *Entry, data []byte) []Result {
	s.beginEntry(index, term)
	s.timeNs, s.bookNs = max(s.timeNs, e.TimeNs), max(s.bookNs, e.TimeNs)
	items := 0
	for i := range e.Commands {
		items += e.Commands[i].Items()
	}
	results := slices.Grow(s.scratch.results[:0], items)
	s.scratch.alone = len(e.Commands) == 1 && items == 1
	s.item = 0
	s.finished = s.finished[:0]
	s.insufficient = s.insufficient[:0]
	for i := range e.Commands {
		results = s.applyCommand(&e.Commands[i], results)
	}
	s.endErasing()
	s.scratch.results = results
	invariant.Check(len(results) == items, "one result per item")
	s.endEntry(data, results)
	return results
}

// Skip advances the applied index over an entry without a payload, such as Raft's empty entry at
// the start of a term, or a membership change.
func (s *State) Skip(index, term uint64) {
	s.beginEntry(index, term)
	s.endEntry(nil, nil)
}

func (s *State) beginEntry(index, term uint64) {
	if index != s.index+1 && s.index != 0 || index == 0 || term < s.term {
		invariant.Fail("apply index=%d term=%d after index=%d term=%d", index, term, s.index, s.term)
	}
	if term != s.term {
		s.noteTerm(EntryID{Index: index, Term: term})
	}
	s.index, s.term = index, term
}

func (s *State) endEntry(data []byte, results []Result) {
	s.acting = attribution{}
	s.chain.extend(EntryID{Index: s.index, Term: s.term}, data, results, s.marks.Level)
	s.accounts.LimitStale()
	if s.index%pointEvery == 0 {
		s.chain.note(s.index, s.Hash())
	}
}

func (s *State) applyCommand(c *Command, results []Result) []Result {
	if s.wrongTableVersion(c) {
		for range c.Items() {
			results = s.appendResult(results, Result{Code: ResultWrongShard})
		}
		return results
	}
	s.acting = attribution{firstItem: s.item}
	if s.marks.Level >= LevelControls {
		s.acting.actors = c.Actors
	}
	switch c.Kind {
	case CmdGenesis:
		results = s.appendResult(results, s.applyGenesis(c.Genesis))
	case CmdTransfer:
		for i, warmed := 0, 0; i < len(c.Records); {
			warmed = s.warm(c.Records, i, warmed)
			op, _ := First(c.Records[i:])
			results = s.appendResult(results, s.submit(op, nil, c.Settled))
			i += len(op)
		}
	case CmdPrepare:
		warmed := 0
		for i, n := 0, 0; i < len(c.Records); n++ {
			warmed = s.warm(c.Records, i, warmed)
			op, _ := First(c.Records[i:])
			results = s.appendResult(results, s.submit(op, &c.Digests[n], c.Settled))
			i += len(op)
		}
	case CmdFinish:
		for i := range c.Finishes {
			s.warmFinishes(c.Finishes, i)
			results = s.appendResult(results, s.applyFinish(&c.Finishes[i]))
		}
	case CmdFinishVotes:
		results = s.applyFinishVotes(c.Votes, results)
	case CmdPoison:
		for i := range c.Poisons {
			results = s.appendResult(results, s.applyPoison(&c.Poisons[i]))
		}
	case CmdCancel:
		for i := range c.Cancels {
			results = s.appendResult(results, s.applyCancel(c.Cancels[i], ReasonCancelled))
		}
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		for _, n := range c.Numbers {
			results = s.appendResult(results, s.applyAudit(c.Kind, n))
		}
	case CmdGreet:
		for i := range c.Greetings {
			results = s.appendResult(results, s.applyGreeting(&c.Greetings[i]))
		}
	case CmdChange:
		for _, change := range c.Changes {
			results = s.appendResult(results, s.applyChange(change))
		}
	case CmdPlacement:
		for i := range c.Steps {
			results = s.appendResult(results, s.applyStep(&c.Steps[i]))
		}
	default:
		panic("unreachable: command kind")
	}
	return results
}

// wrongTableVersion reports whether a command was routed by another version of the placement table
// than the logged one. The leader's check on arrival is not enough, because the table may change
// between the proposal and this entry.
func (s *State) wrongTableVersion(c *Command) bool {
	return max(c.Version, shard.FirstVersion) != s.Version() && c.Kind != CmdGenesis && c.Kind != CmdGreet && c.Kind != CmdPlacement
}

// appendResult appends the result of the current item, and advances to the next item.
func (s *State) appendResult(results []Result, r Result) []Result {
	s.item++
	s.acting.linked = false
	return append(results, r)
}

// applyGenesis creates the shard's founding accounts. A GENESIS that does not fit this shard
// changes nothing, on every replica alike. The server compares GENESIS with its configuration, and
// refuses to serve if they differ.
func (s *State) applyGenesis(g *Genesis) Result {
	r, ok := g.Map.Range(g.Shard)
	if s.genesis != nil || !s.placement.admits(g.Shard, g.Map) || !ok || r.Len() > shard.MaxAccounts {
		return Result{Code: ResultNoEffect}
	}
	own := *g
	own.Members = append([]uint64(nil), g.Members...)
	s.genesis, s.shard = &own, g.Shard
	s.placement.beginEra(era{shard: g.Shard, table: g.Map})
	sum := s.accounts.AddFounding(r, g.OpeningBalance, g.Currency)
	row := s.newRow(RowGenesis, Committed, 0)
	s.write(row, Operation{Transfer{Debit: shard.World, Amount: sum, Currency: g.Currency}.Record()}, nil)
	s.keepTime(row)
	for slot := range s.accounts.Len() {
		s.accounts.Edit(slot).LastRow = row.Position + 1
	}
	return row.result()
}
