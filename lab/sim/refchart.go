package sim

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// The rules for the chart and for a payment's terms, written down once more for the reference model.

// refChart is a shard's copy of the chart.
type refChart struct {
	entries        []string // as in their changes
	opened         []string // names, in the order of their numbers
	confirmed      int      // how many of those every shard is said to have
	zone           string
	zoneFixed      bool
	locked, closed ledger.Day
	offsets        []string // entries, which have their own indexes
	refundSettings []string // likewise
}

// offsetAt returns the recorded offset of a time, or else that of the simulated zone.
func (c *refChart) offsetAt(timeNs int64) (seconds int32, recorded bool) {
	for _, entry := range c.offsets {
		first, second, _ := strings.Cut(entry[13:], " until ")
		offset, _ := strconv.Atoi(first)
		if untilNs, _ := strconv.ParseInt(second, 10, 64); timeNs < untilNs {
			return int32(offset), true
		}
	}
	return zoneSeconds[c.zone], false
}

// noRefund reports whether an account is set to not refundable.
func (c *refChart) noRefund(a shard.Account) bool {
	for _, entry := range slices.Backward(c.refundSettings) {
		if shard.Account(binary.LittleEndian.Uint64([]byte(entry[1:]))) == a {
			return ledger.ChartKind(entry[0]) == ledger.ChartNoRefund
		}
	}
	return false
}

// typeOf returns the type of a company account other than @world and @fx.
func (c *refChart) typeOf(a shard.Account) ledger.AccountType {
	for _, entry := range slices.Backward(c.entries) {
		if shard.Account(binary.LittleEndian.Uint64([]byte(entry[1:]))) == a {
			return ledger.AccountType(entry[9])
		}
	}
	if a == shard.Fees {
		return ledger.TypeRevenue
	}
	return ledger.TypeUnclassified
}

func (c *refChart) isPayoutAccount(a shard.Account) bool {
	if a == shard.World || a == shard.Exchange {
		return true
	}
	return c.typeOf(a) == ledger.TypeAsset || c.noRefund(a) && c.typeOf(a) != ledger.TypeRevenue
}

// dateOfTerms returns an operation's effective date, or 0.
func dateOfTerms(op ledger.Operation) ledger.Day {
	if op[0][62]&8 == 0 {
		return 0
	}
	return ledger.Day(binary.LittleEndian.Uint16(op[0][60:]))
}

func overdraws(op ledger.Operation) bool { return op[0][62]&16 != 0 }

// inLockedPeriod reports whether the shard refuses an operation with an unused id for its date.
func (s *refShard) inLockedPeriod(op ledger.Operation) bool {
	day := dateOfTerms(op)
	return day != 0 && day <= s.chart.locked
}

// bankAccounts returns how many accounts the bank itself has on this shard.
func (s *refShard) bankAccounts() int { return s.bank + len(s.chart.opened) }

// lacksBankAccount reports whether a number is reserved for the bank, and not in use on this shard.
func (s *refShard) lacksBankAccount(a shard.Account) bool {
	return a.OfBank() && int(a-shard.World) >= s.bankAccounts()
}

// changeChart is the reference for ChangeChart. Simulated clients send only well-formed entries.
func (s *refShard) changeChart(change ledger.Change) verdict {
	le, c := binary.LittleEndian, &s.chart
	index, entry := int(le.Uint32(change[1:])), change[5:]
	account, day, text := shard.Account(le.Uint64(entry[1:])), ledger.Day(le.Uint16(entry[10:])), string(entry[13:])
	unfit := verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	kind := ledger.ChartKind(entry[0])
	list, level := &c.entries, ledger.LevelNames
	if kind == ledger.ChartOffset {
		list, level = &c.offsets, ledger.LevelCorrections
	}
	setting := kind == ledger.ChartNoRefund || kind == ledger.ChartAllowRefund
	if setting {
		list, level = &c.refundSettings, ledger.LevelControls
	}
	switch {
	case s.level < level || index > len(*list):
		return unfit
	case index < len(*list) && (*list)[index] != string(entry):
		return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
	case index < len(*list):
		return verdict{code: ledger.ResultChanged}
	case len(s.bankNames) < s.bank-int(shard.Exchange+1-shard.World):
		return unfit
	case kind == ledger.ChartOpen && int(account-shard.World) == s.bankAccounts() && !slices.Contains(c.opened, text):
		c.opened = append(c.opened, text)
	case (kind == ledger.ChartType || setting) && !s.lacksBankAccount(account):
	case kind == ledger.ChartOffset && c.zone != "":
	case kind == ledger.ChartZone && !c.zoneFixed:
		c.zone, c.zoneFixed = text, true
	case kind == ledger.ChartLock && day > c.locked:
		c.locked, c.zoneFixed = day, true
	case kind == ledger.ChartReopen && day < c.locked:
		c.locked, c.closed = day, min(c.closed, day)
	case kind == ledger.ChartConfirm:
		c.confirmed, c.closed = len(c.opened), c.locked
	default:
		return unfit
	}
	*list = append(*list, string(entry))
	s.nameActor()
	s.rows += uint64(len(ledger.Operation{ledger.Record{}}.WithText(text)))
	return verdict{code: ledger.ResultChanged}
}
