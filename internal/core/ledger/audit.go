package ledger

import (
	"cmp"
	"encoding/binary"
	"math/big"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/mix"
)

// Stage is the state of an audit at one shard (docs/internals/protocol/audits.md).
type Stage uint8

// The stages of an audit that has cut this shard's log. All but StageWithholding are final.
const (
	StageWithholding Stage = 1 + iota // no reply that depends on an entry after BARRIER is sent
	StageReleased                     // RELEASE ended the withholding
	StageVoid                         // ended by VOID, a later cut or a split, or cut by a FINISH
)

// Cut is the position at which an audit cuts this shard's log. Votes before it have an epoch below
// Number, and votes after it have at least Number. Only Stage and Backup change.
type Cut struct {
	Number uint32
	Stage  Stage
	Backup bool   // a backup made the cut, and no longer needs it (backupcuts.go)
	Index  uint64 // Raft index of the entry that made the cut
	Term   uint64
	Item   uint32 // index of the item within that entry
	Rows   uint64 // length of the history at the cut
}

// audit is a shard's replicated state of audits. It keeps nothing per transfer: the contents of a
// snapshot are computed from the history on demand.
type audit struct {
	// allocated is the highest audit number allocated so far. It is 0 except on the first shard.
	allocated uint32
	// epoch is the number of the newest cut. Every new vote records it.
	epoch uint32
	// cuts are the retained cuts, in ascending order of their numbers. The newest is always
	// retained, and only it can be in StageWithholding.
	cuts []Cut
}

// newest returns the last cut, or nil if there is none.
func (a *audit) newest() *Cut {
	if len(a.cuts) == 0 {
		return nil
	}
	return &a.cuts[len(a.cuts)-1]
}

// find returns the cut with a number, or nil if it was never made here or is no longer retained.
func (a *audit) find(number uint32) *Cut {
	i, ok := slices.BinarySearchFunc(a.cuts, number, func(c Cut, n uint32) int { return cmp.Compare(c.Number, n) })
	if !ok {
		return nil
	}
	return &a.cuts[i]
}

// hash returns what the audit state adds to the state hash. It is 0 until the first audit.
func (a *audit) hash() uint64 {
	if a.allocated == 0 && len(a.cuts) == 0 {
		return 0
	}
	h := mix.Fold(uint64(a.allocated)^mix.K0, mix.K1)
	for i := range a.cuts {
		c := &a.cuts[i]
		h = mix.Fold(h^uint64(c.Number), uint64(c.stageByte())^mix.K2)
		h = mix.Fold(h^c.Index, uint64(c.Item)^mix.K3) ^ mix.Fold(c.Rows^mix.K4, mix.K5)
	}
	return h
}

func (s *State) applyAudit(kind CommandKind, number uint32) Result {
	switch kind {
	case CmdAllocate:
		return s.applyAllocate()
	case CmdBarrier:
		return s.applyBarrier(number)
	case CmdVoid:
		return s.endWithholding(number, StageVoid)
	case CmdRelease:
		return s.endWithholding(number, StageReleased)
	}
	panic("unreachable: audit command")
}

// applyAllocate allocates the next audit number. Only the first shard does, so numbers are unique.
func (s *State) applyAllocate() Result {
	number := max(s.audit.allocated, s.audit.epoch) + 1
	if !s.isFirstShard() || number == 0 {
		return Result{Code: ResultNoEffect}
	}
	s.audit.allocated = number
	return Result{Code: ResultAllocated, Epoch: number, Index: s.index}
}

// isFirstShard reports whether this is the bank's first shard, which allocates the numbers of
// audits and plans.
func (s *State) isFirstShard() bool { return s.genesis != nil && s.shard == s.placement.table.First() }

// applyBarrier cuts the log and starts withholding. It makes no cut for a number that is not above
// the epoch, because transfers that would have to follow that cut may already have been disclosed.
func (s *State) applyBarrier(number uint32) Result {
	switch {
	case s.genesis == nil || number == 0:
		return Result{Code: ResultNoEffect}
	case number <= s.audit.epoch:
		return s.auditResult(number)
	case s.isFirstShard() && number > s.audit.allocated:
		return Result{Code: ResultNoEffect}
	}
	s.makeCut(number, StageWithholding)
	return s.auditResult(number)
}

// endWithholding applies VOID or RELEASE. It changes nothing unless the shard is withholding for
// this number.
func (s *State) endWithholding(number uint32, stage Stage) Result {
	if number == 0 || number > s.audit.epoch {
		return Result{Code: ResultNoEffect}
	}
	if number == s.Withholding() {
		s.audit.newest().Stage = stage
	}
	return s.auditResult(number)
}

// makeCut cuts the log at the current item, and raises the epoch to number. An earlier audit that
// is still withholding becomes void, because it can no longer be confirmed here.
func (s *State) makeCut(number uint32, stage Stage) {
	a := &s.audit
	invariant.Check(number > a.epoch, "the audit epoch grows")
	if c := a.newest(); c != nil && c.Stage == StageWithholding {
		invariant.Sometimes("ledger: a higher number voided an audit")
		c.Stage = StageVoid
	}
	if len(a.cuts) == maxCuts(s.marks.Level) {
		a.forgetCut()
	}
	a.cuts = append(a.cuts, Cut{
		Number: number, Stage: stage, Index: s.index, Term: s.term, Item: s.item, Rows: s.history.Len(),
	})
	a.epoch = number
}

// auditResult reports the stage of an audit whose number is not above the epoch. An audit without a
// retained cut counts as void.
func (s *State) auditResult(number uint32) Result {
	r := Result{Code: ResultVoid, Epoch: number}
	c := s.audit.find(number)
	if c == nil {
		return r
	}
	r.Index = c.Index
	switch c.Stage {
	case StageWithholding:
		r.Code = ResultWithholding
	case StageReleased:
		r.Code = ResultReleased
	case StageVoid:
	}
	return r
}

// Epoch returns the number of the newest cut, which every new vote records, or 0 if there is none.
func (s *State) Epoch() uint32 { return s.audit.epoch }

// Withholding returns the number of the audit for which the shard is withholding replies, or 0.
// While it is set, no replica may send a reply that depends on an entry after that audit's BARRIER
// (docs/internals/protocol/audits.md).
func (s *State) Withholding() uint32 {
	if c := s.audit.newest(); c != nil && c.Stage == StageWithholding {
		return c.Number
	}
	return 0
}

// Cut returns the cut with a number, or false if it was never made here or is no longer retained.
func (s *State) Cut(number uint32) (Cut, bool) {
	c := s.audit.find(number)
	if c == nil {
		return Cut{}, false
	}
	return *c, true
}

// collectable returns the cut with a number, or nil if it is unknown or precedes the latest split.
// At a cut from before a split, the subtotals of the current shards would not add up to the bank's
// total.
func (s *State) collectable(number uint32) *Cut {
	if c := s.audit.find(number); c != nil && c.Rows >= s.placement.eras[len(s.placement.eras)-1].first {
		return c
	}
	return nil
}

// PreparedBefore returns the prepared transfers whose votes precede an audit's cut, in vote order.
func (s *State) PreparedBefore(number uint32) []TransferID {
	var ids []TransferID
	for n := range s.prepared.all {
		if n.epoch >= number {
			break // later votes have no lower epoch
		}
		ids = append(ids, n.record.ID())
	}
	return ids
}

// HasPreparedBefore reports whether PreparedBefore would return a transfer.
func (s *State) HasPreparedBefore(number uint32) bool {
	for n := range s.prepared.all {
		return n.epoch < number
	}
	return false
}

// Snapshot is this shard's subtotal of an audit. It includes exactly the transfers whose commit
// epoch is below the audit's number.
type Snapshot struct {
	Cut      Cut
	Accounts uint64 // of customers
	// AccountsByCurrency splits Accounts by currency.
	AccountsByCurrency map[shard.Currency]uint64
	Totals             []Total
	// Unfinished counts the cross-shard transfers that are in the snapshot, but were finished here
	// after the cut.
	Unfinished int
}

// Total is the sum of a shard's balances in one currency. Over all shards, Customers and Bank add
// up to zero.
type Total struct {
	Currency  shard.Currency
	Customers *big.Int
	Bank      *big.Int // this shard's shares of the company accounts
	// In and Out are the customers' credits and debits in the transfers that Snapshot.Unfinished
	// counts. Customers includes them.
	In, Out *big.Int
}

// sums accumulates credits (in) and debits (out).
type sums struct{ in, out wideSum }

func (s *sums) add(debit bool, a Amount) {
	if debit {
		s.out.add(a)
	} else {
		s.in.add(a)
	}
}

func (s *sums) big() *big.Int {
	n := s.in.big()
	return n.Sub(n, s.out.big())
}

// totals has three sums for each currency: of the customers' accounts, of the company accounts, and
// of the customers' sides of unfinished transfers.
type totals map[shard.Currency]*[3]sums

func (t totals) of(c shard.Currency) *[3]sums {
	if t[c] == nil {
		t[c] = &[3]sums{}
	}
	return t[c]
}

// totalsIndex returns an account's index in totals: 1 for a company account, otherwise 0.
func totalsIndex(bank bool) int { return int(flag(bank)) }

// Snapshot counts all accounts at once, and calls Archive.Snapshot for an audit's cut. It returns
// false if the cut is unknown or precedes the latest split.
func (s *State) Snapshot(number uint32) (Snapshot, bool) {
	c := s.collectable(number)
	if c == nil {
		return Snapshot{}, false
	}
	return s.Archive().Snapshot(*c, s.Count()), true
}

// Snapshot computes this shard's subtotal at a cut. It starts from a count of the accounts, and
// subtracts the rows between the cut and the count, except for transfers that are in the snapshot.
//
// No transfer of the snapshot may have been prepared when the count began (see PreparedBefore), and
// the placement table must not have changed since the cut.
func (a *Archive) Snapshot(c Cut, count *Count) Snapshot {
	n := Snapshot{Cut: c, AccountsByCurrency: map[shard.Currency]uint64{}}
	later := totals{}
	var r Row
	for i := c.Rows; i < count.Rows; i++ {
		a.readInOrder(i, &r)
		committed := r.State == Committed && (r.Kind == RowIntra || r.Kind == RowCommit)
		if !committed || r.Record.kind() == KindText || r.Record.kind() == KindCondition || r.Record.isLink() {
			continue
		}
		contained := r.Kind == RowCommit && r.Epoch < c.Number
		if contained && !r.Continuation {
			n.Unfinished++
		}
		sums := later.of(r.Record.currency())
		for side, account := range r.Record.Accounts() {
			switch here := a.sideHere(&r, side == 0); {
			case !here:
			case !contained:
				sums[totalsIndex(account.OfBank())].add(side == 0, r.Record.amount())
			case !account.OfBank():
				sums[2].add(side == 0, r.Record.amount())
			}
		}
	}
	for _, total := range count.Totals() {
		customers := count.currencies[total.Currency].accounts
		n.Accounts += customers
		n.AccountsByCurrency[total.Currency] = customers
		after := later.of(total.Currency)
		total.In, total.Out = after[2].in.big(), after[2].out.big()
		total.Customers.Sub(total.Customers, after[0].big())
		total.Bank.Sub(total.Bank, after[1].big())
		n.Totals = append(n.Totals, total)
	}
	return n
}

// MaxClosingRows bounds the rows that one call of Closing reads, because it blocks the event loop.
const MaxClosingRows = 1 << 13

// ClosingPlace is the cursor at which Closing continues.
type ClosingPlace struct {
	Slot int // of the next account
	// Rest is set if the previous page ended within that account's rows. It has the next row, and
	// the sums with the rows read so far undone. If it is nil, Closing starts at the newest row.
	Rest *Cursor
	// BankOnly skips the accounts of customers.
	BankOnly bool
}

// maxSkippedSlots bounds the accounts that one call of Closing examines with BankOnly.
const maxSkippedSlots = 1 << 14

// slots returns how many accounts a page of n examines at most.
func (p ClosingPlace) slots(n int) int {
	if p.BankOnly {
		return maxSkippedSlots
	}
	return n
}

// Closing returns up to n accounts with their posted sums at an audit's cut, starting at from. next
// is where to continue, or nil at the end. ok is false if the cut is unknown or from is invalid. No
// transfer of the snapshot may still be prepared (see PreparedBefore).
//
// It undoes each account's rows after the cut, except for transfers that are in the snapshot.
func (s *State) Closing(number uint32, from ClosingPlace, n int) (list []Named, next *ClosingPlace, ok bool) {
	c := s.audit.find(number)
	if c == nil {
		return nil, nil, false
	}
	read, slots := 0, from.slots(n)
	for i := from.Slot; i < s.accounts.Len(); i++ {
		if i-from.Slot == slots || len(list) == n {
			return list, &ClosingPlace{Slot: i, BankOnly: from.BankOnly}, true
		}
		if from.BankOnly && !s.accounts.Number(i).OfBank() {
			continue
		}
		a := s.named(i)
		if s.accounts.Identity(i).OpenedRow >= c.Rows {
			continue
		}
		before, used := s.accounts.At(i).LastRow, false
		if rest := from.Rest; rest != nil && i == from.Slot {
			if rest.Account != a.Number || rest.Currency != a.Currency {
				return nil, nil, false
			}
			before = rest.Row
			a.Sums = rest.Sums
			used = true
		}
		for r := (Row{}); before > c.Rows; read++ {
			if read == MaxClosingRows {
				return list, &ClosingPlace{i, &Cursor{Account: a.Number, Currency: a.Currency, Row: before, Sums: a.Sums}, from.BankOnly}, true
			}
			at, fits := s.rowOf(a.Number, before, &r)
			if !fits {
				return nil, nil, false
			}
			_, e := s.effectOn(a.Number, a.Currency, &r)
			later := r.Kind == RowIntra || r.Kind == RowCommit && r.Epoch >= number
			used = used || !later
			posted, _ := a.Side(e.debit)
			if later {
				enough, more := false, false
				*posted, enough = posted.Sub(e.amount)
				if a.DebitsPosted, more = a.DebitsPosted.Sub(e.captured); !enough || !more { // the cursor may be forged
					return nil, nil, false
				}
			}
			before = at
		}
		if !a.Bank || used || before > 0 { // omit a share that was first used after the cut
			list = append(list, a)
		}
	}
	return list, nil, true
}

// sideHere reports whether a side of a row's record happened on this shard.
func (a *Archive) sideHere(r *Row, debit bool) bool {
	account := r.Record.Debit()
	if !debit {
		account = r.Record.Credit()
	}
	if !account.OfBank() {
		return a.Has(account)
	}
	op, part := a.rows.operationOf(r)
	route, _ := a.Route(op)
	return route.Side(part, debit) == a.Shard()
}

// Totals returns what all accounts of this shard hold together now, by currency. It calls Count.
func (s *State) Totals() []Total { return s.Count().Totals() }

// cutSize is the size in bytes of an encoded cut.
const cutSize = 4 + 1 + 8 + 8 + 4 + 8

// appendTo encodes, with sizes in bytes: allocated 4, number of cuts 4, cuts.
func (a *audit) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, a.allocated)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(a.cuts)))
	for i := range a.cuts {
		c := &a.cuts[i]
		b = binary.LittleEndian.AppendUint32(b, c.Number)
		b = append(b, c.stageByte())
		b = binary.LittleEndian.AppendUint64(b, c.Index)
		b = binary.LittleEndian.AppendUint64(b, c.Term)
		b = binary.LittleEndian.AppendUint32(b, c.Item)
		b = binary.LittleEndian.AppendUint64(b, c.Rows)
	}
	return b
}

// decodeAudit reads what audit.appendTo wrote to a checkpoint of the given format level.
func (s *State) decodeAudit(r *codec.Reader, level uint32) {
	a := &s.audit
	a.allocated = r.Uint32()
	n := r.Count(cutSize)
	if n > maxCuts(level) || n > 0 && s.genesis == nil || a.allocated != 0 && !s.isFirstShard() {
		r.Invalid("invalid audit state")
		return
	}
	var last Cut
	for i := range n {
		c := Cut{Number: r.Uint32(), Stage: Stage(r.Byte()), Index: r.Uint64(), Term: r.Uint64(), Item: r.Uint32(), Rows: r.Uint64()}
		if level >= LevelNames {
			c.Stage, c.Backup = c.Stage&^backupMark, c.Stage&backupMark != 0
		}
		laterInLog := c.Index > last.Index || c.Index == last.Index && c.Item > last.Item
		inOrder := laterInLog && c.Number > last.Number && c.Rows >= last.Rows && c.Term >= last.Term
		applied := c.Rows > 0 && c.Term <= s.term && c.Index <= s.index
		known := c.Stage == StageReleased || c.Stage == StageVoid || c.Stage == StageWithholding && i == n-1
		if !inOrder || !applied || !known {
			r.Invalid("audits are out of order")
			return
		}
		a.cuts = append(a.cuts, c)
		a.epoch = c.Number
		last = c
	}
}
