package ledger

import (
	"cmp"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// The ledger counts in minor units and never uses decimal places. It keeps them so that all clients
// convert "12.50" in the same way. docs/internals/protocol/settings.md, "Decimal places", says how
// clients keep the shards in agreement.

const (
	// MaxCurrencies bounds the currencies whose decimal places a shard records.
	MaxCurrencies = 10_000
	// decimalsSize is the size in bytes of an encoded entry: currency 4, digits 1.
	decimalsSize = 5
)

// decimalsTable is what a shard has recorded. An entry is never changed or removed.
type decimalsTable struct {
	confirmed bool             // the bank was founded with a table, or an operator confirmed one
	entries   []shard.Decimals // sorted by currency; empty unless confirmed
}

// ConfirmDecimals returns the changes that give a shard its first table. There is at least one, and
// they belong in one request.
func ConfirmDecimals(table []shard.Decimals) []Change {
	changes := []Change{{byte(ChangeConfirmDecimals)}}
	for _, d := range table {
		if len(changes[len(changes)-1])+decimalsSize > MaxChangeBytes {
			changes = append(changes, Change{byte(ChangeConfirmDecimals)})
		}
		changes[len(changes)-1] = appendDecimals(changes[len(changes)-1], d)
	}
	return changes
}

// AddDecimals returns the change that adds a currency to a confirmed table.
func AddDecimals(d shard.Decimals) Change { return appendDecimals([]byte{byte(ChangeAddDecimals)}, d) }

// Decimals returns the recorded decimal places, and whether the shard has a confirmed table. The
// caller must not change the entries.
func (s *State) Decimals() (entries []shard.Decimals, confirmed bool) {
	return s.decimals.entries, s.decimals.confirmed
}

func appendDecimals(b []byte, d shard.Decimals) []byte {
	return append(binary.LittleEndian.AppendUint32(b, uint32(d.Currency)), d.Digits)
}

func readDecimals(r *codec.Reader) shard.Decimals {
	d := shard.Decimals{Currency: shard.Currency(r.Uint32()), Digits: r.Byte()}
	if !d.Currency.Valid() || d.Digits > shard.MaxDigits {
		r.Invalid("invalid decimal places")
	}
	return d
}

func byCurrency(a, b shard.Decimals) int { return cmp.Compare(a.Currency, b.Currency) }

// recordDecimals adds all entries of a change to the table, or none. The result is ResultConflict
// if a currency is already recorded with other digits.
func (s *State) recordDecimals(r *codec.Reader, confirm bool) Result {
	if s.marks.Level < LevelFacts || !confirm && !s.decimals.confirmed {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	entries := slices.Clone(s.decimals.entries)
	for r.Len() > 0 {
		d := readDecimals(r)
		at, known := slices.BinarySearchFunc(entries, d, byCurrency)
		switch {
		case r.Err() != nil:
			return Result{Code: ResultNoEffect, Reason: ReasonBadCurrency}
		case known && entries[at] != d:
			return Result{Code: ResultConflict, Reason: ReasonSettings}
		case !known && len(entries) == MaxCurrencies:
			return Result{Code: ResultNoEffect, Reason: ReasonFull}
		case !known:
			entries = slices.Insert(entries, at, d)
		}
	}
	s.decimals = decimalsTable{confirmed: true, entries: entries}
	return Result{Code: ResultChanged}
}

// RestoreDecimals gives a restored shard the table of its backup. It must be called after SetMarks,
// and reports whether the table is valid.
func (s *State) RestoreDecimals(table []shard.Decimals) bool {
	for _, c := range ConfirmDecimals(table) {
		if s.applyChange(c).Code != ResultChanged {
			return false
		}
	}
	return true
}

// appendTo encodes confirmed 1, number of entries 4, entries.
func (t decimalsTable) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(append(b, flag(t.confirmed)), uint32(len(t.entries)))
	for _, d := range t.entries {
		b = appendDecimals(b, d)
	}
	return b
}

func (t *decimalsTable) decode(r *codec.Reader) {
	t.confirmed = r.Bool()
	for n := range r.Count(decimalsSize) {
		d := readDecimals(r)
		if !t.confirmed || n == MaxCurrencies || n > 0 && byCurrency(t.entries[n-1], d) >= 0 {
			r.Invalid("invalid table of decimal places")
			return
		}
		t.entries = append(t.entries, d)
	}
}
