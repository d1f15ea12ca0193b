package ledger

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// bank is three or four shards and a reference model of their accounts. The reference is computed
// from the operations' records alone, with maps and big integers.
type bank struct {
	t            failer
	ids          []shard.ID
	placement    shard.Map
	shards       map[shard.ID]*machine
	now          int64 // Unix seconds
	names        []Named
	balance      map[TransferID]*big.Int // by numberKey
	line         map[shard.Account]*big.Int
	state        map[shard.Account]AccountState
	currency     map[shard.Account]shard.Currency
	holds        map[TransferID]*Hold
	placed       []TransferID
	last         uint64 // the last id used
	holdsUntil   int64  // no hold expires before this time, as in a restored bank
	pending      []sent
	cuts         []cutBooks
	betweenVotes func() // runs between the votes of two shards; may be nil
}

// sent is an operation that every participant has voted for, and that is not finished.
type sent struct {
	op     Operation
	parts  []shard.ID
	epochs []uint32 // the audit epoch of each vote
}

func newBank(t failer, shards int) *bank {
	b := &bank{
		t: t, placement: mapOf(shards), shards: map[shard.ID]*machine{}, now: 1000, balance: map[TransferID]*big.Int{}, line: map[shard.Account]*big.Int{},
		state: map[shard.Account]AccountState{}, currency: map[shard.Account]shard.Currency{}, holds: map[TransferID]*Hold{},
	}
	for id := shard.ID(1); id <= shard.ID(shards); id++ {
		b.ids, b.shards[id] = append(b.ids, id), openIn(b.placement, id, 20)
		for a := shard.Account(id)*10 - 9; a <= shard.Account(id)*10; a++ {
			b.balanceOf(a, 0).SetInt64(20)
			b.balanceOf(shard.World, 0).Sub(b.balanceOf(shard.World, 0), big.NewInt(20))
		}
	}
	return b
}

func (b *bank) balanceOf(a shard.Account, c shard.Currency) *big.Int {
	key := numberKey(a, c)
	if b.balance[key] == nil {
		b.balance[key] = new(big.Int)
	}
	return b.balance[key]
}

func (b *bank) do(id shard.ID, c Command) Result {
	m := b.shards[id]
	rs := m.Apply(m.next, 1, &Entry{Proposer: 1 << 32, Seq: m.next, TimeNs: b.now * 1e9, Commands: []Command{c}})
	m.next++
	return rs[0]
}

// erase erases an operation's text on every shard. It checks that a lookup no longer returns the
// text, and that no other text has changed.
func (b *bank) erase(id TransferID) {
	texts := func(s *State) (all []string) {
		for _, r := range s.Rows(0, int(s.RowCount())) {
			if !r.Continuation && r.Kind != RowErase && r.Record.ID() != id {
				all = append(all, s.TextOf(&r))
			}
		}
		return all
	}
	for _, home := range b.ids {
		s := b.shards[home].State
		before := texts(s)
		o, known := s.Lookup(id)
		got := b.do(home, Command{Kind: CmdChange, Changes: []Change{EraseText(id)}})
		after, _ := s.Lookup(id)
		require.Equal(b.t, known, got.Code == ResultChanged, "%s without its text", id)
		require.Empty(b.t, after.Operation().Text(), "%s without its text", id)
		require.Equal(b.t, o.State, after.State, "%s without its text", id)
		require.Equal(b.t, before, texts(s), "%s without its text", id)
	}
}

func (b *bank) isDue(end int64) bool { return max(end, b.holdsUntil) <= b.now }

// lapsed reports whether a hold no longer counts against a payment.
func (b *bank) lapsed(h *Hold) bool {
	return b.isDue(h.End) && b.shards[1].Marks().Level >= LevelSafeguards
}

// forgetLapsed removes the lapsed holds that a payment has ended.
func (b *bank) forgetLapsed(id shard.ID) {
	maps.DeleteFunc(b.holds, func(_ TransferID, h *Hold) bool {
		_, ended := b.shards[id].EndedHold(h.ID)
		return ended && b.lapsed(h)
	})
}

// held returns the sum that an account's holds have set aside in the reference.
func (b *bank) held(a shard.Account) *big.Int {
	sum := new(big.Int)
	for _, h := range b.holds {
		if h.Payer == a {
			sum.Add(sum, h.Rest.Big())
		}
	}
	return sum
}

// shouldCommit reports whether the reference accepts an operation, provided that no other operation
// is prepared. Funds are checked against each account's net amount over all parts.
func (b *bank) shouldCommit(op Operation) bool {
	net, captured := map[shard.Account]*big.Int{}, map[shard.Account]bool{}
	for i := range op.Parts() {
		r := TransferOf(&op[i])
		if r.Kind == KindHold && b.isDue(int64(r.UserData)) {
			return false
		}
		for side, a := range op[i].Accounts() {
			if side == 1 && r.Kind == KindHold || a.OfBank() {
				continue
			}
			if c, known := b.currency[a]; a >= 100 && !known || c != r.Currency {
				return false
			}
			if net[a] == nil {
				net[a] = new(big.Int)
			}
			switch amount := r.Amount.Big(); {
			case side == 1 && b.state[a]&AccountNoCredits != 0 && b.shards[1].Marks().Level >= LevelBlocks:
				return false
			case side == 1:
				net[a].Add(net[a], amount)
			case r.Kind == KindCapture:
				captured[a] = true
				h := b.byRow(a, r.UserData-1)
				if h == nil || b.isDue(h.End) || r.Amount.Cmp(h.Rest) > 0 {
					return false
				}
			default:
				net[a].Sub(net[a], amount)
			}
		}
	}
	for a, n := range net {
		state := b.state[a]
		if state == AccountClosed || n.Sign() < 0 && state&AccountNoDebits != 0 || n.Sign() > 0 && state&AccountNoCredits != 0 {
			return false
		}
		if state&AccountNoDebits != 0 && b.shards[1].Marks().Level >= LevelSafeguards && !b.frozenMayPay(op, a) {
			return false
		}
		left := new(big.Int).Add(b.balanceOf(a, b.currency[a]), n)
		left.Sub(left, b.held(a))
		for _, h := range b.holds {
			if h.Payer == a && b.lapsed(h) {
				left.Add(left, h.Rest.Big())
			}
		}
		if b.line[a] != nil {
			left.Add(left, b.line[a])
		}
		if n.Sign() < 0 && left.Sign() < 0 {
			return false
		}
	}
	return true
}

// frozenMayPay reports whether an account pays only its hold's payee, and fees out of other owners' money.
func (b *bank) frozenMayPay(op Operation, a shard.Account) bool {
	owners := map[shard.Account]string{}
	for _, n := range b.names {
		owners[n.Number] = shard.OwnerOf(n.Name)
	}
	forFees := int64(0)
	paidTo := map[shard.Account]int64{}
	for i := range op.Parts() {
		r := TransferOf(&op[i])
		if r.Credit == a {
			paidTo[r.Debit] -= int64(r.Amount.Lo)
		}
		if r.Debit == a && r.Kind == KindTransfer {
			paidTo[r.Credit] += int64(r.Amount.Lo)
		}
		switch {
		case r.Credit == a && owners[r.Debit] != owners[a]:
			forFees += int64(r.Amount.Lo)
		case r.Debit != a, r.Kind == KindCapture && r.Credit == b.byRow(a, r.UserData-1).Payee:
		case r.Kind == KindTransfer && r.Credit.OfBank():
			forFees -= int64(r.Amount.Lo)
		default:
			return false
		}
	}
	return forFees >= 0 && paidTo[shard.World] <= 0 && paidTo[shard.Exchange] <= 0
}

func (b *bank) byRow(payer shard.Account, row uint64) *Hold {
	for _, h := range b.holds {
		if h.Payer == payer && h.Row == row {
			return h
		}
	}
	return nil
}

// applyToReference applies a committed operation to the reference. row is the position of its row,
// by which captures refer to a hold.
func (b *bank) applyToReference(op Operation, row uint64) {
	for i := range op.Parts() {
		r := TransferOf(&op[i])
		switch r.Kind {
		case KindHold:
			b.holds[r.ID] = &Hold{ID: r.ID, Row: row, Payer: r.Debit, Payee: r.Credit, Amount: r.Amount, Rest: r.Amount, End: int64(r.UserData), Currency: r.Currency}
			b.placed = append(b.placed, r.ID)
			return
		case KindCapture:
			h := b.byRow(r.Debit, r.UserData-1)
			if h.Rest, _ = h.Rest.Sub(r.Amount); h.Rest.IsZero() && b.shards[1].Marks().Level >= LevelFacts {
				delete(b.holds, h.ID)
			}
		}
		b.balanceOf(r.Debit, r.Currency).Sub(b.balanceOf(r.Debit, r.Currency), r.Amount.Big())
		b.balanceOf(r.Credit, r.Currency).Add(b.balanceOf(r.Credit, r.Currency), r.Amount.Big())
	}
}

// finishAll commits all pending operations.
func (b *bank) finishAll() {
	for _, p := range b.pending {
		b.finish(p)
	}
	b.pending = nil
}

// finish commits an operation on every participant, with the YES votes of all other participants.
// For every second id, the later participants get only the first participant's COMMITTED instead.
func (b *bank) finish(p sent) {
	epoch := slices.Max(p.epochs)
	for i, id := range p.parts {
		var facts []ShardFact
		for j, other := range p.parts {
			if j != i {
				facts = append(facts, ShardFact{Shard: other, Fact: FactYes, Epoch: p.epochs[j]})
			}
		}
		finish := func(facts ...ShardFact) Result {
			return b.do(id, Command{Kind: CmdFinish, Finishes: []Finish{{ID: p.op.ID(), Digest: p.op.Digest(), Commit: true, Facts: facts}}})
		}
		missing := int(b.last) % len(facts)
		got := finish(slices.Delete(slices.Clone(facts), missing, missing+1)...)
		require.Equal(b.t, Prepared, got.State, "finish on %s without the vote of %s", id, facts[missing].Shard)
		if i > 0 && p.op.ID()[15]%2 == 0 {
			facts = []ShardFact{{Shard: p.parts[0], Fact: FactCommitted, Epoch: epoch}}
		}
		got = finish(facts...)
		require.Equal(b.t, Committed, got.State, "finish on %s", id)
		require.Equal(b.t, epoch, got.Epoch, "finish on %s", id)
	}
	b.applyToReference(p.op, 0)
}

// refusedBelowLevel checks that every participant refuses an operation without using up its id.
func (b *bank) refusedBelowLevel(op Operation, parts []shard.ID, reason Reason) {
	for _, id := range parts {
		rows := b.shards[id].RowCount()
		got := b.do(id, Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}})
		require.Equal(b.t, Result{Code: ResultNoEffect, Reason: reason}, got, "%v on %s", op, id)
		require.Equal(b.t, rows, b.shards[id].RowCount(), "%v on %s", op, id)
	}
}

// submit sends an operation to its participants as a client does, and compares their votes with the
// reference. If later is set, an accepted cross-shard operation stays prepared until finishAll.
func (b *bank) submit(op Operation, later bool) {
	b.t.Helper()
	route, no := Route(b.placement, op)
	parts := route.Shards()
	if Check(op) != ReasonNone || no != ReasonNone {
		return
	}
	if reason := route.RefusalAt(b.shards[1].Marks().Level); reason != ReasonNone {
		b.refusedBelowLevel(op, parts, reason)
		return
	}
	alone, want := len(b.pending) == 0, b.shouldCommit(op)
	votes := make([]Result, len(parts))
	for i, id := range parts {
		if i > 0 && b.betweenVotes != nil {
			b.betweenVotes()
		}
		c := Command{Kind: CmdTransfer, Records: op}
		if len(parts) > 1 {
			c.Kind, c.Digests = CmdPrepare, []Digest{op.Digest()}
		}
		if votes[i] = b.do(id, c); votes[i].Code == ResultDefer {
			require.False(b.t, alone, "deferred, although no operation is prepared: %+v", votes[i])
			b.finishAll()
			want = b.shouldCommit(op)
			c.Settled, alone = votes[i].Account, true
			votes[i] = b.do(id, c)
		}
		b.forgetLapsed(id)
		require.Equal(b.t, ResultState, votes[i].Code, "%v on %s", op, id)
	}
	yes := !slices.ContainsFunc(votes, func(r Result) bool { return r.State == Aborted })
	if alone {
		require.Equal(b.t, want, yes, "whether %v commits; the votes are %+v", op, votes)
	}
	switch {
	case len(parts) == 1 && yes:
		b.applyToReference(op, votes[0].Row)
	case yes && later:
		b.pending = append(b.pending, sent{op, parts, epochsOf(votes)})
	case yes:
		b.finish(sent{op, parts, epochsOf(votes)})
	default:
		no := slices.IndexFunc(votes, func(r Result) bool { return r.State == Aborted })
		for i, id := range parts {
			if votes[i].State == Prepared {
				f := Finish{ID: op.ID(), Digest: op.Digest(), Reason: votes[no].Reason, Facts: []ShardFact{{Shard: parts[no], Fact: FactAborted}}}
				require.Equal(b.t, Aborted, b.do(id, Command{Kind: CmdFinish, Finishes: []Finish{f}}).State, "abort")
			}
		}
	}
}

// check finishes all operations and compares every account with the reference. It also checks that
// each shard agrees with its statements and its checkpoint.
func (b *bank) check() {
	b.t.Helper()
	b.finishAll()
	b.checkCuts()
	b.replay()
	zero := map[shard.Currency]*big.Int{}
	parts := map[TransferID]*big.Int{}
	for _, id := range b.ids {
		s := b.shards[id].State
		for i, a := range s.accounts.All {
			key := numberKey(s.accounts.Number(i), a.Currency)
			if parts[key] == nil {
				parts[key] = new(big.Int)
			}
			parts[key].Add(parts[key], a.Balance())
			if zero[a.Currency] == nil {
				zero[a.Currency] = new(big.Int)
			}
			zero[a.Currency].Add(zero[a.Currency], a.Balance())
			held := b.held(s.accounts.Number(i))
			wantBig(b.t, held, a.Held.Big(), "held on account %d", s.accounts.Number(i))
			require.Zero(b.t, a.DebitsPending, "account %d", s.accounts.Number(i))
			require.Zero(b.t, a.CreditsPending, "account %d", s.accounts.Number(i))
			var from *Cursor
			for more := true; more; more = from != nil {
				lines, next, err := s.Statement(s.accounts.Number(i), a.Currency, from, 3)
				require.NoError(b.t, err, "statement of %d", s.accounts.Number(i))
				if from == nil && len(lines) > 0 && !a.Bank { // its settings may have changed since its newest line
					now, _ := s.SettingsBefore(s.accounts.Number(i), s.RowCount())
					now.ApplyTo(&lines[0].After)
				}
				if from == nil && len(lines) > 0 {
					require.Equal(b.t, a.Account, lines[0].After, "the newest line of account %d", s.accounts.Number(i))
				}
				from = next
			}
		}
		// The expiry heap must be in order, and contain every hold.
		for i, d := range s.holds.due {
			h := s.holds.get(d.at)
			require.Equal(b.t, int32(i), h.due, "%s", id)
			require.Equal(b.t, d.end, h.End, "%s", id)
			if i > 0 {
				require.LessOrEqual(b.t, s.holds.due[(i-1)/2].end, d.end, "%s", id)
			}
		}
		require.Len(b.t, s.holds.due, s.holds.byID.used, "%s", id)
		for i, a := range s.accounts.All { // a forged cursor must not cause a panic
			row := 1 + (b.last*31+uint64(i))%s.RowCount()
			c := Cursor{Account: s.accounts.Number(i), Currency: a.Currency, Row: row, Sums: Sums{Held: Units(1000), DebitsPosted: Units(1000), CreditsPosted: Units(1000)}}
			lines, _, _ := s.Statement(c.Account, c.Currency, &c, 3)
			for _, l := range lines {
				s.TextOf(&l.Row)
			}
		}
		back := viaCheckpoint(b.t, s)
		require.Equal(b.t, stateBytes(s), stateBytes(back), "%s after a restore from its checkpoint", id)
		require.Equal(b.t, s.Hash(), back.Hash(), "%s after a restore from its checkpoint", id)
	}
	for key, want := range b.balance {
		got := parts[key]
		if want.Sign() != 0 {
			require.NotNil(b.t, got, "account %x", key)
			wantBig(b.t, want, got, "account %x", key)
		}
	}
	for c, sum := range zero {
		require.Zero(b.t, sum.Sign(), "all accounts in %q together are %s", c, sum)
	}
}

// TestRandomOperationsMatchTheReference applies operations of all kinds to both the shards and the
// reference. Some stay prepared while others are applied.
func TestRandomOperationsMatchTheReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pick := func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "pick") }
		b := newBank(t, 3+pick(2))

		// Most banks have the newest format level. Some are in the grace period after a restore.
		if pick(3) < 2 {
			b.holdsUntil = int64(pick(2)) * (b.now + int64(pick(300)))
			for _, m := range b.shards {
				m.SetMarks(Marks{Level: Level, HoldsUntil: b.holdsUntil})
			}
		}

		// An audit or a restart may come between the votes on one operation.
		b.betweenVotes = func() {
			switch pick(12) {
			case 0:
				b.cut()
			case 1:
				b.restart()
			}
		}
		eur, _ := shard.ParseCurrency("EUR")
		names := []string{"ann", "ann:a", "ann:b", "bob", "shop:a", "hotel", "x-1", "y_2:z"}

		// account picks a named, a founding or a company account.
		account := func() (shard.Account, shard.Currency) {
			switch n := pick(10); {
			case n < 5 && len(b.names) > 0:
				a := b.names[pick(len(b.names))]
				return a.Number, a.Currency
			case n < 8:
				return shard.Account(10*pick(len(b.ids)) + 1 + pick(2)), 0
			}
			return shard.World + shard.Account(pick(3)), []shard.Currency{0, eur}[pick(2)]
		}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			b.last++
			switch n := pick(16); {
			case n < 3: // open an account
				o := Opening{Name: names[pick(len(names))], Currency: []shard.Currency{0, eur}[pick(2)], CreditLine: Units(uint64(pick(2) * 5))}
				home, _ := b.placement.Shard(shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1))
				got := b.do(home, Command{Kind: CmdChange, Changes: []Change{o.Change()}})
				i := slices.IndexFunc(b.names, func(n Named) bool { return n.Name == o.Name })
				if i >= 0 { // the name exists, so only an exact retry succeeds
					old := b.names[i]
					retry := old.Currency == o.Currency && old.CreditLine == o.CreditLine
					require.Equal(t, old.Number, got.Account, "%+v again", o)
					require.Equal(t, retry, got.Code == ResultChanged, "%+v again: %+v", o, got)
				} else {
					require.Equal(t, ResultChanged, got.Code, "%+v", o)
					b.names = append(b.names, Named{Name: o.Name, Number: got.Account, Currency: o.Currency, CreditLine: o.CreditLine})
					b.currency[got.Account], b.line[got.Account] = o.Currency, o.CreditLine.Big()
				}
			case n == 3 && len(b.names) > 0: // change an account's settings
				if pick(3) == 0 {
					b.finishAll()
				}
				a := b.names[pick(len(b.names))]
				home, _ := b.placement.Shard(a.Number)
				now, _ := b.shards[home].Account(a.Number)
				v := Settings{Account: a.Number, Version: now.Version, CreditLine: Units(uint64(pick(3) * 3)), State: []AccountState{0, 0, AccountNoDebits, AccountNoCredits, AccountClosed}[pick(5)]}
				for range 2 {
					if got := b.do(home, Command{Kind: CmdChange, Changes: []Change{v.Change()}}); got.Code == ResultChanged {
						b.line[a.Number], b.state[a.Number] = v.CreditLine.Big(), v.State
					} else { // only closing, or a change to a closed account, may fail
						require.Contains(t, []AccountState{now.State, v.State}, AccountClosed, "%+v: %+v", v, got)
					}
				}
			case n == 4 && len(b.placed) > 0: // release or expire a hold
				if pick(3) == 0 {
					b.finishAll()
				}
				id := b.placed[pick(len(b.placed))]
				kind := []Kind{KindRelease, KindExpire}[pick(2)]
				h := b.holds[id]
				if h == nil {
					continue
				}
				home, _ := b.placement.Shard(h.Payer)
				got := b.do(home, Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: id, Debit: h.Payer, Kind: kind}.Record()}})
				ends := kind == KindRelease || b.isDue(h.End)
				if got.Code == ResultDefer && len(b.pending) > 0 {
					continue
				}
				require.Equal(t, ends, got.State == Committed, "%d of %+v at %d: %+v", kind, h, b.now, got)
				if ends {
					delete(b.holds, id)
				}
			case n == 5 && pick(3) == 0:
				b.erase(testID(uint64(pick(int(b.last))) + 1))
			case n == 5:
				b.now += int64(pick(50))
			case n == 6 && pick(2) == 0:
				b.cut()
			case n == 6 && pick(2) == 0:
				b.restart()
			case n == 6:
				b.check()
			case n < 9: // place a hold
				a, c := account()
				payee, _ := account()
				op := Operation{Transfer{ID: testID(b.last), Debit: a, Credit: payee, Amount: Units(uint64(pick(12) + 1)),
					UserData: uint64(b.now + int64(pick(60))), Currency: c, Kind: KindHold}.Record()}
				if pick(3) == 0 {
					op = op.WithText(fmt.Sprintf("hold %d%*s.", b.last, pick(200), ""))
				}
				b.submit(op, false)
			case n < 11: // founding accounts rarely refuse, so most of these commit on several shards
				var op Operation
				for i := range 2 + pick(3) {
					from, to := 10*((i+pick(4))%len(b.ids))+1, 10*pick(len(b.ids))+3
					op = append(op, transfer{id: b.last, from: shard.Account(from), to: shard.Account(to), amount: uint64(pick(4) + 1)}.record())
				}
				b.submit(Link(op...), pick(3) == 0)
			default: // a payment of up to three parts, which may capture from holds
				var op Operation
				for range 1 + pick(2)*pick(3) {
					from, c := account()
					to, _ := account()
					p := Transfer{ID: testID(b.last), Debit: from, Credit: to, Amount: Units(uint64(pick(12) + 1)), Currency: c}
					if len(b.placed) > 0 && pick(3) == 0 {
						if h := b.holds[b.placed[pick(len(b.placed))]]; h != nil {
							p.Debit, p.Currency, p.UserData, p.Kind = h.Payer, h.Currency, h.Row+1, KindCapture
						}
					}
					op = append(op, p.Record())
				}
				if pick(4) == 0 {
					op = op.WithText(fmt.Sprintf("payment %d%*s.", b.last, pick(200), ""))
				}
				b.submit(Link(op...), pick(3) == 0)
			}
		}
		b.rescue(pick)
		b.check()
	})
}

// numberKey returns an account's key in maps of balances. A company account has one key per
// currency.
func numberKey(a shard.Account, c shard.Currency) TransferID {
	if !a.OfBank() {
		c = 0
	}
	key := testID(uint64(a))
	binary.BigEndian.PutUint32(key[:], uint32(c))
	return key
}
