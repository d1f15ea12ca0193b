package ledger

import (
	"encoding/binary"
	"math/big"
	"math/bits"

	"github.com/tidwall/btree"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Account is the state of one account.
type Account struct {
	Sums
	CreditLine Amount // how far the balance may go below zero
	Currency   shard.Currency
	Version    uint32 // grows with each change of credit line or state
	State      AccountState
	Bank       bool // the bank's own account: no floor, not in customers' totals
	// Lowered says that the credit line was lowered below what is drawn. Until the balance has come up again, nothing may leave.
	Lowered bool
}

// AccountState says what an account allows. The zero state allows everything.
type AccountState uint8

// States of an account.
const (
	AccountOpen      AccountState = 0
	AccountNoDebits  AccountState = 1 // nothing leaves
	AccountNoCredits AccountState = 2 // nothing comes in
	AccountFrozen    AccountState = AccountNoDebits | AccountNoCredits
	AccountClosed    AccountState = 4 | AccountFrozen // for ever
)

// Known reports whether the state is one of those above.
func (s AccountState) Known() bool { return s <= AccountFrozen || s == AccountClosed }

// Sums are what an account's rows add up to, each at most 2^127-1.
type Sums struct {
	DebitsPosted   Amount
	CreditsPosted  Amount
	DebitsPending  Amount // reserved: sum of prepared debits
	CreditsPending Amount // incoming: sum of prepared credits
	Held           Amount // what is left of the account's holds
}

// side returns the sums that a debit changes, or a credit.
func (s *Sums) side(debit bool) (posted, pending *Amount) {
	if debit {
		return &s.DebitsPosted, &s.DebitsPending
	}
	return &s.CreditsPosted, &s.CreditsPending
}

// hasRoom reports whether posted + pending + held + amount stays within MaxAmount, so that no later FINISH can fail.
func (s *Sums) hasRoom(debit bool, amount Amount) bool {
	posted, pending := s.side(debit)
	if posted.Hi|pending.Hi|s.Held.Hi|amount.Hi == 0 {
		return true // as nearly always
	}
	sum, ok := posted.Add(*pending)
	if debit && ok {
		sum, ok = sum.Add(s.Held)
	}
	_, fits := sum.Add(amount)
	return ok && fits
}

func (s *Sums) finish(debit bool, amount Amount, commit bool) {
	posted, pending := s.side(debit)
	*pending = mustSub(*pending, amount)
	if commit {
		*posted = mustAdd(*posted, amount)
	}
}

// capture posts what leaves from a hold.
func (s *Sums) capture(amount Amount) {
	s.Held, s.DebitsPosted = mustSub(s.Held, amount), mustAdd(s.DebitsPosted, amount)
}

// headroom returns credits posted + credit line - debits posted - debits pending - held, as magnitude and whether it is negative. Debits,
// pending and held together are below 2^127 (hasRoom), so that all sums fit 128 bits.
func (a *Account) headroom() (magnitude Amount, negative bool) {
	plus := wideAdd(a.CreditsPosted, a.CreditLine)
	minus := wideAdd(wideAdd(a.DebitsPosted, a.DebitsPending), a.Held)
	if plus.Cmp(minus) >= 0 {
		magnitude, _ = plus.Sub(minus)
		return magnitude, false
	}
	magnitude, _ = minus.Sub(plus)
	return magnitude, true
}

// wideAdd adds two amounts below 2^127 without a bound on the sum.
func wideAdd(a, b Amount) Amount {
	lo, carry := bits.Add64(a.Lo, b.Lo, 0)
	hi, _ := bits.Add64(a.Hi, b.Hi, carry)
	return Amount{Lo: lo, Hi: hi}
}

// Spendable returns what the account may still pay out: posted - reserved - held - floor. It is never more than MaxAmount, which is what
// the bank's own accounts can pay.
func (a *Account) Spendable() Amount {
	magnitude, negative := a.headroom()
	switch {
	case a.Bank || !negative && magnitude.Cmp(MaxAmount) > 0:
		return MaxAmount
	case negative:
		return Amount{}
	}
	return magnitude
}

// Balance returns credits posted - debits posted; negative within a credit line, and for the
// bank's own account.
func (a Account) Balance() *big.Int {
	n := a.CreditsPosted.Big()
	return n.Sub(n, a.DebitsPosted.Big())
}

// belowFloor reports whether more is drawn than the credit line allows.
func (a *Account) belowFloor() bool {
	_, negative := a.headroom()
	return negative && !a.Bank
}

// slot is an account with what every transfer needs of it. It takes two lines of the cache.
type slot struct {
	Account
	// prepared lists the prepared transfers that touch the account, in vote order.
	prepared list
	// last is the position plus 1 of the newest row that changed the account.
	last uint64
}

// side is what the ledger keeps of an account beside its slot.
type side struct {
	mix   uint64 // stands for the account in the state hash. While it is dirty this is that of the account as it was
	holds holdList
}

// Odd constants of the mix, from the digits of pi (Blowfish's P-array, so nobody chose them).
const (
	mixK0 = 0x243f6a8885a308d3
	mixK1 = 0x13198a2e03707345
	mixK2 = 0xa4093822299f31d1
	mixK3 = 0x082efa98ec4e6c89
	mixK4 = 0x452821e638d01377
	mixK5 = 0xbe5466cf34e90c6d
)

// fold is the 64x64 to 128 bit multiply folded to 64 bits, as in wyhash.
func fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}

// mixAccount maps an account and its number to 64 bits. The state hash is the sum of all mixes
// modulo 2^64: a guard against bugs, not against attackers.
func mixAccount(id shard.Account, a *Account) uint64 {
	meta := uint64(a.Currency) | uint64(a.State)<<32 | uint64(flag(a.Bank))<<40 | uint64(flag(a.Lowered))<<41
	h := fold(uint64(id)^mixK0, meta^mixK1)
	h = fold(a.DebitsPosted.Lo^mixK2^h, a.DebitsPosted.Hi^mixK3) ^ bits.RotateLeft64(h, 17)
	h = fold(a.CreditsPosted.Lo^mixK3^h, a.CreditsPosted.Hi^mixK4) ^ bits.RotateLeft64(h, 17)
	h = fold(a.DebitsPending.Lo^mixK4^h, a.DebitsPending.Hi^mixK5) ^ bits.RotateLeft64(h, 17)
	h = fold(a.CreditsPending.Lo^mixK5^h, a.CreditsPending.Hi^mixK0) ^ bits.RotateLeft64(h, 17)
	h = fold(a.CreditLine.Lo^mixK1^h, a.CreditLine.Hi^mixK2) ^ bits.RotateLeft64(h, 17)
	h = fold(a.Held.Lo^mixK2^h, a.Held.Hi^mixK3) ^ bits.RotateLeft64(h, 17)
	return fold(h^mixK0, uint64(a.Version)^mixK5)
}

// chunkSlots is how many accounts lie in one piece of memory: none is ever moved to make room for more.
const chunkSlots = 1 << 12

// chunk has accounts, and in the same order what belongs to them.
type chunk struct {
	slots []slot
	sides []side
	dirty []bool // changed since its mix was taken
}

// accounts holds a shard's accounts in the order in which they came: the founding ones first, by number, then those that were opened and
// the shard's parts of the bank's own accounts.
type accounts struct {
	first    shard.Account // of the founding accounts
	founding int           // how many there are
	chunks   []chunk
	count    int
	// later says what is special about each account behind the founding ones.
	later []laterAccount
	// opened finds customers' accounts by series and number, ours the bank's own: their places plus 1.
	opened [][]numberRun
	ours   IDTable
	own    []int32                  // places of the parts of the bank's own accounts
	names  btree.Map[string, int32] // places of those with a name
	// mixed is the sum of the slots' mixes; dirty are the slots that have changed since theirs was taken.
	mixed uint64
	dirty []int32
	// pages says of every pageSlots slots how they stand to the checkpoints; frozen is the one under way.
	pages  []pageState
	frozen *Frozen
	// warmed keeps the compiler from dropping the loads of warm.
	warmed uint64
}

// laterAccount is what the ledger knows of an account that came after the founding.
type laterAccount struct {
	number shard.Account
	name   string // "": it is the bank's own
	opened uint64 // position of the row that says so
}

// numberRun are the places plus 1 of accounts whose numbers follow each other. A series has one, and more if the bank was restored: what it had lost is
// opened in any order.
type numberRun struct {
	first  uint64 // in the series
	places []int32
}

func newAccounts() accounts { return accounts{ours: NewIDTable()} }

// slot returns what is at a place.
func (x *accounts) slot(i int) *slot { return &x.chunks[uint(i)/chunkSlots].slots[uint(i)%chunkSlots] }
func (x *accounts) side(i int) *side { return &x.chunks[uint(i)/chunkSlots].sides[uint(i)%chunkSlots] }

// all yields every place with its slot.
func (x *accounts) all(yield func(int, *slot) bool) {
	for i := range x.count {
		if !yield(i, x.slot(i)) {
			return
		}
	}
}

// ourKey is under what ours has one of the bank's own accounts: there is one for each currency.
func ourKey(a shard.Account, c shard.Currency) (key TransferID) {
	binary.BigEndian.PutUint32(key[:], uint32(c))
	binary.BigEndian.PutUint64(key[8:], uint64(a))
	return key
}

// find returns the place of an account, and whether this shard has it. The currency counts for the bank's own accounts alone.
func (x *accounts) find(a shard.Account, c shard.Currency) (int, bool) {
	i := x.at(a, c)
	return i, i >= 0
}

// at is find in one number: below 0, this shard does not have the account. It is short enough for the compiler to put it where it is called.
func (x *accounts) at(a shard.Account, c shard.Currency) int {
	// Below first the difference wraps to a large number.
	if i := a - x.first; i < shard.Account(x.founding) {
		return int(i)
	}
	return x.atLater(a, c)
}

// atLater is at for an account that came after the founding.
func (x *accounts) atLater(a shard.Account, c shard.Currency) int {
	if a.OfBank() {
		return int(x.ours.Get(ourKey(a, c))) - 1
	}
	if series := int(a.Series()); series < len(x.opened) {
		n := uint64(a - shard.InSeries(uint32(series), 0))
		runs := x.opened[series]
		for i := len(runs) - 1; i >= 0; i-- { // an iterator would take twice as long
			if at := n - runs[i].first; at < uint64(len(runs[i].places)) {
				return int(runs[i].places[at]) - 1
			}
		}
	}
	return -1
}

// end is the number behind the last one.
func (r *numberRun) end() uint64 { return r.first + uint64(len(r.places)) }

// given returns the highest number that was given out in a series.
func (x *accounts) given(series uint32) (last uint64) {
	if int(series) < len(x.opened) {
		for _, r := range x.opened[series] {
			last = max(last, r.end()-1)
		}
	}
	return last
}

// id returns the account's number of a place.
func (x *accounts) id(i int) shard.Account {
	if i < x.founding {
		return x.first + shard.Account(i)
	}
	return x.later[i-x.founding].number
}

// add adds an account behind all others.
func (x *accounts) add(a Account, l laterAccount) int {
	if x.count%pageSlots != 0 {
		x.touch(x.count) // a checkpoint under way saves the page without it
	}
	i := x.grow(1)
	x.slot(i).Account = a
	x.note(i, l)
	x.changed(i)
	return i
}

// note makes a later account known by name and number.
func (x *accounts) note(i int, l laterAccount) {
	x.later = append(x.later, l)
	if l.name == "" {
		x.own = append(x.own, int32(i))
		x.ours.Put(ourKey(l.number, x.slot(i).Currency), int32(i)+1)
		return
	}
	x.names.Set(l.name, int32(i))
	series := l.number.Series()
	if int(series) >= len(x.opened) {
		x.opened = append(x.opened, make([][]numberRun, int(series)+1-len(x.opened))...)
	}
	runs, n := &x.opened[series], uint64(l.number-shard.InSeries(series, 0))
	if at := len(*runs) - 1; at < 0 || n != (*runs)[at].end() {
		*runs = append(*runs, numberRun{first: n})
	}
	r := &(*runs)[len(*runs)-1]
	r.places = append(r.places, int32(i)+1)
}

// grow makes room for n accounts more, and returns the first one's place. Their pages are dirty.
func (x *accounts) grow(n int) int {
	first := x.count
	x.count += n
	for i := max(0, len(x.chunks)-1); i*chunkSlots < x.count; i++ {
		if i == len(x.chunks) {
			x.chunks = append(x.chunks, chunk{})
		}
		c := &x.chunks[i]
		have, want := len(c.slots), min(x.count-i*chunkSlots, chunkSlots)
		if have < want {
			size := chunkSlots
			if i == 0 {
				size = min(size, max(2*have, want)) // small banks are simulated very often
			}
			c.slots, c.sides, c.dirty = append(c.slots, make([]slot, size-have)...), append(c.sides, make([]side, size-have)...), append(c.dirty, make([]bool, size-have)...)
		}
	}
	for len(x.pages) < pagesOf(x.count) {
		x.pages = append(x.pages, pageDirty)
	}
	return first
}

// warm loads the accounts of the records. The loads do not depend on each other, so that their cache misses overlap.
func (x *accounts) warm(records []Record) {
	loaded := uint64(0)
	for i := range records {
		r := &records[i]
		if r.kind() == KindText {
			continue
		}
		alone := kinds[r.kind()].alone
		if at := x.at(r.Debit(), r.currency()); at >= 0 {
			s := x.slot(at)
			if loaded += s.DebitsPosted.Lo + s.last; alone {
				loaded += uint64(x.side(at).holds.newest)
			}
		}
		if alone {
			continue // it concerns the payer alone
		}
		if at := x.at(r.Credit(), r.currency()); at >= 0 {
			s := x.slot(at)
			loaded += s.CreditsPosted.Lo + s.last
		}
	}
	x.warmed += loaded
}

// changed is called after every change of a slot, but for those of postPlain, which has looked at the floor.
func (x *accounts) changed(i int) {
	s := x.slot(i)
	if below := s.belowFloor(); below != s.Lowered {
		if below {
			invariant.Fail("account %d is below its floor: %+v", x.id(i), s.Account)
		}
		s.Lowered = false
	}
	x.unmix(i)
}

// unmix notes that the slot's mix is none of the account any more. The hash is brought up to date when it is asked for: a busy account changes many
// times in between.
func (x *accounts) unmix(i int) {
	if dirty := &x.chunks[uint(i)/chunkSlots].dirty[uint(i)%chunkSlots]; !*dirty {
		*dirty = true
		x.dirty = append(x.dirty, int32(i))
	}
}

// hash returns the state hash of the accounts.
func (x *accounts) hash() uint64 {
	for _, i := range x.dirty {
		s, mix := x.side(int(i)), mixAccount(x.id(int(i)), &x.slot(int(i)).Account)
		x.mixed += mix - s.mix
		s.mix, x.chunks[i/chunkSlots].dirty[i%chunkSlots] = mix, false
	}
	x.dirty = x.dirty[:0]
	return x.mixed
}

// found opens the founding accounts as GENESIS wants them: the bank's @world pays their balances. It returns the sum.
func (x *accounts) found(r shard.Range, balance uint64, c shard.Currency) Amount {
	n := int(r.Len())
	x.first, x.founding = r.First, n
	x.grow(n)
	hi, lo := bits.Mul64(uint64(n), balance)
	sum := Amount{Lo: lo, Hi: hi}
	for i := range n {
		x.slot(i).Account = Account{Sums: Sums{CreditsPosted: Units(balance)}, Currency: c}
		x.changed(i)
	}
	x.add(Account{Sums: Sums{DebitsPosted: sum}, Currency: c, Bank: true}, laterAccount{number: shard.World})
	return sum
}

// accountSize is the size in bytes of an encoded Account.
const accountSize = 6*16 + 4 + 4 + 1 + 1

// Flag bits of an encoded account.
const (
	accountBank = 1 << iota
	accountLowered
)

func (a *Account) amounts() [6]*Amount {
	return [6]*Amount{&a.DebitsPosted, &a.CreditsPosted, &a.DebitsPending, &a.CreditsPending, &a.Held, &a.CreditLine}
}

func (a *Account) appendTo(b []byte) []byte {
	for _, v := range a.amounts() {
		b = v.appendTo(b)
	}
	b = binary.LittleEndian.AppendUint32(b, uint32(a.Currency))
	b = binary.LittleEndian.AppendUint32(b, a.Version)
	return append(b, byte(a.State), flag(a.Bank)*accountBank|flag(a.Lowered)*accountLowered)
}

func (a *Account) decode(r *reader) {
	for _, v := range a.amounts() {
		*v = r.amount()
	}
	a.Currency, a.Version, a.State = shard.Currency(r.u32()), r.u32(), AccountState(r.u8())
	flags := r.u8()
	if flags&^(accountBank|accountLowered) != 0 || !a.State.Known() {
		r.fail("unknown account flags")
	}
	a.Bank, a.Lowered = flags&accountBank != 0, flags&accountLowered != 0
}

func (a Amount) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, a.Lo)
	return binary.LittleEndian.AppendUint64(b, a.Hi)
}

func (r *reader) amount() Amount { return Amount{Lo: r.u64(), Hi: r.u64()} }
