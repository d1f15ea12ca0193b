package ledger

import (
	"fmt"
	"math/big"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// onceIndex fails the test if an id is put twice, which the on-disk index does not allow.
type onceIndex struct {
	memoryIndex
	t failer
}

func (x *onceIndex) Put(id TransferID, position uint64) {
	_, twice := x.Get(id)
	require.False(x.t, twice, "id %s is put twice", id)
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
		require.NoError(t, rest[i].Decode(s.RawRows(uint64(i), 1)), "%s, row %d", s.shard, i)
		rest[i].Position = uint64(i)
	}
	for len(rest) > 0 {
		n := 1
		for n < len(rest) && rest[n].Continuation {
			n++
		}
		require.NoError(t, p.Add(rest[:n]), "%s", s.shard)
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
		require.Equal(b.t, slotsOf(s), slotsOf(replayed(b.t, s, s.RowCount()).state), "the rows of %s lead to other accounts", id)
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
			require.NoError(b.t, p.End(c.number, endings[id]), "cut %d of %s", c.number, id)
			for i, a := range p.state.accounts.All {
				sum := restored.of(numberKey(p.state.accounts.Number(i), a.Currency))
				sum.Add(sum, a.Balance())
			}
			back := viaCheckpoint(b.t, p.state)
			require.Equal(b.t, stateBytes(p.state), stateBytes(back), "%s, restored at cut %d, differs after a restore from its checkpoint", id, c.number)
			was, _ := b.shards[id].Snapshot(c.number)
			is, _ := p.state.Snapshot(c.number)
			require.Equal(b.t, totalsText(was.Totals), totalsText(is.Totals), "cut %d of %s", c.number, id)
		}
		for key := range restored.balance {
			wantBig(b.t, c.of(key), restored.of(key), "cut %d, account %x", c.number, key)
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
	m.transfer(transfer{id: 1, from: 1, to: 2, amount: 5}.record())
	m.transfer(transfer{id: 2, from: 2, to: 3, amount: 25}.record())
	m.transfer(transfer{id: 3, from: 3, to: 1, amount: 100}.record()) // refused
	m.prepare(transfer{id: 4, from: 1, to: 12, amount: 5}.record())
	m.finish(transfer{id: 4, from: 1, to: 12, amount: 5}.record(), true, ShardFact{Shard: 2, Fact: FactYes})
	m.cancel(testID(5))
	m.transfer(transfer{id: 6, from: 1, to: 2, amount: 1}.record())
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

	// The history replays as it is, but not if any row is changed or left out.
	require.NoError(t, run(rows))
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
			err := run(other)
			require.ErrorContains(t, err, "row", "row %d with another %s", i, name)
		}
		if i < len(rows)-1 { // a history without its last row is still valid
			require.Error(t, run(append(append([]Row(nil), rows[:i]...), rows[i+1:]...)), "the replay succeeded without row %d", i)
		}
	}
}

// The shard has lost its side of two transfers that another shard has committed. One pays an
// account whose opening was lost too. The other's payer no longer has the money.
func TestReplayReappliesLostSides(t *testing.T) {
	m := open(2, 20)
	m.transfer(transfer{id: 1, from: 11, to: 12, amount: 20}.record())
	lost := shard.InSeries(shard.Series/2, 7)
	home, _ := testMap().Shard(lost)
	require.Equal(t, shard.ID(2), home)
	in := Operation{transfer{id: 2, from: 1, to: lost, amount: 5}.record()}
	out := Operation{transfer{id: 3, from: 11, to: 1, amount: 3}.record()}
	p := replayed(t, m.State, m.RowCount(), Lost{Operation: in}, Lost{Operation: out})
	require.NoError(t, p.End(1, nil))
	s := p.state

	// The lost account is opened under a new name, and is paid.
	name := s.NameOf(lost)
	a, _ := s.Account(lost)
	require.Equal(t, int64(5), a.Balance().Int64())
	require.True(t, strings.HasPrefix(name, "lost-"), "the name is %q", name)

	// The payer is overdrawn, and its statement has the payment.
	a, _ = s.Account(11)
	require.Equal(t, int64(-3), a.Balance().Int64())
	require.True(t, a.Lowered)
	require.Zero(t, a.Spendable())
	o, _ := s.Lookup(testID(3))
	require.Equal(t, Committed, o.State)
	lines, _, err := s.Statement(11, 0, nil, 9)
	require.NoError(t, err)
	require.Len(t, lines, 3)

	// The restored shard survives a checkpoint and another restore.
	back := viaCheckpoint(t, s)
	require.Equal(t, stateBytes(s), stateBytes(back), "the state differs after a restore from its checkpoint")
	again := replayed(t, s, s.RowCount())
	require.Equal(t, slotsOf(s), slotsOf(again.state), "a backup of the restored bank leads to other accounts")
}

// C1 is rescued from a server that was cut off before the rest of its cluster was lost. It has
// cancelled one id and prepared different content under another, although C2 has committed both
// transfers. It has also missed the capture of a hold.
func TestRescueFromAPartitionedServer(t *testing.T) {
	left, by := open(1, 20), open(2, 20)
	hold := Transfer{ID: testID(1), Debit: 1, Credit: 11, Amount: Units(15), UserData: 1000, Kind: KindHold}.Record()
	row := left.transfer(hold).Row
	capture := Operation{Transfer{ID: testID(2), Debit: 1, Credit: 11, Amount: Units(10), UserData: row + 1, Kind: KindCapture}.Record()}
	sent := []Operation{
		capture,
		{transfer{id: 3, from: 2, to: 11, amount: 5}.record()},
		{transfer{id: 4, from: 3, to: 11, amount: 5}.record()},
		{transfer{id: 5, from: 12, to: 4, amount: 5}.record()},
	}
	left.cancel(testID(3))
	left.prepare(transfer{id: 4, from: 3, to: 11, amount: 6}.record()) // other content
	left.prepare(transfer{id: 5, from: 12, to: 4, amount: 5}.record())

	// C2 commits all four transfers.
	for _, op := range sent {
		by.prepare(op[0])
		require.Equal(t, Committed, by.finish(op[0], true, ShardFact{Shard: 1, Fact: FactYes}).State, "transfer %s", op.ID())
	}

	// C1 has lost its side of three. It still has its vote on the fourth.
	lost := lostBy(left.State, by.State)
	require.Len(t, lost, 3)
	require.Empty(t, lostBy(by.State, left.State))
	p, other := replayed(t, left.State, left.RowCount(), lost...), replayed(t, by.State, by.RowCount())
	endings := Endings(map[shard.ID][]Vote{1: p.Votes(), 2: other.Votes()}, func(id shard.ID, transfer TransferID) (Commit, bool) {
		o, _ := map[shard.ID]*Replay{1: p, 2: other}[id].state.Lookup(transfer)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	require.NoError(t, p.End(1, endings[1]))

	// After the rescue, C1 has committed all four, with their original content.
	s := p.state
	wantAccount(t, s, 1, amounts{balance: 10, spendable: 5})
	wantAccount(t, s, 2, amounts{balance: 15, spendable: 15})
	wantAccount(t, s, 3, amounts{balance: 15, spendable: 15})
	wantAccount(t, s, 4, amounts{balance: 25, spendable: 25})
	for _, op := range sent {
		o, _ := s.Lookup(op.ID())
		require.Equal(t, Committed, o.State, "transfer %s", op.ID())
		require.True(t, o.Operation().Same(op), "transfer %s", op.ID())
	}

	// The rescued shard survives a checkpoint and another restore.
	back := viaCheckpoint(t, s)
	require.Equal(t, stateBytes(s), stateBytes(back), "the state differs after a restore from its checkpoint")
	again := replayed(t, s, s.RowCount())
	require.Equal(t, slotsOf(s), slotsOf(again.state), "a backup of the restored bank leads to other accounts")
}
