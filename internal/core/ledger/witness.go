package ledger

import (
	"cmp"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// EntryID names one entry of a shard's raft log. Terms are never used twice, not even after disks were put back to an
// earlier moment, so no other entry ever has the same.
type EntryID struct {
	Index, Term uint64
}

// Witness is what a shard knows of another shard's log. It stands in its own log, so it does not depend on the other one's
// disks (docs/internals/protocol.md, section 10).
type Witness struct {
	Shard shard.ID // the other one
	// GreetedIn is the newest term whose leader has greeted this shard. What was certified in an earlier term has no effect here.
	GreetedIn uint64
	// Newest is the entry with the highest index by which this shard has finished a transfer, committed or aborted.
	Newest EntryID
}

// Greeting is what the leader of another shard asks in a new term: what do you know of us?
type Greeting struct {
	Shard shard.ID // who asks
	Term  uint64   // of its leader
}

// keptTerms is how many terms a state remembers at least.
const keptTerms = 1024

// witnessSize is the size in bytes of an encoded Witness.
const witnessSize = 4 + 3*8

// Witness returns what this shard knows of another one's log.
func (s *State) Witness(other shard.ID) Witness {
	if i, ok := s.findWitness(other); ok {
		return s.witnesses[i]
	}
	return Witness{Shard: other}
}

// GreetedIn returns the newest term whose leader has greeted this shard, of another one.
func (s *State) GreetedIn(other shard.ID) uint64 { return s.Witness(other).GreetedIn }

// TermAt returns the term of an applied entry; false: it is not applied, or so old that it is forgotten. Unlike the log it knows
// what was cut.
func (s *State) TermAt(index uint64) (term uint64, ok bool) {
	i, found := slices.BinarySearchFunc(s.terms, index, func(e EntryID, index uint64) int { return cmp.Compare(e.Index, index) })
	if !found {
		i--
	}
	if i < 0 || index > s.index {
		return 0, false
	}
	return s.terms[i].Term, true
}

func (s *State) findWitness(other shard.ID) (int, bool) {
	return slices.BinarySearchFunc(s.witnesses, other, func(w Witness, id shard.ID) int { return cmp.Compare(w.Shard, id) })
}

// witnessOf returns what is known of another shard, to be changed.
func (s *State) witnessOf(other shard.ID) *Witness {
	i, ok := s.findWitness(other)
	if !ok {
		s.witnesses = slices.Insert(s.witnesses, i, Witness{Shard: other})
	}
	return &s.witnesses[i]
}

// applyGreeting notes the term of another shard's leader. ResultGreeted: from now on no certificate of an earlier one has an effect.
func (s *State) applyGreeting(g *Greeting) Result {
	if s.genesis == nil || g.Shard == s.shard {
		return Result{Code: ResultNoEffect}
	}
	if _, known := s.placement.table.Range(g.Shard); !known {
		return Result{Code: ResultNoEffect}
	}
	w := s.witnessOf(g.Shard)
	if g.Term < w.GreetedIn {
		return Result{Code: ResultNoEffect}
	}
	w.GreetedIn = g.Term
	return Result{Code: ResultGreeted}
}

// outdated reports whether a fact was certified before the newest leader of its shard has greeted this one: that shard may have
// lost since what made it true.
func (s *State) outdated(f *ShardFact) bool {
	return f.Signed < s.GreetedIn(f.Shard)
}

// noteFacts remembers the entries by which a transfer is finished.
func (s *State) noteFacts(facts []ShardFact) {
	for i := range facts {
		f := &facts[i]
		if f.Shard == s.shard || s.outdated(f) {
			continue
		}
		if w := s.witnessOf(f.Shard); f.Entry.Index > w.Newest.Index {
			w.Newest = f.Entry
		}
	}
}

// noteTerm remembers with which entry a term began.
func (s *State) noteTerm(e EntryID) {
	if len(s.terms) == 2*keptTerms {
		s.terms = append(s.terms[:0], s.terms[keptTerms:]...)
	}
	s.terms = append(s.terms, e)
}

// appendWitnesses encodes: number of terms 4, per term index 8 and term 8; number of witnesses 4, per witness shard 4, asked 8, index 8,
// term 8.
func (s *State) appendWitnesses(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(s.terms)))
	for _, e := range s.terms {
		b = e.appendTo(b)
	}
	b = binary.LittleEndian.AppendUint32(b, uint32(len(s.witnesses)))
	for _, w := range s.witnesses {
		b = binary.LittleEndian.AppendUint32(b, uint32(w.Shard))
		b = binary.LittleEndian.AppendUint64(b, w.GreetedIn)
		b = w.Newest.appendTo(b)
	}
	return b
}

func (s *State) decodeWitnesses(r *codec.Reader) {
	last := EntryID{}
	for range r.Count(16) {
		e := readEntryID(r)
		if e.Index <= last.Index || e.Term <= last.Term || e.Index > s.index || e.Term > s.term {
			r.Invalid("the terms are out of order")
			return
		}
		last = e
		s.terms = append(s.terms, e)
	}
	if last.Term != s.term {
		r.Invalid("the last term is missing")
	}
	for i := range r.Count(witnessSize) {
		w := Witness{Shard: shard.ID(r.Uint32()), GreetedIn: r.Uint64(), Newest: readEntryID(r)}
		if i > 0 && w.Shard <= s.witnesses[i-1].Shard {
			r.Invalid("the recorded positions of other shards are out of order")
			return
		}
		s.witnesses = append(s.witnesses, w)
	}
}

func (e EntryID) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, e.Index)
	return binary.LittleEndian.AppendUint64(b, e.Term)
}

func readEntryID(r *codec.Reader) EntryID { return EntryID{Index: r.Uint64(), Term: r.Uint64()} }
