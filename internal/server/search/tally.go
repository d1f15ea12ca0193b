package search

import (
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// quarterNs is the resolution of totals. Midnight falls on a quarter hour in every time zone.
const quarterNs = int64(15 * time.Minute)

// The indexes of tally.sums.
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

// tallyKey identifies a tally. Account 0 means the whole bank.
type tallyKey struct {
	account shard.Account
	// company, if not 0, is the number of a company account minus shard.World. The tally then has
	// only sumTopUps and sumPayouts, for what customers received from that account and paid to it.
	company uint32
	tallyScope
}

// tallyScope is the part of a key that consecutive tallies usually share.
type tallyScope struct {
	quarter  uint32 // quarter hours since 1970
	currency shard.Currency
	// writtenBy is the shard that wrote the tallied rows. It is set only in the bank's tallies. A
	// shard created by a split has also indexed its parent's rows, and must not count them again.
	writtenBy shard.ID
}

// tallies are the totals of a segment.
type tallies struct {
	series []tallyLog   // indexed by account series; the bank's tallies are at index 0
	bytes  int          // of all logs
	queued []keyedTally // not yet in the logs
	merger tallyMerger
	// bank accumulates consecutive payments in bankScope until flushBank. It is unused while
	// bankScope is zero.
	bank      tally
	bankScope tallyScope
}

func newTallies() tallies { return tallies{series: make([]tallyLog, shard.Series+1)} }

func (t *tallies) add(key tallyKey, share *tally) {
	series := key.account.Series()
	log := &t.series[series]
	if log.data == nil {
		log.data = make([]byte, 0, firstBytes)
	}
	t.bytes -= len(log.data)
	log.add(key, share)
	if len(log.data) >= max(mergeBytes, 2*int(log.mergedBytes)) {
		*log = t.merger.merged(log, series)
	}
	t.bytes += len(log.data)
}

// ofBank returns the bank's tally in a scope. It is valid until the next call.
func (t *tallies) ofBank(scope tallyScope) *tally {
	if scope != t.bankScope {
		t.flushBank()
		t.bankScope = scope
	}
	return &t.bank
}

// flushBank moves the bank's tally to its log, where queries find it.
func (t *tallies) flushBank() {
	if t.bankScope != (tallyScope{}) {
		t.add(tallyKey{0, 0, t.bankScope}, &t.bank)
		t.bank, t.bankScope = tally{}, tallyScope{}
	}
}

// addPayment adds a committed payment to the totals of its named customer accounts on this shard.
// If writtenBy is not 0, it also adds the payment to the bank's totals.
func (t *tallies) addPayment(op ledger.Operation, dateNs int64, writtenBy shard.ID, a *ledger.Archive) {
	quarter := uint32(max(dateNs, 0) / quarterNs)
	if r := &op[0]; len(op) == 1 && !r.Debit().OfBank() && !r.Credit().OfBank() {
		// Fast path. The general code below gives the same result, but would make a plain transfer
		// a fifth more expensive to index.
		if writtenBy != 0 {
			t.ofBank(tallyScope{quarter, r.Currency(), writtenBy}).addPaid(r.Amount())
		}
		if r.Credit().Series() != 0 && a.Has(r.Credit()) {
			var share tally
			share.addPaid(r.Amount())
			t.queue(tallyKey{r.Credit(), 0, tallyScope{quarter, r.Currency(), 0}}, &share)
		}
		return
	}
	_, refund := op.RefundOf()
	parts := op.Parts()
	var counted [2 * ledger.MaxParts]shard.Currency
	bankCounted := counted[:0] // the bank counts a payment once per currency
	for i := range parts {
		t.addCompanyPart(&parts[i], tallyScope{quarter, parts[i].Currency(), writtenBy}, a)
		for _, account := range [2]shard.Account{parts[i].Debit(), parts[i].Credit()} {
			if account.OfBank() || touches(parts[:i], account) {
				continue
			}
			var share tally
			if !share.setShare(parts[i:], account, refund) {
				continue
			}
			currency := parts[i].Currency()
			if account.Series() != 0 && a.Has(account) {
				t.queue(tallyKey{account, 0, tallyScope{quarter, currency, 0}}, &share)
			}
			if writtenBy == 0 {
				continue
			}
			if slices.Contains(bankCounted, currency) {
				share.payments, share.refunds = 0, 0
			} else if share.payments+share.refunds > 0 {
				bankCounted = append(bankCounted, currency)
			}
			t.ofBank(tallyScope{quarter, currency, writtenBy}).add(&share)
		}
	}
}

// addCompanyPart tallies a part of a payment if it is between a customer and a company account that
// is not built in. Queries group such accounts by type, but an account's type can change, so each
// account has its own tallies.
func (t *tallies) addCompanyPart(p *ledger.Record, scope tallyScope, a *ledger.Archive) {
	customer, company := p.Debit(), p.Credit()
	sum := sumPayouts
	if customer.OfBank() {
		customer, company = company, customer
		sum = sumTopUps
	}
	if customer.OfBank() || !company.OfBank() || company <= shard.Exchange {
		return
	}
	var share tally
	share.sums[sum] = p.Amount()
	key := tallyKey{company: uint32(company - shard.World), tallyScope: scope}
	if scope.writtenBy != 0 {
		t.add(key, &share)
	}
	if customer.Series() != 0 && a.Has(customer) {
		key.account, key.writtenBy = customer, 0
		t.queue(key, &share)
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

// setShare fills an empty tally with a payment's effect on a customer's account, and reports
// whether the payment has an effect to tally. Money that the account passes on within the payment
// counts as volume only for the account that receives it next.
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
