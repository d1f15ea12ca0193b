package ledger

import (
	"cmp"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// EntryID identifies one entry of a shard's Raft log. Terms are never reused, even after disks are
// rolled back, so no two entries have the same EntryID.
type EntryID struct {
	Index, Term uint64
}

// Witness is what a shard has recorded about another shard's log. It is derived from the recording
// shard's own log, so it survives the loss of the other shard's disks
// (docs/internals/protocol/lost-data.md).
type Witness struct {
	Shard shard.ID // the other shard
	// GreetedIn is the newest term in which a leader of Shard has greeted this shard. Facts that
	// Shard certified in earlier terms are ignored.
	GreetedIn uint64
	// Newest is the highest entry of Shard that was named in a fact with which this shard committed
	// or aborted a transfer. If Shard lacks that entry, it has lost data.
	Newest EntryID
}

// Greeting announces the new leader of another shard, which asks for the Witness of its log.
type Greeting struct {
	Shard shard.ID // the sender's shard
	Term  uint64   // the leader's term
}

// keptTerms is the least number of recent terms that a state remembers.
const keptTerms = 1024

// witnessSize is the size in bytes of an encoded Witness.
const witnessSize = 4 + 3*8

// Witness returns what this shard has recorded about another shard's log.
func (s *State) Witness(other shard.ID) Witness {
	if i, ok := s.findWitness(other); ok {
		return s.witnesses[i]
	}
	return Witness{Shard: other}
}

// GreetedIn returns the newest term in which another shard's leader has greeted this shard.
func (s *State) GreetedIn(other shard.ID) uint64 { return s.Witness(other).GreetedIn }

// TermAt returns the term of an applied entry, even if the Raft log has been truncated past it. ok
// is false if the entry is not applied yet, or is older than the remembered terms.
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

// witnessOf returns the witness of another shard for modification, and adds it if necessary.
func (s *State) witnessOf(other shard.ID) *Witness {
	i, ok := s.findWitness(other)
	if !ok {
		s.witnesses = slices.Insert(s.witnesses, i, Witness{Shard: other})
	}
	return &s.witnesses[i]
}

// applyGreeting records the term of another shard's leader. After ResultGreeted, that shard's
// certificates from earlier terms have no effect.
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

// outdated reports whether a fact was certified in a term before its shard's newest greeting. That
// shard may since have lost the entry on which the fact rests.
func (s *State) outdated(f *ShardFact) bool {
	return f.SignedTerm < s.GreetedIn(f.Shard)
}

// noteFacts updates the witnesses with the facts that finish a transfer.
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

// noteTerm records the first entry of a term.
func (s *State) noteTerm(e EntryID) {
	if len(s.terms) == 2*keptTerms {
		s.terms = append(s.terms[:0], s.terms[keptTerms:]...)
	}
	s.terms = append(s.terms, e)
}

// appendWitnesses encodes, with sizes in bytes: number of terms 4, and for each index 8, term 8;
// number of witnesses 4, and for each shard 4, GreetedIn 8, index 8, term 8.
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
