package ledger

import (
	"encoding/binary"
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// testMap is the map of most tests: C1 1-10, C2 11-20, C3 21-30.
func testMap() shard.Map { return mapOf(3) }

// mapOf returns a map of n shards with ten accounts each.
func mapOf(n int) shard.Map {
	var ranges []shard.Assignment
	for i := range shard.Account(n) {
		ranges = append(ranges, shard.Assignment{Shard: shard.ID(i + 1), Range: shard.Range{First: 10*i + 1, Last: 10*i + 10}})
	}
	m, err := shard.NewMap(ranges)
	if err != nil {
		panic(err)
	}
	return m
}

func testGenesis(id shard.ID, balance uint64) *Genesis {
	return &Genesis{Bank: [16]byte{7}, Shard: id, Map: testMap(), Members: []uint64{1 << 32, 2 << 32, 3 << 32}, OpeningBalance: balance, BankAccounts: 3}
}

func testID(n uint64) TransferID {
	var id TransferID
	binary.BigEndian.PutUint64(id[8:], n)
	return id
}

// edit returns a copy of r with change applied to its fields.
func edit(r Record, change func(*Transfer)) Record {
	t := TransferOf(&r)
	change(&t)
	return t.Record()
}

// transfer describes a plain transfer.
type transfer struct {
	id       uint64
	from, to shard.Account
	amount   uint64
}

func (x transfer) record() Record {
	return Transfer{ID: testID(x.id), Debit: x.from, Credit: x.to, Amount: Units(x.amount)}.Record()
}

// machine applies commands one entry at a time.
type machine struct {
	*State
	next    uint64
	version shard.Version // of its commands
}

// open returns a shard of testMap after GENESIS, with the given balance in every account.
func open(id shard.ID, balance uint64) *machine { return openIn(testMap(), id, balance) }

// openIn is open for a bank with another map.
func openIn(placement shard.Map, id shard.ID, balance uint64) *machine {
	m, g := &machine{State: New(id), next: 1}, testGenesis(id, balance)
	g.Map = placement
	m.do(Command{Kind: CmdGenesis, Genesis: g})
	return m
}

// do applies one entry and returns its first result.
func (m *machine) do(c ...Command) Result {
	for i := range c {
		c[i].Version = m.version
	}
	rs := m.Apply(m.next, 1, &Entry{Proposer: 1 << 32, Seq: m.next, TimeNs: int64(m.next), Commands: c})
	m.next++
	return rs[0]
}

func (m *machine) transfer(r Record) Result {
	return m.do(Command{Kind: CmdTransfer, Records: []Record{r}})
}

func (m *machine) prepare(r Record) Result {
	return m.do(Command{Kind: CmdPrepare, Records: []Record{r}, Digests: []Digest{DigestOf(r)}})
}

func (m *machine) finish(r Record, commit bool, facts ...ShardFact) Result {
	return m.do(Command{Kind: CmdFinish, Finishes: []Finish{{
		ID: r.ID(), Digest: DigestOf(r), Commit: commit, Reason: ReasonTimedOut, Facts: facts,
	}}})
}

func (m *machine) poison(r Record, why Reason) Result {
	return m.do(Command{Kind: CmdPoison, Poisons: []Poison{{ID: r.ID(), Digest: DigestOf(r), Reason: why}}})
}

func (m *machine) cancel(id TransferID) Result {
	return m.do(Command{Kind: CmdCancel, Cancels: []TransferID{id}})
}

// stateBytes encodes a state and its history, so that tests can compare states.
func stateBytes(s *State) []byte {
	b := s.appendHead(nil, s.RowCount())
	for i := range s.accounts.Len() {
		b = s.holds.AppendTo(s.accounts.AppendSlot(b, i), i)
	}
	for n := range s.prepared.all {
		b = n.appendTo(b)
	}
	b, err := binary.Append(b, binary.LittleEndian, s.Rows(0, int(s.RowCount())))
	if err != nil {
		panic(err)
	}
	return b
}

// viaCheckpoint takes a full checkpoint of s, and returns the state restored from it.
func viaCheckpoint(t failer, s *State) *State {
	t.Helper()
	dirtyPages(s)
	f := s.Freeze()
	for !f.Step(100) {
	}
	back := restoreFrom(t, s, f.Rows, pagesOfCheckpoints{}.take(f))
	dirtyPages(back) // the pages are not kept
	return back
}

// dirtyPages makes the next checkpoint save every page.
func dirtyPages(s *State) {
	for slot := 0; slot < s.accounts.Len(); slot += accounts.PageSlots {
		s.accounts.Edit(slot)
	}
}

// amounts are the expected amounts of an account.
type amounts struct {
	balance               int64
	spendable             uint64
	pendingOut, pendingIn uint64
}

// wantAccount checks posted balance, spendable and the pending sums.
func wantAccount(t *testing.T, s *State, a shard.Account, want amounts) {
	t.Helper()
	acc, ok := s.Account(a)
	require.True(t, ok, "account %d does not exist", a)
	require.Equal(t, want.balance, acc.Balance().Int64(), "balance of account %d", a)
	require.Equal(t, Units(want.spendable), acc.Spendable(), "spendable amount of account %d", a)
	require.Equal(t, Units(want.pendingOut), acc.DebitsPending, "pending debits of account %d", a)
	require.Equal(t, Units(want.pendingIn), acc.CreditsPending, "pending credits of account %d", a)
}

// wantBig is require.Equal for big numbers, which can be equal with different representations.
func wantBig(t failer, want, got *big.Int, message ...any) {
	if want.Cmp(got) != 0 {
		t.Helper()
		require.Equal(t, want.String(), got.String(), message...)
	}
}

// wantList is require.Equal for lists in which nil and empty mean the same.
func wantList[T comparable](t failer, want, got []T, message ...any) {
	if !slices.Equal(want, got) {
		t.Helper()
		require.Equal(t, want, got, message...)
	}
}

// accountSize is the size in bytes of a founding account's fields in a checkpoint page. slotSize
// also includes the account's last row and its number of holds.
const accountSize, slotSize = 106, 118

// lostBy is LostBy for a shard of which all rows have survived.
func lostBy(of, by *State) []Lost {
	return LostBy(Survivor{Shard: of.Shard(), State: of, Rows: of.RowCount()}, by, by.Table())
}
