package search

import (
	"encoding/binary"
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// quarterNs is the resolution of totals. Every time zone's midnight is a multiple of it.
const quarterNs = int64(15 * time.Minute)

// The sums of a tally.
const (
	sumPaid = iota
	sumRefunded
	sumFeesPaid
	sumFeesReturned
	sumTopUps
	sumPayouts
	sumCount
)

// tally adds up payments in one currency.
type tally struct {
	payments, refunds uint64
	sums              [sumCount]ledger.Amount
}

func (t *tally) add(other *tally) {
	t.payments, t.refunds = t.payments+other.payments, t.refunds+other.refunds
	for i := range t.sums {
		t.sums[i] = t.sums[i].WideAdd(other.sums[i])
	}
}

func (t *tally) addPaid(amount ledger.Amount) {
	t.payments, t.sums[sumPaid] = t.payments+1, t.sums[sumPaid].WideAdd(amount)
}

// tallyKey says what a tally is about. Account 0 is the whole bank.
type tallyKey struct {
	account  shard.Account
	quarter  uint32 // since 1970
	currency shard.Currency
	// keeper is set in the bank's tallies: the shard that wrote their rows. A child has those of its
	// parent too, because it built its index as a learner.
	keeper shard.ID
}

// tallies are the totals of a segment.
type tallies struct {
	all map[tallyKey]*tally
	// bank is the bank's tally that was used last, and bankKey its key.
	bank    *tally
	bankKey tallyKey
}

func (t *tallies) get(key tallyKey) *tally {
	if t.bank != nil && key == t.bankKey {
		return t.bank
	}
	found := t.all[key]
	if found == nil {
		if t.all == nil {
			t.all = map[tallyKey]*tally{}
		}
		found = &tally{}
		t.all[key] = found
	}
	if key.account == 0 {
		t.bank, t.bankKey = found, key
	}
	return found
}

// addPayment adds a committed payment to the totals of its opened accounts on this shard and, if
// it has a keeper, to those of the bank.
func (t *tallies) addPayment(op ledger.Operation, dateNs int64, keeper shard.ID, a *ledger.Archive) {
	quarter := uint32(max(dateNs, 0) / quarterNs)
	if r := &op[0]; len(op) == 1 && !r.Debit().OfBank() && !r.Credit().OfBank() {
		// The code below gives the same, but would add a fifth to the cost of a plain transfer.
		if keeper != 0 {
			t.get(tallyKey{0, quarter, r.Currency(), keeper}).addPaid(r.Amount())
		}
		if r.Credit().Series() != 0 && a.Has(r.Credit()) {
			t.get(tallyKey{r.Credit(), quarter, r.Currency(), 0}).addPaid(r.Amount())
		}
		return
	}
	_, refund := op.RefundOf()
	parts := op.Parts()
	var counted [2 * ledger.MaxParts]*tally
	bankCounted := counted[:0] // the bank counts a payment once per currency
	for i := range parts {
		for _, account := range [2]shard.Account{parts[i].Debit(), parts[i].Credit()} {
			if account.OfBank() || touches(parts[:i], account) {
				continue
			}
			var share tally
			if !share.setShare(parts[i:], account, refund) {
				continue
			}
			key := tallyKey{account, quarter, parts[i].Currency(), 0}
			if account.Series() != 0 && a.Has(account) {
				t.get(key).add(&share)
			}
			if keeper == 0 {
				continue
			}
			key.account, key.keeper = 0, keeper
			bank := t.get(key)
			if slices.Contains(bankCounted, bank) {
				share.payments, share.refunds = 0, 0
			} else if share.payments+share.refunds > 0 {
				bankCounted = append(bankCounted, bank)
			}
			bank.add(&share)
		}
	}
}

func touches(parts ledger.Operation, a shard.Account) bool {
	for i := range parts {
		if parts[i].Touches(a) {
			return true
		}
	}
	return false
}

// setShare sets an empty tally to what a payment means for a customer's account, and reports whether
// that is anything. Money that the account passes on within the payment counts for the next one.
func (t *tally) setShare(parts ledger.Operation, a shard.Account, refund bool) (counts bool) {
	var received, sent ledger.Amount
	for i := range parts {
		sum, p := (*ledger.Amount)(nil), &parts[i]
		switch debit, credit := p.Debit(), p.Credit(); {
		case credit == a && !debit.OfBank():
			received = received.WideAdd(p.Amount())
		case debit == a && !credit.OfBank():
			sent = sent.WideAdd(p.Amount())
		case debit == a && credit == shard.Fees:
			sum = &t.sums[sumFeesPaid]
		case credit == a && debit == shard.Fees:
			sum = &t.sums[sumFeesReturned]
		case credit == a && debit == shard.World:
			sum = &t.sums[sumTopUps]
		case debit == a && credit == shard.World:
			sum = &t.sums[sumPayouts]
		}
		if sum != nil {
			*sum, counts = sum.WideAdd(p.Amount()), true
		}
	}
	switch net := received.Cmp(sent); {
	case net > 0 && !refund:
		t.addPaid(received.MustSub(sent))
	case net < 0 && refund:
		t.refunds, t.sums[sumRefunded] = 1, sent.MustSub(received)
	default:
		return counts
	}
	return true
}

// encode returns the stored form of the tallies by series, with the bank's under 0.
func (t *tallies) encode() map[uint32][]byte {
	values := map[uint32][]byte{}
	for key, v := range t.all {
		b := values[key.account.Series()]
		for _, n := range [...]uint64{uint64(key.account), uint64(key.quarter), uint64(key.currency), uint64(key.keeper), v.payments, v.refunds} {
			b = binary.AppendUvarint(b, n)
		}
		for _, sum := range v.sums {
			b = binary.AppendUvarint(binary.AppendUvarint(b, sum.Lo), sum.Hi)
		}
		values[key.account.Series()] = b
	}
	return values
}

// decodeTallies calls each for the tallies of a value that encode returned.
func decodeTallies(value []byte, each func(tallyKey, *tally)) {
	var v tally
	for r := codec.NewReader(value); r.Len() > 0 && r.Err() == nil; {
		key := tallyKey{shard.Account(r.Uvarint()), uint32(r.Uvarint()), shard.Currency(r.Uvarint()), shard.ID(r.Uvarint())}
		v.payments, v.refunds = r.Uvarint(), r.Uvarint()
		for i := range v.sums {
			v.sums[i] = ledger.Amount{Lo: r.Uvarint(), Hi: r.Uvarint()}
		}
		each(key, &v)
	}
}
