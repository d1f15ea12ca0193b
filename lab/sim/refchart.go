package sim

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rules for the chart of accounts: the company's own accounts
// with their types, the bank's time zone, and the period lock. The chart is a list of entries that
// clients copy to every shard. A shard accepts a new entry only at the next index, so that the
// copies stay in the same order. A CONFIRM entry says that all shards have the earlier entries.
//
// A payment may have two terms: an effective date, which is the day in whose books it counts, and
// permission to overdraw. Once November is locked, a shard refuses a payment dated 30 November,
// which would change that month's reports. The period is closed when its lock is confirmed
// (docs/internals/protocol/books.md).

// refChart is a shard's copy of the chart. It keeps entries in their encoded form: the kind at byte
// 0, the account at 1, the account type at 9, the day at 10, and the text from 13 on.
type refChart struct {
	entries        []string // all entries except offsets and settings
	opened         []string // names of the added accounts, in the order of their numbers
	confirmed      int      // how many added accounts are confirmed to exist on every shard
	zone           string
	zoneFixed      bool
	locked, closed ledger.Day // the last day that is locked, and the last day that is closed
	offsets        []string   // time zone offsets, indexed separately from entries
	refundSettings []string   // entries that allow or forbid refunds, also indexed separately
	payoutSettings []string   // entries that mark or unmark payout accounts, likewise
	groups         []string   // entries that set or remove groups of customers' accounts, likewise
}

// offsetAt returns the UTC offset that the chart records for a time, or else the offset of the
// simulated zone. An entry's text gives the offset in seconds and its end in Unix nanoseconds:
// "3600 until 1800000000000000000".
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
	return lastSetting(c.refundSettings, a) == ledger.ChartNoRefund
}

// markedPayout reports whether an account is marked as a payout account.
func (c *refChart) markedPayout(a shard.Account) bool {
	return lastSetting(c.payoutSettings, a) == ledger.ChartPayout
}

// lastSetting returns the kind of a list's last entry for an account, or 0.
func lastSetting(list []string, a shard.Account) ledger.ChartKind {
	for _, entry := range slices.Backward(list) {
		if shard.Account(binary.LittleEndian.Uint64([]byte(entry[1:]))) == a {
			return ledger.ChartKind(entry[0])
		}
	}
	return 0
}

// groupTypes returns the type of each group of customers' accounts, by pattern.
func (c *refChart) groupTypes() map[string]ledger.AccountType {
	types := map[string]ledger.AccountType{}
	for _, entry := range c.groups {
		types[entry[13:]] = ledger.AccountType(entry[9])
		if ledger.ChartKind(entry[0]) == ledger.ChartNoGroup {
			delete(types, entry[13:])
		}
	}
	return types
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

// isPayoutAccount reports whether money that is paid to a company account leaves the company or its
// currency, whether or not the account is marked.
func (c *refChart) isPayoutAccount(a shard.Account) bool {
	if a == shard.World || a == shard.Exchange {
		return true
	}
	return c.typeOf(a) == ledger.TypeAsset || c.noRefund(a) && c.typeOf(a) != ledger.TypeRevenue
}

// dateOfTerms returns an operation's effective date, or 0 if it lacks ledger.FlagDated. A record
// has its flags at byte 62, and the date at byte 60.
func dateOfTerms(op ledger.Operation) ledger.Day {
	if op[0][62]&8 == 0 {
		return 0
	}
	return ledger.Day(binary.LittleEndian.Uint16(op[0][60:]))
}

// overdraws reports whether op has ledger.FlagOverdraw.
func overdraws(op ledger.Operation) bool { return op[0][62]&16 != 0 }

// inLockedPeriod reports whether an operation has an explicit effective date in the locked period.
func (s *refShard) inLockedPeriod(op ledger.Operation) bool {
	day := dateOfTerms(op)
	return day != 0 && day <= s.chart.locked
}

// bankAccounts returns the number of company accounts that this shard knows.
func (s *refShard) bankAccounts() int { return s.genesisBankAccounts + len(s.chart.opened) }

// lacksBankAccount reports whether a is in the range of company accounts, but unknown to this
// shard.
func (s *refShard) lacksBankAccount(a shard.Account) bool {
	return a.OfBank() && int(a-shard.World) >= s.bankAccounts()
}

// changeChart models ChangeChart. Simulated clients send only well-formed entries.
func (s *refShard) changeChart(change ledger.Change) verdict {
	le, c := binary.LittleEndian, &s.chart
	index, entry := int(le.Uint32(change[1:])), change[5:]
	account, day, text := shard.Account(le.Uint64(entry[1:])), ledger.Day(le.Uint16(entry[10:])), string(entry[13:])
	unfit := verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	kind := ledger.ChartKind(entry[0])
	// Choose the list that the entry belongs to, and the format level that it needs.
	list, level := &c.entries, ledger.LevelNames
	switch kind {
	case ledger.ChartOffset:
		list, level = &c.offsets, ledger.LevelCorrections
	case ledger.ChartNoRefund, ledger.ChartAllowRefund:
		list, level = &c.refundSettings, ledger.LevelControls
	case ledger.ChartPayout, ledger.ChartNoPayout:
		list, level = &c.payoutSettings, ledger.LevelBlocks
	case ledger.ChartGroup, ledger.ChartNoGroup:
		list, level = &c.groups, ledger.LevelConditions
	}
	setting := list == &c.refundSettings || list == &c.payoutSettings
	switch {
	case s.level < level || index > len(*list):
		return unfit
	case index < len(*list) && (*list)[index] != string(entry):
		return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
	case index < len(*list): // a retry
		return verdict{code: ledger.ResultChanged}
	// The names of the configured company accounts must be recorded first. The three built-in
	// accounts, @world to @fx, need no such record.
	case len(s.bankNames) < s.genesisBankAccounts-int(shard.Exchange+1-shard.World):
		return unfit
	// Each of the remaining cases accepts one kind of entry if its precondition holds. A new
	// account needs the next free number and an unused name.
	case kind == ledger.ChartOpen && int(account-shard.World) == s.bankAccounts() && !slices.Contains(c.opened, text):
		c.opened = append(c.opened, text)
	case (kind == ledger.ChartType || setting) && !s.lacksBankAccount(account):
	case list == &c.groups: // a client that has lost the race for the index decides again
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
