package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// After a greeting from another shard's leader, that shard's certificates of earlier terms have no
// effect. The witness keeps its newest entry that has finished a transfer, by commit or by abort.
func TestWitness(t *testing.T) {
	m := open(1, 20)
	greet := func(term uint64) ResultCode {
		return m.do(Command{Kind: CmdGreet, Greetings: []Greeting{{Shard: 2, Term: term}}}).Code
	}
	// fact is certified by C2's leader in the term of its entry.
	fact := func(f Fact, entry EntryID) ShardFact {
		return ShardFact{Shard: 2, Fact: f, SignedTerm: entry.Term, Entry: entry}
	}
	wantNewest := func(entry EntryID) {
		t.Helper()
		require.Equal(t, Witness{Shard: 2, GreetedIn: 5, Newest: entry}, m.Witness(2))
	}

	// C2's leader of term 5 greets this shard.
	require.Equal(t, ResultGreeted, greet(5), "a greeting")
	require.Equal(t, ResultNoEffect, greet(4), "a greeting of an earlier leader")
	wantNewest(EntryID{})

	// A certificate of term 4 no longer finishes a transfer, but one of term 5 does.
	r := transfer{id: 1, from: 1, to: 11, amount: 3}.record()
	m.prepare(r)
	got := m.finish(r, true, fact(FactYes, EntryID{Index: 9, Term: 4}))
	require.Equal(t, ResultNoEffect, got.Code)
	require.Equal(t, Prepared, got.State)
	require.Equal(t, Committed, m.finish(r, true, fact(FactYes, EntryID{Index: 9, Term: 5})).State, "not finished")
	wantNewest(EntryID{Index: 9, Term: 5})

	// An abort advances the witness too.
	refused := transfer{id: 2, from: 1, to: 11, amount: 3}.record()
	m.prepare(refused)
	m.finish(refused, false, fact(FactAborted, EntryID{Index: 12, Term: 6}))
	wantNewest(EntryID{Index: 12, Term: 6})

	// The same rules apply to a transfer that this shard has not voted on.
	stranger := transfer{id: 3, from: 1, to: 11, amount: 3}.record()
	got = m.finish(stranger, false, fact(FactAborted, EntryID{Index: 20, Term: 3}))
	require.Equal(t, ResultNoEffect, got.Code, "a tombstone by a certificate of an earlier term")
	m.finish(stranger, false, fact(FactAborted, EntryID{Index: 10, Term: 6})) // older than the entry that the witness has
	wantNewest(EntryID{Index: 12, Term: 6})
}

// TermAt knows the terms of the applied entries, but only for the last keptTerms terms.
func TestTermAt(t *testing.T) {
	s := New(1)
	for i := range uint64(10 * keptTerms) {
		s.Skip(i+1, i/4+3)
	}
	for _, i := range []uint64{10 * keptTerms, 10*keptTerms - 5, 10*keptTerms - 4*keptTerms + 9} {
		term, ok := s.TermAt(i)
		require.True(t, ok, "entry %d", i)
		require.Equal(t, (i-1)/4+3, term, "entry %d", i)
	}
	for _, i := range []uint64{0, 1, 10*keptTerms + 1} {
		term, ok := s.TermAt(i)
		require.False(t, ok, "entry %d: term %d", i, term)
	}
}
