package ledger

import (
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// naive is the reference model of one shard of testMap. It implements the ledger's transition table
// a second time, with maps and big integers, for clarity instead of speed.
type naive struct {
	self shard.ID
	acc  map[shard.Account]*naiveAccount
	ids  map[TransferID]*naiveOutcome
	// The state of audits: the highest allocated number, the epoch, and each number's status.
	allocated, epoch uint32
	numbers          map[uint32]ResultCode
	rows             uint64                   // the length of the history
	votes            map[uint64]*naiveOutcome // by the position of their rows
}

type naiveAccount struct {
	debits, credits, out, in *big.Int
	pending                  int
}

type naiveOutcome struct {
	state                   TransferState
	record                  Record
	digest                  Digest
	hasRecord, cross, isAny bool
	reason                  Reason
	account                 shard.Account
	available               *big.Int
	epoch                   uint32 // the audit epoch of the vote, and later of the commit
}

func newNaive(self shard.ID, balance int64) *naive {
	n := &naive{self: self, acc: map[shard.Account]*naiveAccount{}, ids: map[TransferID]*naiveOutcome{}, numbers: map[uint32]ResultCode{}, rows: 1, votes: map[uint64]*naiveOutcome{}}
	r, _ := testMap().Range(self)
	for a := r.First; a <= r.Last; a++ {
		n.acc[a] = &naiveAccount{debits: new(big.Int), credits: big.NewInt(balance), out: new(big.Int), in: new(big.Int)}
	}
	return n
}

func (n *naive) where(a shard.Account) shard.ID { id, _ := testMap().Shard(a); return id } // 0: nowhere

func (a *naiveAccount) spendable() *big.Int {
	v := new(big.Int).Sub(a.credits, a.debits)
	return v.Sub(v, a.out)
}

func sumOf(ns ...*big.Int) *big.Int {
	s := new(big.Int)
	for _, x := range ns {
		s.Add(s, x)
	}
	return s
}

// submit models CmdPrepare, or CmdTransfer if digest is nil.
func (n *naive) submit(r Record, digest *Digest, settled bool) (ResultCode, *naiveOutcome) {
	ds, cs := n.where(TransferOf(&r).Debit), n.where(TransferOf(&r).Credit)
	local := 0
	for _, s := range []shard.ID{ds, cs} {
		if s == n.self {
			local++
		}
	}
	if Check(Operation{r}) != ReasonNone {
		return ResultNoEffect, nil
	}
	if o := n.ids[r.ID()]; o != nil {
		same := o.isAny || o.hasRecord && o.record == r || !o.hasRecord && o.digest == DigestOf(r)
		if !same {
			return ResultConflict, nil
		}
		return ResultState, o
	}
	if digest != nil && local != 1 || digest == nil && (ds != 0 && ds != n.self || cs != 0 && cs != n.self) {
		return ResultNoEffect, nil
	}
	o := &naiveOutcome{record: r, hasRecord: true, cross: digest != nil, digest: DigestOf(r), state: Committed, available: new(big.Int), epoch: n.epoch}
	if o.cross {
		o.state = Prepared
	}
	d, c, amount, limit := n.acc[TransferOf(&r).Debit], n.acc[TransferOf(&r).Credit], TransferOf(&r).Amount.Big(), MaxAmount.Big()
	refuse := func(why Reason, a shard.Account) { o.state, o.reason, o.account = Aborted, why, a }
	switch {
	case ds == 0:
		refuse(ReasonNoAccount, TransferOf(&r).Debit)
	case cs == 0:
		refuse(ReasonNoAccount, TransferOf(&r).Credit)
	case TransferOf(&r).Currency != 0 && d != nil:
		refuse(ReasonBadCurrency, TransferOf(&r).Debit)
	case TransferOf(&r).Currency != 0:
		refuse(ReasonBadCurrency, TransferOf(&r).Credit)
	case d != nil && d.spendable().Cmp(amount) < 0:
		if d.pending > 0 && !settled {
			return ResultDefer, nil
		}
		refuse(ReasonInsufficientFunds, TransferOf(&r).Debit)
		o.available = d.spendable()
	case d != nil && sumOf(d.debits, d.out, amount).Cmp(limit) > 0:
		refuse(ReasonOverflow, TransferOf(&r).Debit)
	case c != nil && sumOf(c.credits, c.in, amount).Cmp(limit) > 0:
		refuse(ReasonOverflow, TransferOf(&r).Credit)
	case o.cross && d != nil:
		d.out.Add(d.out, amount)
		d.pending++
	case o.cross:
		c.in.Add(c.in, amount)
		c.pending++
	default:
		d.debits.Add(d.debits, amount)
		c.credits.Add(c.credits, amount)
	}
	n.ids[r.ID()], n.votes[n.rows] = o, o
	n.rows++
	return ResultState, o
}

// tombstone models CmdPoison, or CmdCancel if isAny is set.
func (n *naive) tombstone(id TransferID, digest Digest, isAny bool, why Reason) (ResultCode, *naiveOutcome) {
	if o := n.ids[id]; o != nil {
		if !isAny && !o.isAny && o.digest != digest {
			return ResultConflict, nil
		}
		return ResultState, o
	}
	n.rows++
	n.ids[id] = &naiveOutcome{state: Aborted, reason: why, digest: digest, isAny: isAny, available: new(big.Int), epoch: n.epoch}
	return ResultState, n.ids[id]
}

func (n *naive) finish(f *Finish) (ResultCode, *naiveOutcome) {
	has := func(s shard.ID, kinds ...Fact) bool {
		return slices.ContainsFunc(f.Facts, func(x ShardFact) bool {
			return (s == 0 || x.Shard == s) && slices.Contains(kinds, x.Fact)
		})
	}
	o := n.ids[f.ID]
	switch {
	case o == nil && f.Commit:
		return ResultUnknownHere, nil
	case o == nil && has(0, FactAborted):
		return n.tombstone(f.ID, f.Digest, false, f.Reason)
	case o == nil:
		return ResultNoEffect, nil
	case !o.isAny && o.digest != f.Digest:
		return ResultConflict, nil
	case o.state != Prepared:
		return ResultState, o
	}
	other := n.where(TransferOf(&o.record).Debit)
	if other == n.self {
		other = n.where(TransferOf(&o.record).Credit)
	}
	commit := has(other, FactYes, FactCommitted) || has(n.self, FactCommitted)
	abort := has(other, FactAborted) || has(n.self, FactAborted)
	if f.Commit && !commit || !f.Commit && !abort {
		return ResultNoEffect, nil
	}
	n.rows++
	amount := TransferOf(&o.record).Amount.Big()
	d, c := n.acc[TransferOf(&o.record).Debit], n.acc[TransferOf(&o.record).Credit]
	if d != nil {
		d.pending--
		d.out.Sub(d.out, amount)
	} else {
		c.pending--
		c.in.Sub(c.in, amount)
	}
	o.state, o.reason = Aborted, f.Reason
	if f.Commit {
		o.state, o.reason = Committed, ReasonNone
		for _, x := range f.Facts {
			if (x.Shard == n.self || x.Shard == other) && (x.Fact == FactYes || x.Fact == FactCommitted) {
				o.epoch = max(o.epoch, x.Epoch)
			}
		}
		if o.epoch > n.epoch {
			n.cut(o.epoch, ResultVoid)
		}
		if d != nil {
			d.debits.Add(d.debits, amount)
		} else {
			c.credits.Add(c.credits, amount)
		}
	}
	return ResultState, o
}

// cut begins a new epoch, as a BARRIER or a FINISH from a later epoch does.
func (n *naive) cut(number uint32, code ResultCode) {
	if n.numbers[n.epoch] == ResultWithholding {
		n.numbers[n.epoch] = ResultVoid
	}
	n.epoch, n.numbers[number] = number, code
}

func (n *naive) audit(kind CommandKind, number uint32) ResultCode {
	switch {
	case kind == CmdAllocate:
		n.allocated = max(n.allocated, n.epoch) + 1
		return ResultAllocated
	case number == 0 || number > n.epoch && (kind != CmdBarrier || number > n.allocated):
		return ResultNoEffect
	case kind == CmdBarrier && number > n.epoch:
		n.cut(number, ResultWithholding)
	case n.numbers[number] == ResultWithholding && kind == CmdVoid:
		n.numbers[number] = ResultVoid
	case n.numbers[number] == ResultWithholding && kind == CmdRelease:
		n.numbers[number] = ResultReleased
	}
	if n.numbers[number] == 0 {
		return ResultVoid
	}
	return n.numbers[number]
}

// compareAudits checks the epoch and every snapshot that the state still knows.
func (n *naive) compareAudits(t failer, s *State) {
	t.Helper()
	held := uint32(0)
	if n.numbers[n.epoch] == ResultWithholding {
		held = n.epoch
	}
	require.Equal(t, n.epoch, s.Epoch())
	require.Equal(t, held, s.Withholding())
	equity, _ := s.Account(shard.World)
	for number := uint32(0); number <= n.epoch; number++ {
		got, ok := s.Snapshot(number)
		if !ok {
			continue
		}
		want := new(big.Int).Neg(equity.Balance())
		for _, o := range n.ids {
			if o.state != Committed || !o.cross || o.epoch >= number {
				continue
			}
			if n.where(TransferOf(&o.record).Debit) == n.self {
				want.Sub(want, TransferOf(&o.record).Amount.Big())
			} else {
				want.Add(want, TransferOf(&o.record).Amount.Big())
			}
		}
		wantBig(t, want, got.Totals[0].Customers, "snapshot %d", number)
		sum, accounts := [2]big.Int{}, uint64(0)
		for from := new(ClosingPlace); from != nil; {
			var list []Named
			list, from, _ = s.Closing(number, *from, 2)
			for _, a := range list {
				sum[totalsIndex(a.Bank)].Add(&sum[totalsIndex(a.Bank)], a.Balance())
				accounts += uint64(1 - totalsIndex(a.Bank))
			}
		}
		wantBig(t, want, &sum[0], "snapshot %d", number)
		wantBig(t, got.Totals[0].Bank, &sum[1], "snapshot %d", number)
		require.Equal(t, got.Accounts, accounts, "snapshot %d", number)
	}
}

// drawCommand returns a random command with one item. choose(n) must return a number in [0, n).
func drawCommand(choose func(n int) int) Command {
	accounts := []shard.Account{1, 2, 3, 10, 11, 12, 21, 30, 31, 0}
	amounts := []Amount{Units(1), Units(2), Units(3), Units(5), Units(7), Units(10), Units(11), Units(100), {}, MaxMoved, {Hi: 1 << 32}}
	// pick returns an index below all, and usually below common.
	pick := func(common, all int) int {
		if choose(8) > 0 {
			return choose(common)
		}
		return choose(all)
	}
	t := Transfer{
		ID: testID(uint64(choose(24)) + 1), Debit: accounts[pick(7, len(accounts))], Credit: accounts[pick(7, len(accounts))],
		Amount: amounts[pick(6, len(amounts))],
	}
	flags := Flags(0)
	switch choose(32) {
	case 0:
		flags = FlagLinked
	case 1:
		t.Currency = 2
	case 2:
		t.Code = 1
	case 3, 4, 5, 6:
		kind := []CommandKind{CmdAllocate, CmdBarrier, CmdVoid, CmdRelease}[choose(4)]
		c := Command{Kind: kind, Numbers: []uint32{0}}
		if kind != CmdAllocate {
			c.Numbers[0] = uint32(choose(24))
		}
		return c
	}
	r := t.Record()
	r[62] = byte(flags)
	settled := shard.Account(0)
	if choose(3) == 0 {
		settled = t.Debit
	}
	switch choose(8) {
	case 0, 1:
		return Command{Kind: CmdTransfer, Settled: settled, Records: []Record{r}}
	case 2, 3, 4:
		return Command{Kind: CmdPrepare, Settled: settled, Records: []Record{r}, Digests: []Digest{DigestOf(r)}}
	case 5:
		return Command{Kind: CmdPoison, Poisons: []Poison{{ID: r.ID(), Digest: DigestOf(r), Reason: ReasonTimedOut}}}
	case 6:
		return Command{Kind: CmdCancel, Cancels: []TransferID{r.ID()}}
	}
	f := Finish{ID: r.ID(), Digest: DigestOf(r), Commit: choose(2) == 0, Reason: ReasonCancelled}
	for range choose(4) {
		f.Facts = append(f.Facts, ShardFact{Shard: shard.ID(choose(3) + 1), Fact: Fact(choose(4)), Epoch: uint32(choose(12))})
	}
	if choose(2) == 0 {
		return Command{Kind: CmdFinishVotes, Votes: []FinishVotes{{First: uint64(choose(32)), Count: 1, Facts: f.Facts}}}
	}
	return Command{Kind: CmdFinish, Finishes: []Finish{f}}
}

// useKnownDigest gives a FINISH the digest that is stored under its id. Otherwise nearly every
// random FINISH of a known id would be a conflict.
func (n *naive) useKnownDigest(c *Command) {
	if c.Kind == CmdFinish {
		if o := n.ids[c.Finishes[0].ID]; o != nil {
			c.Finishes[0].Digest = o.digest
		}
	}
}

// apply is the reference's Apply for one command with one item.
func (n *naive) apply(c *Command) (ResultCode, *naiveOutcome) {
	switch c.Kind {
	case CmdTransfer:
		return n.submit(c.Records[0], nil, c.Settled != 0)
	case CmdPrepare:
		return n.submit(c.Records[0], &c.Digests[0], c.Settled != 0)
	case CmdPoison:
		return n.tombstone(c.Poisons[0].ID, c.Poisons[0].Digest, false, c.Poisons[0].Reason)
	case CmdCancel:
		return n.tombstone(c.Cancels[0], Digest{}, true, ReasonCancelled)
	case CmdFinish:
		return n.finish(&c.Finishes[0])
	case CmdFinishVotes:
		o := n.votes[c.Votes[0].First]
		if o == nil || o.state != Prepared {
			return ResultNoEffect, nil
		}
		return n.finish(&Finish{ID: o.record.ID(), Digest: o.digest, Commit: true, Facts: c.Votes[0].Facts})
	case CmdAllocate, CmdBarrier, CmdVoid, CmdRelease:
		return n.audit(c.Kind, c.Numbers[0]), nil
	}
	panic("unreachable: command kind")
}

type failer interface {
	Helper()
	require.TestingT
}

// compare checks a result and the whole state against the reference.
func (n *naive) compare(t failer, s *State, c *Command, got Result, code ResultCode, want *naiveOutcome) {
	t.Helper()
	require.Equal(t, code, got.Code, "%+v", c)
	if want != nil {
		require.Equal(t, want.state, got.State, "%+v", c)
		require.Equal(t, want.reason, got.Reason, "%+v", c)
		require.Equal(t, want.epoch, got.Epoch, "%+v", c)
		if want.state == Aborted {
			require.Equal(t, want.account, got.Account, "%+v", c)
			wantBig(t, want.available, got.Available.Big(), "%+v", c)
		}
	}
	n.compareAudits(t, s)
	total, pending := new(big.Int), 0
	for a, w := range n.acc {
		is, ok := s.Account(a)
		require.True(t, ok, "account %d after %+v", a, c)
		wantBig(t, w.debits, is.DebitsPosted.Big(), "account %d after %+v", a, c)
		wantBig(t, w.credits, is.CreditsPosted.Big(), "account %d after %+v", a, c)
		wantBig(t, w.out, is.DebitsPending.Big(), "account %d after %+v", a, c)
		wantBig(t, w.in, is.CreditsPending.Big(), "account %d after %+v", a, c)
		require.Len(t, s.PreparedOn(a), w.pending, "account %d after %+v", a, c)
		require.GreaterOrEqual(t, w.spendable().Sign(), 0, "account %d after %+v", a, c)
		total.Add(total, is.Balance())
		pending += w.pending
	}
	require.Equal(t, pending, s.PreparedCount(), "%+v", c)
	require.Zero(t, s.Negative(), "%+v", c)
	wantBig(t, total, s.Total(), "%+v", c)
	// Conservation: only committed cross-shard transfers change the shard's opening total.
	equity, _ := s.Account(shard.World)
	expected := new(big.Int).Neg(equity.Balance())
	for _, o := range n.ids {
		if o.state == Committed && o.cross {
			if n.where(TransferOf(&o.record).Debit) == n.self {
				expected.Sub(expected, TransferOf(&o.record).Amount.Big())
			} else {
				expected.Add(expected, TransferOf(&o.record).Amount.Big())
			}
		}
	}
	wantBig(t, expected, total, "%+v", c)
}

// runAgainstModel applies random commands to a State and to the reference, and compares them after
// each. Finally it checks that the state survives a checkpoint.
func runAgainstModel(t failer, steps int, choose func(n int) int) {
	m, ref := open(1, 10), newNaive(1, 10)
	for range steps {
		c := drawCommand(choose)
		if choose(8) > 0 {
			ref.useKnownDigest(&c)
		}
		got := m.do(c)
		code, want := ref.apply(&c)
		ref.compare(t, m.State, &c, got, code, want)
	}
	back := viaCheckpoint(t, m.State)
	require.Equal(t, stateBytes(m.State), stateBytes(back), "the state of a checkpoint differs")
}

func TestAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		steps := rapid.IntRange(1, 150).Draw(t, "steps")
		runAgainstModel(t, steps, func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") })
	})
}

// FuzzAgainstModel takes its random choices from the fuzzer's input.
func FuzzAgainstModel(f *testing.F) {
	f.Add([]byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
	f.Add(slices.Repeat([]byte{7, 3, 31, 200, 64, 5, 1}, 60))
	f.Fuzz(func(t *testing.T, data []byte) {
		at := 0
		choose := func(n int) int {
			at++
			return int(data[(at-1)%len(data)]) % n
		}
		if len(data) == 0 {
			return
		}
		runAgainstModel(t, min(len(data)/8+1, 200), choose)
	})
}
