package ledger

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// refusal says why an operation cannot be posted or voted for. Reason None: it can.
type refusal struct {
	reason    Reason
	account   shard.Account
	available Amount
}

// effect is an account's share in an operation: what all its records together do to it.
type effect struct {
	slot     int     // place of the account; below 0: that part of the bank's own account is made once the operation is accepted
	debit    bool    // whether amount leaves it or comes in
	amount   Amount  // net
	held     Amount  // is set aside
	captured Amount  // leaves it from one of its holds
	hold     uint64  // row of that hold, plus 1
	at       holdRef // likewise, once somebody has looked
}

// add adds what a record does to the account. debit says that the record debits it.
func (e *effect) add(r *Record, debit bool) {
	switch kind := r.kind(); {
	case kind == KindTransfer || kind == KindCapture && !debit:
		e.move(debit, r.amount())
	case kind == KindCapture:
		e.captured, e.hold = r.amount(), r.data()
	case kind == KindHold:
		e.held, e.hold = r.amount(), r.data()
	}
}

// move adds an amount that leaves or comes in.
func (e *effect) move(debit bool, amount Amount) {
	if e.debit == debit || e.amount.IsZero() {
		e.debit, e.amount = debit, wideAdd(e.amount, amount)
	} else if less, ok := e.amount.Sub(amount); ok {
		e.amount = less
	} else {
		e.debit = debit
		e.amount, _ = amount.Sub(e.amount)
	}
}

// plan is what an operation does on this shard. It is memory that operations use again.
type plan struct {
	effects []effect
	// first says of each side of each part with which effect it begins, counted from 1; 0: with none.
	first [MaxParts][2]int8
	fresh []freshPart
}

// freshPart is a part of the bank's own account that is not there yet.
type freshPart struct {
	number   shard.Account
	currency shard.Currency
}

// locate works out what an operation does to the accounts of this shard, into s.plan. It counts the sides that are here and elsewhere.
// The refusal names an account that does not exist, or has another currency.
//
// Where a side is, the map says, and not the table of accounts: the bank's own accounts are in every table.
func (s *State) locate(op Operation) (mine, others int, no refusal) {
	p := &s.plan
	p.effects, p.fresh = p.effects[:0], p.fresh[:0]
	route, _ := s.Route(op)
	for i := range op {
		r := &op[i]
		if r.kind() == KindText {
			break
		}
		p.first[i] = [2]int8{}
		rule := &kinds[r.kind()]
		for side, a := range r.Accounts() {
			if side == 1 && rule.alone {
				break
			}
			at, here, known := s.place(a, r.currency(), route.Side(i, side == 0))
			if here {
				mine++
			} else if known {
				others++
			}
			if !known && no.reason != ReasonNoAccount {
				no = refusal{reason: ReasonNoAccount, account: a}
			}
			if !here || !known {
				continue
			}
			if no.reason == ReasonNone && at >= 0 && s.accounts.slot(at).Currency != r.currency() {
				no = refusal{reason: ReasonBadCurrency, account: a}
			}
			n := 0
			for n < len(p.effects) && p.effects[n].slot != at {
				n++
			}
			if n == len(p.effects) {
				p.effects = append(p.effects, effect{slot: at})
				p.first[i][side] = int8(n + 1)
			}
			p.effects[n].add(r, side == 0)
		}
	}
	return mine, others, no
}

// place finds the account of a side. here: it is this shard's, and if it is known, at that place.
func (s *State) place(a shard.Account, currency shard.Currency, id shard.ID) (at int, here, known bool) {
	ok := id != 0
	if !a.OfBank() {
		if at, ok := s.accounts.find(a, currency); ok {
			return at, true, true
		}
		return 0, ok && id == s.shard, ok && id != s.shard
	}
	if !ok || int(a-shard.World) >= s.genesis.BankAccounts {
		return 0, false, false
	}
	if id != s.shard {
		return 0, false, true
	}
	if at, ok = s.accounts.find(a, currency); !ok {
		part := freshPart{a, currency}
		at = slices.Index(s.plan.fresh, part)
		if at < 0 {
			at = len(s.plan.fresh)
			s.plan.fresh = append(s.plan.fresh, part)
		}
		at = -1 - at
	}
	return at, true, true
}

// makeParts makes the parts of the bank's own accounts that an accepted operation is the first to use. A refused one leaves none behind: it may name
// any currency.
func (s *State) makeParts() {
	if len(s.plan.fresh) == 0 {
		return
	}
	for i := range s.plan.effects {
		if e := &s.plan.effects[i]; e.slot < 0 {
			part := s.plan.fresh[-1-e.slot]
			e.slot = s.accounts.add(Account{Currency: part.currency, Bank: true}, laterAccount{number: part.number})
		}
	}
}

// submit decides an operation. If all its accounts are on this shard it is posted. Else digest is set, and the operation gets this
// shard's vote: the first entry that takes the id out of NONE fixes it (docs/PROTOCOL.md, V1). settled is the account for which the leader has
// settled what was pending; 0: none.
func (s *State) submit(op Operation, digest *Digest, settled shard.Account) Result {
	if s.genesis == nil {
		return Result{Code: ResultNoEffect}
	}
	if reason := Check(op); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason}
	}
	if op.EndsHold() {
		return s.endHold(&op[0], s.marks.Level >= LevelFacts)
	}
	if op[0].kind() == KindExtend {
		return s.extendHold(&op[0])
	}
	if row, ok := s.known(op.ID()); ok {
		return s.answerContent(row, op, digest)
	}
	if digest == nil && s.postPlain(op) {
		return s.outcome(&s.row)
	}
	route, _ := s.Route(op)
	if reason := route.RefusalAt(s.marks.Level); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason}
	}
	mine, others, no := s.locate(op)
	if digest == nil && others > 0 || digest != nil && (mine == 0 || others == 0 && no.reason != ReasonNoAccount) {
		return Result{Code: ResultNoEffect}
	}
	if no.reason == ReasonNone {
		no = s.refuse()
	}
	if no.waits() && settled != no.account && s.busy(no.account) {
		// What is prepared may yet free or bring funds: refusing at once could be false (section 8).
		invariant.Sometimes("ledger: deferred a refusal")
		return Result{Code: ResultDefer, Reason: no.reason, Account: no.account, Available: no.available}
	}
	s.row = Row{Kind: RowIntra, Epoch: s.audit.epoch}
	if digest != nil {
		s.row.Kind, s.row.Epoch = RowPrepare, s.audit.epoch
		if len(op) == 1 {
			s.row.Digest = *digest
		}
	}
	switch {
	case no.reason != ReasonNone:
		s.row.State, s.row.Reason, s.row.Account, s.row.Available = Aborted, no.reason, no.account, no.available
		s.record(op, false)
	case digest != nil:
		s.makeParts()
		s.prepare(op, digest)
	default:
		s.makeParts()
		s.post(op)
	}
	return s.outcome(&s.row)
}

// postPlain posts what nearly every operation is: one transfer between two customers of this shard, or one capture, that all allow. Batches take a tenth
// less time for it. It returns false for all others, of which the rest of submit decides. That would do the same with these.
func (s *State) postPlain(op Operation) bool {
	r, x := &op[0], &s.accounts
	if len(op) > 1 || r.kind() != KindTransfer && r.kind() != KindCapture || r.Debit().OfBank() || r.Credit().OfBank() {
		return false
	}
	from, to := x.at(r.Debit(), 0), x.at(r.Credit(), 0)
	if from < 0 || to < 0 {
		return false
	}
	payer, payee, amount := x.slot(from), x.slot(to), r.amount()
	if payer.State|payee.State != AccountOpen || payee.Lowered || payer.Currency != r.currency() || payee.Currency != r.currency() ||
		!payer.hasRoom(true, amount) || !payee.hasRoom(false, amount) {
		return false
	}
	out := effect{slot: from, captured: amount, hold: r.data()}
	if captures := r.kind() == KindCapture; captures && s.refuseCapture(&out).reason != ReasonNone || !captures && amount.Cmp(payer.Spendable()) > 0 {
		return false
	}
	x.touch(from)
	x.touch(to)
	position := s.history.Len()
	s.row = Row{
		Kind: RowIntra, State: Committed, Epoch: s.audit.epoch, Position: position, Index: s.index, Term: s.term, Item: s.item, TimeNs: s.timeNs,
		Record: *r, PrevOf: [2]uint64{payer.last, payee.last},
	}
	s.history.Append(&s.row)
	s.ids.Put(r.ID(), position)
	if r.kind() == KindCapture {
		s.holds.take(&out)
		payer.Held = mustSub(payer.Held, amount)
	}
	payer.DebitsPosted, payer.last = wideAdd(payer.DebitsPosted, amount), position+1
	payee.CreditsPosted, payee.last = wideAdd(payee.CreditsPosted, amount), position+1
	x.unmix(from)
	x.unmix(to)
	return true
}

// waits reports whether a refusal is for want of money, which may come yet.
func (n *refusal) waits() bool {
	return n.reason == ReasonInsufficientFunds || n.reason == ReasonHoldExceeded
}

// busy reports whether something is prepared on an account.
func (s *State) busy(a shard.Account) bool {
	i, ok := s.accounts.find(a, 0)
	return ok && s.accounts.slot(i).prepared.head != 0
}

// refuse says why the accounts of s.plan do not allow the operation.
func (s *State) refuse() refusal {
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		if e.slot < 0 {
			continue // nothing limits it
		}
		if a := s.accounts.slot(e.slot); a.State != AccountOpen {
			if reason := a.State.refuses(e); reason != ReasonNone {
				return refusal{reason: reason, account: s.accounts.id(e.slot)}
			}
		}
	}
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		if e.slot < 0 {
			continue
		}
		a := s.accounts.slot(e.slot)
		if e.debit || e.held != (Amount{}) || e.captured != (Amount{}) {
			if no := s.short(e, a); no.reason != ReasonNone {
				return no
			}
		}
		if !a.hasRoom(e.debit || e.held != (Amount{}), wideAdd(e.amount, e.held)) {
			return refusal{reason: ReasonOverflow, account: s.accounts.id(e.slot)}
		}
	}
	return refusal{}
}

// refuses says why an account in this state cannot take its share. What is captured was set aside while the account allowed it.
func (s AccountState) refuses(e *effect) Reason {
	debits := e.debit && !e.amount.IsZero() || !e.held.IsZero()
	credits := !e.debit && !e.amount.IsZero()
	switch {
	case s == AccountClosed:
		return ReasonAccountClosed
	case s&AccountNoDebits != 0 && debits:
		return ReasonNoDebits
	case s&AccountNoCredits != 0 && credits:
		return ReasonNoCredits
	}
	return ReasonNone
}

// short says whether an account, or the hold from which is captured, lacks the money for its share.
func (s *State) short(e *effect, a *slot) refusal {
	if e.captured != (Amount{}) {
		if no := s.refuseCapture(e); no.reason != ReasonNone {
			no.account = s.accounts.id(e.slot)
			return no
		}
	}
	if e.held != (Amount{}) && s.pastEnd(int64(e.hold), s.timeNs) { // nobody is told "held" of what is free again at once
		return refusal{reason: ReasonNoHold, account: s.accounts.id(e.slot)}
	}
	if e.held != (Amount{}) && s.accounts.side(e.slot).holds.count == MaxHolds {
		return refusal{reason: ReasonFull, account: s.accounts.id(e.slot)}
	}
	need := e.held
	if e.debit {
		need = wideAdd(need, e.amount)
	}
	if need == (Amount{}) {
		return refusal{}
	}
	if available := a.Spendable(); need.Cmp(available) > 0 {
		return refusal{reason: ReasonInsufficientFunds, account: s.accounts.id(e.slot), available: available}
	}
	return refusal{}
}

// post does what the operation does, at once. s.row has what its rows share.
func (s *State) post(op Operation) {
	s.row.State = Committed
	if op[0].kind() == KindHold {
		s.row.Kind = RowHold
	}
	s.record(op, true)
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		a := s.accounts.slot(e.slot)
		posted, _ := a.side(e.debit)
		*posted = mustAdd(*posted, e.amount)
		if !e.held.IsZero() {
			s.placeHold(e.slot, &op[0])
		}
		if !e.captured.IsZero() {
			s.holds.take(e)
			a.capture(e.captured)
		}
		s.accounts.changed(e.slot)
	}
}

// prepare announces the effects of the operation on the accounts that are here, and adds it to the prepared set.
func (s *State) prepare(op Operation, digest *Digest) {
	s.row.State = Prepared
	s.record(op, true)
	s.announce(op, &node{record: op[0], digest: *digest, epoch: s.row.Epoch, position: s.row.Position})
}

// announce adds the effects of an operation to what is pending on the accounts of s.plan, and the operation to the prepared set.
func (s *State) announce(op Operation, n *node) {
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		a := s.accounts.slot(e.slot)
		_, pending := a.side(e.debit)
		*pending = mustAdd(*pending, e.amount)
		if !e.captured.IsZero() {
			s.holds.of(e).reserve(e.captured)
		}
		s.accounts.changed(e.slot)
	}
	s.addPrepared(op, n)
}

// addPrepared adds an operation to the prepared set, with a node for each account of s.plan.
func (s *State) addPrepared(op Operation, n *node) {
	var head ref
	n.plain = len(op) == 1 && op[0].kind() == KindTransfer
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		if n.slot, n.side = int32(e.slot), 1; e.debit {
			n.side = 0
		}
		head = s.prepared.add(*n, head, &s.accounts.slot(e.slot).prepared)
	}
}

// leave takes an operation out of P and posts what it had announced, if it commits. vote is as in preparedSet.remove. For an operation that is not
// plain, s.plan has its effects.
func (s *State) leave(at ref, vote int, commit bool) {
	n := &s.prepared.nodes[at]
	if n.plain {
		slot, debit, amount := int(n.slot), n.side == 0, n.record.amount()
		s.accounts.touch(slot)
		account := s.accounts.slot(slot)
		account.finish(debit, amount, commit)
		s.prepared.remove(at, vote, &s.accounts)
		s.accounts.changed(slot)
		return
	}
	s.prepared.remove(at, vote, &s.accounts)
	for i := range s.plan.effects {
		e := &s.plan.effects[i]
		s.accounts.touch(e.slot)
		a := s.accounts.slot(e.slot)
		a.finish(e.debit, e.amount, commit)
		if !e.captured.IsZero() {
			s.holds.of(e).unreserve(e.captured)
			if commit {
				s.holds.take(e)
				a.capture(e.captured)
			}
		}
		s.accounts.changed(e.slot)
	}
}

// answerContent answers an operation whose id is taken: the recorded outcome if the content is the same, else a conflict.
// digest is nil for an operation of one shard.
func (s *State) answerContent(row *Row, op Operation, digest *Digest) Result {
	if row.Kind != RowTombstone && !row.Record.Linked() {
		return s.answerRow(row, len(op) == 1 && row.Record == op[0])
	}
	if digest == nil {
		own := op.Digest()
		digest = &own
	}
	return s.answerRow(row, s.matches(row, digest))
}

func (s *State) answerRow(row *Row, same bool) Result {
	if same {
		res := s.outcome(row)
		res.TimeNs = row.TimeNs
		if row.State == Aborted && row.Record.Linked() && res.Account == 0 {
			res.Account, res.Available = s.explain(row.Position)
		}
		return res
	}
	invariant.Sometimes("ledger: id conflict")
	// The state is the other content's: it is told to nobody who asks for this one.
	return Result{Code: ResultConflict, State: Aborted, Reason: ReasonIDConflict}
}

// explain returns which account a refusal of several records is about. It stands in the row of a part that names it.
func (s *State) explain(position uint64) (shard.Account, Amount) {
	var r Row
	for p := position; p < s.history.Len(); p++ {
		s.history.Read(p, &r)
		if p > position && !r.Later {
			break
		}
		if r.Account != 0 {
			return r.Account, r.Available
		}
	}
	return 0, Amount{}
}

// matches reports whether a row is about the content with this digest.
func (s *State) matches(r *Row, digest *Digest) bool { return r.Wildcard || s.digestOf(r) == *digest }

// digestOf returns the digest of the operation whose first row is given.
func (s *State) digestOf(r *Row) Digest {
	switch {
	case r.Kind == RowTombstone || r.Digest != (Digest{}):
		return r.Digest
	case !r.Record.Linked():
		return DigestOf(r.Record)
	}
	return s.operationAt(r.Position).Digest()
}

// operationAt reads the operation whose first row stands at a position. Rows of an outcome have no text.
func (s *State) operationAt(position uint64) Operation {
	var op Operation
	var r Row
	for p := position; p < s.history.Len(); p++ {
		if s.history.Read(p, &r); p > position && !r.Later {
			break
		}
		op = append(op, r.Record)
	}
	return op
}

// OperationOf returns the operation of a row.
func (s *State) OperationOf(r *Row) Operation {
	op, _ := s.operationOf(r)
	return op
}

// TextOf returns the text that came with the operation of a row.
func (s *State) TextOf(r *Row) string {
	if r = s.firstRow(r); !r.Record.Linked() {
		return ""
	}
	return s.operationAt(r.Position).Text()
}

// firstRow returns the first row of an operation on this shard, given any: behind it stand its other parts, and its text.
func (s *State) firstRow(r *Row) *Row {
	for r.Later || r.Kind == RowCommit || r.Kind == RowAbort || r.Kind == RowHoldEnd || r.Kind == RowExtend {
		before := r.Position - 1
		if !r.Later {
			before = r.Prev - 1
		}
		r = &Row{}
		s.history.Read(before, r)
	}
	return r
}

// operationOf reads the operation of a row, and says which of its parts the row is.
func (s *State) operationOf(r *Row) (op Operation, part int) {
	if !r.Later && !r.Record.Linked() {
		return Operation{r.Record}, 0
	}
	first := r.Position
	for before := *r; before.Later; first-- {
		s.history.Read(first-1, &before)
	}
	return s.operationAt(first), int(r.Position - first)
}

// mustAdd adds amounts whose sum was checked when the operation was accepted.
func mustAdd(a, b Amount) Amount {
	sum, ok := a.Add(b)
	if !ok {
		invariant.Fail("%s + %s is larger than 2^127-1", a, b)
	}
	return sum
}

// mustSub takes back what was added before.
func mustSub(a, b Amount) Amount {
	diff, ok := a.Sub(b)
	if !ok {
		invariant.Fail("%s - %s is below zero", a, b)
	}
	return diff
}
