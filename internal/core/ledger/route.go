package ledger

import (
	"slices"

	"raftbank/internal/core/shard"
)

// MaxShards is the most shards that can take part in an operation: one for each side of each part.
const MaxShards = 2 * MaxParts

// Routing says which shards take part in an operation, and what happens on each. It is a plain
// value without pointers, so it can be copied and kept.
type Routing struct {
	shards [MaxShards]shard.ID // ascending
	// sides has the debit and the credit side of each part, as an index into shards plus 1.
	// The last element stays zero, so that Side can be asked about the row of any refund's link.
	sides   [MaxParts + 1][2]uint8
	count   uint8  // of shards
	last    uint8  // the shard of the conditions, as in sides; 0 if there are none
	payers  uint32 // bit i is set if shards[i] is a payer shard
	unknown shard.Account
}

// Route reports which shards take part in an operation, which of them pay, and where each side of
// each part happens. It is the only function that decides this, and it does not allocate.
//
// It needs no state, so every number of a series counts as an account, opened or not. The reason is
// ReasonNoAccount if no shard has one of the accounts (the other sides are still routed), and
// ReasonBadFlags or ReasonBadParts for some operations that Check refuses.
func Route(m shard.Map, op Operation) (r Routing, reason Reason) {
	if len(op) == 1 && r.routeSingle(&m, &op[0]) {
		return r, ReasonNone
	}
	refund := op.link() != nil
	whole := op
	op = op.Parts()
	if len(op) > MaxParts {
		return r, ReasonBadParts
	}
	for i := range op {
		if !op[i].Known() {
			return r, ReasonBadFlags
		}
		accounts := op[i].Accounts()
		homes := partShards(&m, op, accounts)
		for side, a := range accounts {
			// The payee of a hold takes no part, and the record that ends a hold may omit the
			// payee. The payee of a transfer with FlagAll takes part only once the amount is fixed.
			onlyNamed := side == 1 && (kinds[op[i].kind()].alone || op.AwaitsAmount())
			switch {
			case homes[side] != 0 && !onlyNamed:
				r.sides[i][side] = r.include(homes[side], i)
			case homes[side] == 0 && reason == ReasonNone && !(onlyNamed && a == 0):
				reason, r.unknown = ReasonNoAccount, a
			}
		}
	}
	for i := range op {
		// Only an account that some part debits can pay.
		a, at := op[i].Debit(), r.sides[i][0]
		if refund && at != 0 {
			r.payers |= 1 << (at - 1) // refunds compete for a leg at its keeper, like payments for funds
		}
		if at == 0 || a.OfBank() || r.payers&(1<<(at-1)) != 0 {
			continue
		}
		if op.debitsNet(a) {
			r.payers |= 1 << (at - 1)
		}
	}
	if len(op) < len(whole) && whole[len(op)].kind() == KindCondition {
		home, _ := m.Shard(whole[len(op)].Debit())
		r.last = uint8(slices.Index(r.Shards(), home) + 1)
	}
	return r, reason
}

// routeSingle is Route's shortcut for one record that moves or holds an amount between two
// customers. Every payment is routed several times, and this takes about half the instructions.
// For any other record it returns false and leaves r empty.
func (r *Routing) routeSingle(m *shard.Map, record *Record) bool {
	if !record.Known() || record.kind().isText() || record.amount().IsZero() || record.Debit() == record.Credit() {
		return false
	}
	from, _ := m.Shard(record.Debit())
	to, _ := m.Shard(record.Credit())
	switch {
	case from == 0 || to == 0:
		return false
	case kinds[record.kind()].alone:
		r.shards[0] = from
		r.count = 1
		r.sides[0] = [2]uint8{1, 0}
		r.payers = 1
	default:
		debit, credit := flag(from > to), flag(to > from) // their indexes
		r.shards[debit] = from
		r.shards[credit] = to
		r.count = 1 + debit + credit
		r.sides[0], r.payers = [2]uint8{debit + 1, credit + 1}, 1<<debit
	}
	return true
}

// partShards returns the shards of a part's debit and credit account, or 0 for an account that no
// shard has. Company accounts exist on every shard, so a company account's side is assigned to the
// shard of the part's other side. A part between two company accounts is assigned to the shard of
// the operation's first customer or, in a company refund, of the payment's anchor.
func partShards(m *shard.Map, op Operation, accounts [2]shard.Account) [2]shard.ID {
	var both shard.ID
	switch bankPays, bankReceives := accounts[0].OfBank(), accounts[1].OfBank(); {
	case !bankPays && !bankReceives:
		debit, _ := m.Shard(accounts[0])
		credit, _ := m.Shard(accounts[1])
		return [2]shard.ID{debit, credit}
	case !bankPays:
		both, _ = m.Shard(accounts[0])
	case !bankReceives:
		both, _ = m.Shard(accounts[1])
	case op.IsCompanyRefund():
		both = anchorShard(m, op[0].namedAnchor())
	default:
		both = firstCustomerShard(m, op)
	}
	return [2]shard.ID{both, both}
}

// firstCustomerShard returns the shard of the first customer that an operation names, or the first
// shard if it names none.
func firstCustomerShard(m *shard.Map, op Operation) shard.ID {
	for i := range op {
		for _, a := range op[i].Accounts() {
			if id, ok := m.Shard(a); ok {
				return id
			}
		}
	}
	return m.First()
}

// debitsNet reports whether a customer pays: the net is negative, or a hold is placed or
// captured, whatever the account receives in the same operation.
func (o Operation) debitsNet(a shard.Account) bool {
	e := o.net(a)
	return !e.captured.IsZero() || !e.spends().IsZero()
}

// include adds a shard to the participants and returns its index plus 1. The sides of the parts up
// to lastPart keep pointing at their shards.
func (r *Routing) include(id shard.ID, lastPart int) uint8 {
	at := uint8(0)
	for at < r.count && r.shards[at] < id {
		at++
	}
	if at < r.count {
		if r.shards[at] == id {
			return at + 1
		}
		copy(r.shards[at+1:], r.shards[at:r.count])
		for i := range lastPart + 1 {
			for side, index := range r.sides[i] {
				if index > at {
					r.sides[i][side]++
				}
			}
		}
	}
	r.shards[at] = id
	r.count++
	return at + 1
}

// Shards returns the participants in ascending order. The slice points into r.
func (r *Routing) Shards() []shard.ID { return r.shards[:r.count:r.count] }

// Has reports whether a shard takes part.
func (r *Routing) Has(id shard.ID) bool { return slices.Contains(r.Shards(), id) }

// Cross reports whether more than one shard takes part.
func (r *Routing) Cross() bool { return r.count > 1 }

// peerOf returns the other participant if there are two and id is one of them, otherwise 0.
func (r *Routing) peerOf(id shard.ID) shard.ID {
	switch {
	case r.count == 2 && r.shards[0] == id:
		return r.shards[1]
	case r.count == 2 && r.shards[1] == id:
		return r.shards[0]
	}
	return 0
}

// Pays reports whether a shard is a payer shard: a customer on it has a negative net, or a hold
// there is placed or captured, or it keeps a leg that is refunded. Only payer shards can lack
// funds. The company accounts never do.
func (r *Routing) Pays(id shard.ID) bool {
	i := slices.Index(r.Shards(), id)
	return i >= 0 && r.payers&(1<<i) != 0
}

// VotesLast reports whether a shard has the accounts of the operation's conditions. It must be asked
// after all other participants have voted YES, so that its vote is the commit point.
func (r *Routing) VotesLast(id shard.ID) bool { return r.last != 0 && r.shards[r.last-1] == id }

// Side returns the shard on which the debit or the credit side of a part happens. It is 0 for an
// account that no shard has, and for the payee of a hold.
func (r *Routing) Side(part int, debit bool) shard.ID {
	at := r.sides[part][1]
	if debit {
		at = r.sides[part][0]
	}
	if at == 0 {
		return 0
	}
	return r.shards[at-1]
}

// Unknown returns the account that ReasonNoAccount from Route is about, otherwise 0.
func (r *Routing) Unknown() shard.Account { return r.unknown }

// RefusalAt returns why a shard at a format level does not accept the operation, or ReasonNone.
// Below LevelFacts an operation reaches at most two shards, and only one of them pays. Such a
// refusal leaves no trace, so the same id can be used after the upgrade.
func (r *Routing) RefusalAt(level uint32) Reason {
	switch {
	case level >= LevelFacts:
	case r.count > 2:
		return ReasonTooManyShards
	case r.payers&(r.payers-1) != 0:
		return ReasonPayersApart
	}
	return ReasonNone
}

// Level returns the format level that every participant must have reached.
func (r *Routing) Level() uint32 {
	if r.RefusalAt(LevelFirst) != ReasonNone {
		return LevelFacts
	}
	return LevelFirst
}

// Route is the function Route with the logged table. Before GENESIS no account has a shard.
func (s *State) Route(op Operation) (Routing, Reason) {
	if s.genesis == nil {
		return Routing{}, ReasonNoAccount
	}
	return Route(s.placement.table, op)
}
