package ledger

import (
	"bytes"
	"fmt"
	"math/big"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
)

// onceIndex fails the test if an id is put twice, which the on-disk index does not allow.
type onceIndex struct {
	memoryIndex
	t failer
}

func (x *onceIndex) Put(id TransferID, position uint64) {
	if _, twice := x.Get(id); twice {
		x.t.Fatalf("id %s is put twice", id)
	}
	x.memoryIndex.Put(id, position)
}

// replayed rebuilds a shard from the first rows of its history.
func replayed(t failer, s *State, rows uint64, lost ...Lost) *Replay {
	t.Helper()
	g := *s.genesis
	g.Shard, g.Map = s.shard, s.Table()
	g.Bank[0]++ // a restored bank has a new id
	p := NewReplay(NewOn(s.shard, &memoryHistory{}, &onceIndex{memoryIndex{NewIDTable()}, t}), g)
	p.SetLost(lost)
	rest := make([]Row, rows)
	for i := range rest {
		if err := rest[i].Decode(s.RawRows(uint64(i), 1)); err != nil {
			t.Fatalf("%s, row %d: %v", s.shard, i, err)
		}
		rest[i].Position = uint64(i)
	}
	for len(rest) > 0 {
		n := 1
		for n < len(rest) && rest[n].Continuation {
			n++
		}
		if err := p.Add(rest[:n]); err != nil {
			t.Fatalf("%s: %v", s.shard, err)
		}
		rest = rest[n:]
	}
	return p
}

func slotsOf(s *State) (b []byte) {
	for i := range s.accounts.Len() {
		b = s.holds.AppendTo(s.accounts.AppendSlot(b, i), i)
	}
	return b
}

// replay rebuilds every shard from its rows, and the whole bank at each cut, as a restore does. It
// compares the results with the shards and the recorded cuts.
func (b *bank) replay() {
	b.t.Helper()
	for _, id := range b.ids {
		s := b.shards[id].State
		if p := replayed(b.t, s, s.RowCount()); !bytes.Equal(slotsOf(p.state), slotsOf(s)) {
			b.t.Fatalf("the rows of %s lead to other accounts", id)
		}
	}
	for _, c := range b.cuts {
		shards, votes := map[shard.ID]*Replay{}, map[shard.ID][]Vote{}
		for _, id := range b.ids {
			cut, _ := b.shards[id].Cut(c.number)
			shards[id] = replayed(b.t, b.shards[id].State, cut.Rows)
			votes[id] = shards[id].Votes()
		}
		endings := Endings(votes, func(id shard.ID, transfer TransferID) (Commit, bool) {
			o, _ := shards[id].state.Lookup(transfer)
			return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
		})
		restored := cutBooks{balance: map[TransferID]*big.Int{}}
		for id, p := range shards {
			if err := p.End(c.number, endings[id]); err != nil {
				b.t.Fatalf("cut %d of %s: %v", c.number, id, err)
			}
			for i, a := range p.state.accounts.All {
				sum := restored.of(numberKey(p.state.accounts.Number(i), a.Currency))
				sum.Add(sum, a.Balance())
			}
			if back := viaCheckpoint(b.t, p.state); !bytes.Equal(stateBytes(back), stateBytes(p.state)) {
				b.t.Fatalf("%s, restored at cut %d, differs after a restore from its checkpoint", id, c.number)
			}
			was, _ := b.shards[id].Snapshot(c.number)
			is, _ := p.state.Snapshot(c.number)
			if w, i := totalsText(was.Totals), totalsText(is.Totals); w != i {
				b.t.Fatalf("cut %d of %s: restored are %s, were %s", c.number, id, i, w)
			}
		}
		for key := range restored.balance {
			if want := c.of(key); want.Cmp(restored.of(key)) != 0 {
				b.t.Fatalf("cut %d: account %x is restored with %s, had %s", c.number, key, restored.of(key), want)
			}
		}
	}
}

// totalsText formats totals without those that are zero, such as a currency first used after the
// cut.
func totalsText(totals []Total) (text string) {
	for _, t := range totals {
		if t.Customers.Sign() != 0 || t.Bank.Sign() != 0 {
			text += fmt.Sprintf("%s %s %s; ", t.Currency, t.Customers, t.Bank)
		}
	}
	return text
}

func TestReplayDetectsChangedAndMissingRows(t *testing.T) {
	m := open(1, 20)
	m.transfer(testRecord(1, 1, 2, 5))
	m.transfer(testRecord(2, 2, 3, 25))
	m.transfer(testRecord(3, 3, 1, 100)) // refused
	m.prepare(testRecord(4, 1, 12, 5))
	m.finish(testRecord(4, 1, 12, 5), true, ShardFact{Shard: 2, Fact: FactYes})
	m.cancel(testID(5))
	m.transfer(testRecord(6, 1, 2, 1))
	rows := m.Rows(0, int(m.RowCount()))
	run := func(rows []Row) error {
		p := NewReplay(nil, *testGenesis(1, 20))
		for i := range rows {
			if err := p.Add(rows[i : i+1]); err != nil {
				return err
			}
		}
		return nil
	}
	if err := run(rows); err != nil {
		t.Fatal(err)
	}
	for i := range rows {
		if rows[i].State == Aborted {
			continue // an aborted row changes no account
		}
		for name, change := range map[string]func(*Row){
			"amount": func(r *Row) {
				r.Record = edit(r.Record, func(t *Transfer) { t.Amount.Lo++ })
				r.Digest = DigestOf(r.Record)
			},
			"payer": func(r *Row) { r.Record = edit(r.Record, func(t *Transfer) { t.Debit++ }) },
			"link":  func(r *Row) { r.PrevOf[0]++ },
		} {
			other := append([]Row(nil), rows...)
			change(&other[i])
			if err := run(other); err == nil || !strings.Contains(err.Error(), "row") {
				t.Errorf("row %d with another %s: %v", i, name, err)
			}
		}
		if i < len(rows)-1 { // a history without its last row is still valid
			if err := run(append(append([]Row(nil), rows[:i]...), rows[i+1:]...)); err == nil {
				t.Errorf("the replay succeeded without row %d", i)
			}
		}
	}
}

// The shard has lost its side of two transfers that another shard has committed. One pays an
// account whose opening was lost too. The other's payer no longer has the money.
func TestReplayReappliesLostSides(t *testing.T) {
	m := open(2, 20)
	m.transfer(testRecord(1, 11, 12, 20))
	lost := shard.InSeries(shard.Series/2, 7)
	if home, _ := testMap().Shard(lost); home != 2 {
		t.Fatalf("account %s is of %s", lost, home)
	}
	in, out := Operation{testRecord(2, 1, lost, 5)}, Operation{testRecord(3, 11, 1, 3)}
	p := replayed(t, m.State, m.RowCount(), Lost{Operation: in}, Lost{Operation: out})
	if err := p.End(1, nil); err != nil {
		t.Fatal(err)
	}
	s := p.state
	name := s.NameOf(lost)
	if a, _ := s.Account(lost); a.Balance().Int64() != 5 || !strings.HasPrefix(name, "lost-") {
		t.Errorf("%q has %s, want a balance of 5 and a name that begins with lost-", name, a.Balance())
	}
	if a, _ := s.Account(11); a.Balance().Int64() != -3 || !a.Lowered || a.Spendable() != (Amount{}) {
		t.Errorf("account 11 is %+v", a)
	}
	if o, _ := s.Lookup(testID(3)); o.State != Committed {
		t.Errorf("the payment is %s", o.State)
	}
	if lines, _, err := s.Statement(11, 0, nil, 9); err != nil || len(lines) != 3 {
		t.Errorf("%d lines, %v; want 3 lines", len(lines), err)
	}
	if back := viaCheckpoint(t, s); !bytes.Equal(stateBytes(back), stateBytes(s)) {
		t.Error("the state differs after a restore from its checkpoint")
	}
	if again := replayed(t, s, s.RowCount()); !bytes.Equal(slotsOf(again.state), slotsOf(s)) {
		t.Error("a backup of the restored bank leads to other accounts")
	}
}

// C1 is rescued from a server that was cut off before the rest of its cluster was lost. It has
// cancelled one id and prepared different content under another, although C2 has committed both
// transfers. It has also missed the capture of a hold.
func TestRescueFromAPartitionedServer(t *testing.T) {
	left, by := open(1, 20), open(2, 20)
	hold := Transfer{ID: testID(1), Debit: 1, Credit: 11, Amount: Units(15), UserData: 1000, Kind: KindHold}.Record()
	row := left.transfer(hold).Row
	capture := Operation{Transfer{ID: testID(2), Debit: 1, Credit: 11, Amount: Units(10), UserData: row + 1, Kind: KindCapture}.Record()}
	sent := []Operation{capture, {testRecord(3, 2, 11, 5)}, {testRecord(4, 3, 11, 5)}, {testRecord(5, 12, 4, 5)}}
	left.cancel(testID(3))
	left.prepare(testRecord(4, 3, 11, 6)) // other content
	left.prepare(testRecord(5, 12, 4, 5))
	for _, op := range sent {
		by.prepare(op[0])
		if r := by.finish(op[0], true, ShardFact{Shard: 1, Fact: FactYes}); r.State != Committed {
			t.Fatalf("got %+v, want committed", r)
		}
	}
	lost := lostBy(left.State, by.State)
	if len(lost) != 3 || len(lostBy(by.State, left.State)) != 0 {
		t.Fatalf("got %+v, want 3 lost sides, and none in the other direction", lost)
	}
	p, other := replayed(t, left.State, left.RowCount(), lost...), replayed(t, by.State, by.RowCount())
	endings := Endings(map[shard.ID][]Vote{1: p.Votes(), 2: other.Votes()}, func(id shard.ID, transfer TransferID) (Commit, bool) {
		o, _ := map[shard.ID]*Replay{1: p, 2: other}[id].state.Lookup(transfer)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	if err := p.End(1, endings[1]); err != nil {
		t.Fatal(err)
	}
	s := p.state
	wantAccount(t, s, 1, 10, 5, 0, 0)
	wantAccount(t, s, 2, 15, 15, 0, 0)
	wantAccount(t, s, 3, 15, 15, 0, 0)
	wantAccount(t, s, 4, 25, 25, 0, 0)
	for _, op := range sent {
		if o, _ := s.Lookup(op.ID()); o.State != Committed || !o.Operation().Same(op) {
			t.Errorf("%s is %+v, want committed with its original content", op.ID(), o)
		}
	}
	if back := viaCheckpoint(t, s); !bytes.Equal(stateBytes(back), stateBytes(s)) {
		t.Error("the state differs after a restore from its checkpoint")
	}
	if again := replayed(t, s, s.RowCount()); !bytes.Equal(slotsOf(again.state), slotsOf(s)) {
		t.Error("a backup of the restored bank leads to other accounts")
	}
}
