package ledger

import "testing"

// After a greeting from another shard's leader, that shard's certificates of earlier terms have no
// effect. The witness keeps its newest entry that has finished a transfer, by commit or by abort.
func TestWitness(t *testing.T) {
	m := open(1, 20)
	greet := func(term uint64) ResultCode {
		return m.do(Command{Kind: CmdGreet, Greetings: []Greeting{{Shard: 2, Term: term}}}).Code
	}
	fact := func(f Fact, signed, index uint64) ShardFact {
		return ShardFact{Shard: 2, Fact: f, SignedTerm: signed, Entry: EntryID{Index: index, Term: signed}}
	}
	want := func(asked, index, term uint64) {
		t.Helper()
		if got := m.Witness(2); got != (Witness{Shard: 2, GreetedIn: asked, Newest: EntryID{Index: index, Term: term}}) {
			t.Errorf("got %+v, want asked %d, entry %d of term %d", got, asked, index, term)
		}
	}
	if code := greet(5); code != ResultGreeted {
		t.Fatalf("a greeting: %s", code)
	}
	if code := greet(4); code != ResultNoEffect {
		t.Errorf("a greeting of an earlier leader: %s", code)
	}
	want(5, 0, 0)

	r := testRecord(1, 1, 11, 3)
	m.prepare(r)
	if got := m.finish(r, true, fact(FactYes, 4, 9)); got.Code != ResultNoEffect || got.State != Prepared {
		t.Errorf("finished by a certificate of an earlier term: %+v", got)
	}
	if got := m.finish(r, true, fact(FactYes, 5, 9)); got.State != Committed {
		t.Errorf("not finished: %+v", got)
	}
	want(5, 9, 5)
	refused := testRecord(2, 1, 11, 3)
	m.prepare(refused)
	m.finish(refused, false, fact(FactAborted, 6, 12))
	want(5, 12, 6)
	stranger := testRecord(3, 1, 11, 3)
	if got := m.finish(stranger, false, fact(FactAborted, 3, 20)); got.Code != ResultNoEffect {
		t.Errorf("a tombstone by a certificate of an earlier term: %+v", got)
	}
	m.finish(stranger, false, fact(FactAborted, 6, 10)) // older than the entry that the witness has
	want(5, 12, 6)
}

// TermAt knows the terms of the applied entries, but only for the last keptTerms terms.
func TestTermAt(t *testing.T) {
	s := New(1)
	for i := range uint64(10 * keptTerms) {
		s.Skip(i+1, i/4+3)
	}
	for _, i := range []uint64{10 * keptTerms, 10*keptTerms - 5, 10*keptTerms - 4*keptTerms + 9} {
		if term, ok := s.TermAt(i); !ok || term != (i-1)/4+3 {
			t.Errorf("entry %d: term %d %v, want %d", i, term, ok, (i-1)/4+3)
		}
	}
	for _, i := range []uint64{0, 1, 10*keptTerms + 1} {
		if term, ok := s.TermAt(i); ok {
			t.Errorf("entry %d: term %d", i, term)
		}
	}
}
