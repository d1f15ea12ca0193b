package pastaudit

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Query is a strong query for the leader of a shard. The caller fills in the header.
type Query struct {
	Shard   shard.ID
	Request wire.QueryRequest
}

func queryFor[R any](s shard.ID, r query.Request[R]) Query {
	return Query{s, *r.Message(wire.Header{}, true)}
}

// LevelError means that a shard does not record commit times yet.
type LevelError struct {
	Shard shard.ID
	Level uint32
}

// Error names the shard and the level that it needs.
func (e *LevelError) Error() string {
	return fmt.Sprintf("%s is at format level %d, but an audit of a past time needs level %d", e.Shard, e.Level, ledger.LevelFacts)
}

// TooEarlyError means that no shard existed at the time.
type TooEarlyError struct{ FoundedNs int64 }

// Error says that the time is before the founding of the bank.
func (e *TooEarlyError) Error() string { return "the bank did not exist at that time" }

// Wait says what an audit is waiting for.
type Wait struct {
	Shard shard.ID
	// Transfer is the id of a transfer that the shard has not finished. If it is empty, the shard's
	// book time, BookNs, has not passed the audit's time.
	Transfer string
	BookNs   int64
}

type stage uint8

const (
	awaitFinal stage = iota
	countRows
	awaitVotes
	addUp
	lookUp
)

// lookupsAtOnce bounds the transfers that one round looks up.
const lookupsAtOnce = 32

// Audit is an audit of one past time that is in progress.
type Audit struct {
	smap   shard.Map
	atNs   int64
	stage  stage
	shards []*progress
	asked  []*progress // by the current round
	wait   *Wait
	// later maps each untimed transfer to the number of participants that posted it after the
	// audit's time. A transfer is removed once all its participants are counted. The key is the
	// transfer's encoding in serverapi.PastTotals.Untimed. A transfer is untimed if it has no
	// commit time, so that each shard dates it by its own clock.
	later      map[string]int
	candidates []ledger.Untimed
	inTransit  []InTransit
}

// progress is how far the audit is with one shard.
type progress struct {
	id        shard.ID
	done      bool // with the current stage
	foundedNs int64
	splitNs   int64  // time of the split that created the shard; 0 for a founding shard
	rows      uint64 // the length of its history once the time was final on all shards
	cursor    string
	cursorNs  int64
	sums      sums
}

// New returns an audit of all shards of a map at a time, in Unix nanoseconds. All queries must
// carry the map's version. If the bank has a newer one, start a new audit.
func New(m shard.Map, atNs int64) *Audit {
	a := &Audit{smap: m, atNs: atNs, later: map[string]int{}}
	for _, id := range slices.Sorted(slices.Values(m.Shards())) {
		a.shards = append(a.shards, &progress{id: id, sums: sums{}})
	}
	return a
}

// Waiting returns what the last round had to wait for, or nil. The caller should then pause briefly
// before the next round.
func (a *Audit) Waiting() *Wait { return a.wait }

// Round returns the queries to send next, or none if the audit is finished. If a query fails, the
// caller can call Round again and repeat the round.
func (a *Audit) Round() (queries []Query) {
	at := a.atNs
	a.asked = a.asked[:0]
	if a.stage == lookUp {
		for _, u := range a.nextCandidates() {
			for _, s := range u.Shards {
				queries = append(queries, queryFor(s, query.Transfer.With(query.ByID{ID: u.ID})))
			}
		}
		return queries
	}
	for _, s := range a.shards {
		if s.done || a.isAhead(s) {
			continue
		}
		q := queryFor(s.id, query.Finality.With(query.AtTime{AtNs: at}))
		if a.stage == addUp {
			q = queryFor(s.id, query.PastTotals.With(query.PastTotalsArgs{AtNs: at, Cursor: s.cursor}))
		}
		queries, a.asked = append(queries, q), append(a.asked, s)
	}
	return queries
}

// isAhead reports whether a shard's next page should wait for the others. Reading the shards in the
// order of time keeps few untimed transfers in memory, however many there are.
func (a *Audit) isAhead(s *progress) bool {
	return len(a.later) > 0 && slices.ContainsFunc(a.shards, func(other *progress) bool { return !other.done && other.cursorNs < s.cursorNs })
}

func (a *Audit) nextCandidates() []ledger.Untimed {
	return a.candidates[:min(len(a.candidates), lookupsAtOnce)]
}

// Take handles the bodies of the replies to a Round, in the same order. Errors: *LevelError,
// *TooEarlyError, or a reply that cannot be read. The audit has then failed.
func (a *Audit) Take(bodies [][]byte) error {
	a.wait = nil
	if a.stage == lookUp {
		return a.takeLookups(bodies)
	}
	for i, s := range a.asked {
		take := a.takeFinality
		if a.stage == addUp {
			take = a.takeTotals
		}
		if err := take(s, bodies[i]); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(a.shards, func(s *progress) bool { return !s.done }) {
		return nil
	}
	return a.nextStage()
}

func (a *Audit) nextStage() error {
	founded := a.shards[0].foundedNs
	for _, s := range a.shards {
		founded = min(founded, s.foundedNs)
	}
	if a.atNs < founded {
		return &TooEarlyError{founded}
	}
	if a.stage++; a.stage != lookUp {
		for _, s := range a.shards {
			s.done = false
		}
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(a.later)) {
		u := ledger.Untimed{ID: ledger.TransferID([]byte(key))}
		for b := []byte(key[untimedHead:]); len(b) > 0; b = b[4:] {
			u.Shards = append(u.Shards, shard.ID(binary.LittleEndian.Uint32(b)))
		}
		a.candidates = append(a.candidates, u)
	}
	return nil
}

func (a *Audit) takeFinality(s *progress, body []byte) error {
	var f serverapi.Finality
	if err := json.Unmarshal(body, &f); err != nil {
		return fmt.Errorf("read the finality of %s: %w", s.id, err)
	}
	if f.Level < ledger.LevelFacts {
		return &LevelError{s.id, f.Level}
	}
	switch s.foundedNs, s.splitNs = f.FoundedNs, f.SplitNs; a.stage {
	case awaitFinal:
		s.done = f.Final
	case countRows:
		s.done, s.rows = true, f.Rows
	default:
		s.done = f.OldestVoteRow >= s.rows
	}
	if !s.done && a.wait == nil {
		a.wait = (&Wait{Shard: s.id, BookNs: f.BookNs})
		if f.BookNs > a.atNs {
			a.wait.Transfer = f.OldestVote
		}
	}
	return nil
}

// untimedHead is the size of an entry of serverapi.PastTotals.Untimed without its participants.
const untimedHead = 17

func (a *Audit) takeTotals(s *progress, body []byte) error {
	var page serverapi.PastTotals
	err := json.Unmarshal(body, &page)
	for i := 0; err == nil && i < len(page.Totals); i++ {
		err = s.sums.add(&page.Totals[i])
	}
	for b := page.Untimed; err == nil && len(b) > 0; {
		if len(b) < untimedHead || len(b) < untimedHead+4*int(b[untimedHead-1]) {
			err = errors.New("the list of untimed transfers is truncated")
			break
		}
		participants := int(b[untimedHead-1])
		key := string(b[:untimedHead+4*participants])
		if a.later[key]++; a.later[key] == participants {
			delete(a.later, key)
		}
		b = b[len(key):]
	}
	if err != nil {
		return fmt.Errorf("read the totals of %s: %w", s.id, err)
	}
	s.cursor = page.Next
	s.cursorNs = page.NextNs
	s.done = page.Next == ""
	return nil
}

func (a *Audit) takeLookups(bodies [][]byte) error {
	for _, u := range a.nextCandidates() {
		t := InTransit{ID: u.ID}
		for _, s := range u.Shards {
			var known serverapi.ShardTransfer
			if err := json.Unmarshal(bodies[0], &known); err != nil {
				return fmt.Errorf("read transfer %s from %s: %w", u.ID, s, err)
			}
			bodies = bodies[1:]
			if !slices.ContainsFunc(known.Entries, func(e serverapi.Entry) bool { return e.Outcome == "committed" && e.TimeNs <= a.atNs }) {
				t.NotPosted = append(t.NotPosted, s)
				continue
			}
			t.Posted, t.Parts = append(t.Posted, s), known.Parts
		}
		a.candidates = a.candidates[1:]
		if len(t.Posted) == 0 || len(t.NotPosted) == 0 {
			continue
		}
		t.measure(a.smap)
		t.Posted, t.NotPosted = a.shardsThen(t.Posted), a.shardsThen(t.NotPosted)
		a.inTransit = append(a.inTransit, t)
	}
	return nil
}
