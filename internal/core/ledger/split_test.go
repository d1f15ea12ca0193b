package ledger

import (
	"fmt"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// twins sends the same requests to a bank that splits and to one that never does.
type twins struct {
	t            *testing.T
	rng          *rand.Rand
	whole, grown *world
	customers    []shard.Account
	last         uint64 // the last id used
	holds        []Record
	payments     []Operation
	metadata     map[shard.Account]string
	erased       []string
}

func (b *twins) both(f func(w *world)) { f(b.whole); f(b.grown) }

func pickFrom[T any](rng *rand.Rand, list []T) T { return list[rng.IntN(len(list))] }

func (b *twins) account() shard.Account {
	if b.rng.IntN(5) == 0 {
		return shard.World + shard.Account(b.rng.IntN(2))
	}
	return pickFrom(b.rng, b.customers)
}

func (b *twins) part() Transfer {
	return Transfer{ID: testID(b.last), Debit: b.account(), Credit: b.account(), Amount: Units(1 + b.rng.Uint64N(40))}
}

func (b *twins) send(op Operation) {
	if b.rng.IntN(3) == 0 {
		op = op.WithText(fmt.Sprintf("<text %s>", op.ID()))
	}
	b.payments = append(b.payments, op)
	b.both(func(w *world) { w.start(op) })
}

func (b *twins) step() {
	b.last++
	b.both(func(w *world) { w.now++ })
	switch n := b.rng.IntN(20); {
	case n < 7:
		var op Operation
		for range 1 + b.rng.IntN(2)*b.rng.IntN(4) {
			op = append(op, b.part().Record())
		}
		b.send(Link(op...))
	case n < 8:
		t := b.part()
		t.Amount, t.All = Amount{}, true
		b.send(Operation{t.Record()})
	case n < 10:
		t := b.part()
		t.Kind, t.UserData = KindHold, uint64(b.whole.now)+b.rng.Uint64N(80)
		b.holds = append(b.holds, t.Record())
		b.send(Operation{t.Record()})
	case n < 12 && len(b.holds) > 0:
		b.useHold(TransferOf(&b.holds[b.rng.IntN(len(b.holds))]))
	case n < 14 && len(b.payments) > 0:
		payment := pickFrom(b.rng, b.payments)
		amounts := slices.Repeat([]Amount{Units(1 + b.rng.Uint64N(15))}, len(payment.Parts()))
		if op, reason := NewRefund(testID(b.last), payment, amounts); reason == ReasonNone {
			b.send(op)
		}
	case n < 15:
		b.openOrChange()
	case n < 16 && len(b.payments) > 0:
		b.eraseText(pickFrom(b.rng, b.payments))
	case len(b.whole.open) > 0:
		id, family := pickFrom(b.rng, b.whole.openIDs()), shard.ID(1+b.rng.IntN(2))
		b.both(func(w *world) { w.advance(id, family) })
	}
}

func (b *twins) eraseText(op Operation) {
	if _, open := b.whole.open[op.ID()]; op.Text() != "" && !open {
		b.erased = append(b.erased, op.Text())
		b.both(func(w *world) { w.everywhere(EraseText(op.ID())) })
	}
}

// useHold captures from a hold, releases it, or lets every shard expire what is due.
func (b *twins) useHold(h Transfer) {
	n, capture, fee := b.rng.IntN(4), b.part(), b.part()
	capture.Debit, capture.Kind, capture.Amount = h.Debit, KindCapture, Units(1+b.rng.Uint64N(h.Amount.Lo))
	b.both(func(w *world) {
		if h.Debit.OfBank() {
			return
		}
		switch hold, ok := w.home(h.Debit).Hold(h.ID); {
		case n == 0:
			for _, id := range w.table.Shards() {
				for _, r := range w.shard(id).DueHolds(w.now*1e9, 100) {
					w.do(id, Command{Kind: CmdTransfer, Records: []Record{r}})
				}
			}
		case n == 1:
			w.do(w.home(h.Debit).Shard(), Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: h.ID, Debit: h.Debit, Kind: KindRelease}.Record()}})
		case ok:
			capture.UserData = hold.Row + 1
			w.start(Link([]Record{capture.Record(), fee.Record()}[:n-1]...))
		}
	})
}

func (b *twins) openOrChange() {
	if b.rng.IntN(2) == 0 {
		o := Opening{Name: fmt.Sprintf("u%d:n%d", b.rng.IntN(12), b.last), CreditLine: Units(50)}
		var number shard.Account
		b.both(func(w *world) {
			home := w.home(shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1))
			number = w.do(home.Shard(), changeCommand(o.Change())).Account
		})
		b.customers = append(b.customers, number)
		return
	}
	if b.whole.shards[1].Marks().Level < LevelFacts {
		return
	}
	a, text := b.customers[b.rng.IntN(3)*4], fmt.Sprintf("<metadata %d>", b.last)
	if old := b.metadata[a]; old != "" {
		b.erased = append(b.erased, old)
	}
	b.metadata[a] = text
	b.both(func(w *world) {
		now, _ := w.home(a).Account(a)
		w.do(w.home(a).Shard(), changeCommand(Settings{Account: a, Version: now.Version, CreditLine: Units(b.last), SetsMetadata: true, Metadata: text}.Change()))
		w.everywhere(EraseMetadata(a, now.Version))
	})
}

// netSums holds net amounts. Unlike the separate sums of debits and credits, they do not depend on
// how an operation's parts are divided among shards.
type netSums struct{ balance, pending, held int64 }

func (n *netSums) add(s Sums) {
	n.balance += int64(s.CreditsPosted.Lo - s.DebitsPosted.Lo)
	n.pending += int64(s.CreditsPending.Lo - s.DebitsPending.Lo)
	n.held += int64(s.Held.Lo)
}

// describeAccount describes an account, now and at the past time atNs, by combining the data of all
// shards.
func (w *world) describeAccount(a shard.Account, atNs int64) string {
	var now, then netSums
	var named Named
	var out strings.Builder
	closing, posted := new(big.Int), map[string]int64{}
	for _, id := range w.table.Shards() {
		s := w.shard(id).State
		account, ok := s.Account(a)
		if !ok {
			continue
		}
		now.add(account.Sums)
		if !a.OfBank() {
			named = s.named(s.accounts.Find(a, 0))
			byName, _ := s.Find(named.Name)
			fmt.Fprintf(&out, "%+v %d %q %v", named, byName.Number, s.MetadataOf(&named), s.PreparedOn(a))
			for _, h := range s.HoldsOf(a, math.MaxUint64, MaxHolds) {
				fmt.Fprint(&out, h.ID, h.Rest, h.Reserved, h.End)
			}
		}
		past := s.Rewind([]shard.Account{a})
		_, done, err := s.Archive().Rewind(past, atNs, math.MaxInt, nil)
		require.NoError(w.t, err, "rewind %s on %s", a, id)
		require.True(w.t, done, "rewind %s on %s", a, id)
		then.add(past[0].Sums)
		for _, l := range statementOf(w.t, s, a, 3) {
			amount := int64(l.Amount.Lo)
			if l.Row.State == Committed && !l.Opening {
				posted[fmt.Sprint(l.Row.Record.ID(), l.Row.DateNs())] += amount - 2*amount*int64(flag(l.Debit))
			}
		}
		closing.Add(closing, w.closingBalance(s, a, atNs))
	}
	for key, net := range posted {
		if net == 0 {
			delete(posted, key)
		}
	}
	return fmt.Sprintf("%s now %v, then %v, closing %s, posted %v", out.String(), now, then, closing, posted)
}

func (w *world) closingBalance(s *State, a shard.Account, atNs int64) *big.Int {
	for cursor := ""; ; {
		from, err := s.PeriodCursor(a, 0, cursor)
		require.NoError(w.t, err, "cursor of %s on %s", a, s.shard)
		page, err := s.Archive().Period(from, Period{ToNs: atNs, Lines: 4, Budget: 20})
		require.NoError(w.t, err, "statement of %s on %s", a, s.shard)
		moved := slices.ContainsFunc(page.Lines, func(l StatementLine) bool { return l.Row.Kind == RowMoved })
		require.False(w.t, moved, "the statement of %s on %s shows the split", a, s.shard)
		if page.Next == nil {
			return page.Closing
		}
		cursor = page.Next.String()
	}
}

// pastTotals returns the number of accounts, the sum of customer balances and the sum of company
// balances at the past time atNs.
func (w *world) pastTotals(atNs int64) (sum [3]int64) {
	for _, id := range w.table.Shards() {
		s := w.shard(id)
		tally := s.Count().Tally()
		s.Archive().Subtract(tally, atNs, RowRange{To: s.RowCount()}, math.MaxInt)
		for _, t := range tally.Totals() {
			sum = [3]int64{sum[0] + t.Accounts, sum[1] + t.Customers.Int64(), sum[2] + t.Bank.Int64()}
		}
	}
	return sum
}

// cut takes the cut of an audit on every shard.
func (w *world) cut(number uint32) {
	w.do(w.table.First(), Command{Kind: CmdAllocate, Numbers: []uint32{0}})
	for _, id := range w.table.Shards() {
		w.do(id, Command{Kind: CmdBarrier, Numbers: []uint32{number}})
	}
}

// closing returns the balances at a cut, which may be older than some of the shards.
func (w *world) closing(number uint32) map[shard.Account]int64 {
	balances := map[shard.Account]int64{}
	for _, id := range w.table.Shards() {
		list, _, ok := w.shard(id).Closing(number, ClosingPlace{}, 1000)
		require.True(w.t, ok, "%s lacks cut %d", id, number)
		for _, a := range list {
			balances[a.Number] += a.Balance().Int64()
		}
	}
	maps.DeleteFunc(balances, func(_ shard.Account, balance int64) bool { return balance == 0 })
	return balances
}

// finish finishes all open operations. It then compares the two banks' current state, and their
// balances at each audit cut.
func (b *twins) finish(cuts uint32) {
	for _, id := range b.whole.openIDs() {
		b.both(func(w *world) {
			for family := shard.ID(1); w.open[id] != nil; family = 3 - family {
				w.advance(id, family)
			}
		})
	}
	b.compare()
	for _, id := range b.grown.table.Shards() {
		require.Zero(b.t, b.grown.shard(id).PreparedCount(), "%s still has votes", id)
	}
	for number := range cuts {
		require.Equal(b.t, b.whole.closing(number+1), b.grown.closing(number+1), "cut %d", number+1)
	}
}

func (b *twins) compare() {
	t, atNs := b.t, b.rng.Int64N(b.whole.now+1)*1e9
	for _, a := range append([]shard.Account{shard.World, shard.Fees}, b.customers...) {
		require.Equal(t, b.whole.describeAccount(a, atNs), b.grown.describeAccount(a, atNs), "account %s at %d", a, atNs)
	}
	require.Equal(t, b.whole.pastTotals(atNs), b.grown.pastTotals(atNs), "totals at %d", atNs)
	for _, id := range b.grown.table.Shards() {
		l := b.grown.shard(id)
		p := replayed(t, l.State, l.RowCount())
		require.Equal(t, slotsOf(l.State), slotsOf(p.state), "a replay of %s", id)
		require.Equal(t, l.RowCount(), p.state.RowCount(), "a replay of %s", id)
		back := viaCheckpoint(t, l.State)
		require.Equal(t, stateBytes(l.State), stateBytes(back), "a checkpoint of %s", id)
		require.Equal(t, l.Hash(), back.Hash(), "a checkpoint of %s", id)
		if b.rng.IntN(2) == 0 {
			l.State = back
		}
		for _, r := range l.Rows(0, int(l.RowCount())) {
			require.NotContains(t, b.erased, (Operation{Record{}, r.Record}).Text(), "row %d of %s", r.Position, id)
		}
	}
}

// TestSplitBankEqualsWholeBank splits shards at random moments while transfers are prepared. A
// shard may split twice, and a child may split too. Every account must equal the same account in a
// bank that never split.
func TestSplitBankEqualsWholeBank(t *testing.T) {
	skip.Slow(t)
	seeds := uint64(100)
	if testing.Short() {
		seeds = 25
	}
	for seed := range seeds {
		ok := t.Run(fmt.Sprint(seed), func(t *testing.T) {
			b := &twins{t: t, rng: rand.New(rand.NewPCG(seed, 37)), whole: newWorld(t), grown: newWorld(t), metadata: map[shard.Account]string{}}
			b.customers = []shard.Account{1, 2, 4, 5, 6, 8, 9, 10, 11, 15, 16, 20}
			raise := func(w *world) { w.everywhere(RaiseLevel(LevelFacts)) }
			if seed%4 != 0 {
				b.both(raise)
			}

			// Each round has random steps and an audit. All but the last end with a split.
			for round := range 4 {
				for i := range 20 + b.rng.IntN(50) {
					b.step()
					if i == 15 {
						b.both(func(w *world) { w.cut(uint32(round) + 1) })
					}
				}
				if round < 3 {
					b.both(raise)
					b.grown.split(pickFrom(b.rng, b.grown.table.Shards()))
				}
				if b.rng.IntN(2) == 0 || round == 3 {
					b.compare()
				}
			}
			b.finish(4)
		})
		if !ok {
			return
		}
	}
}
