package daemon

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/text/iso4217"
)

// foundingDecimals returns the decimal places that a new bank records for its currencies. It takes
// them from the configuration, and from ISO 4217 for the bank's initial currency if the
// configuration omits it.
func foundingDecimals(t *shard.Topology) []shard.Decimals {
	table := t.AllDecimals()
	if slices.ContainsFunc(table, func(d shard.Decimals) bool { return d.Currency == t.Currency }) {
		return table
	}
	digits, _ := iso4217.Digits(t.Currency.String())
	return append(slices.Clone(table), shard.Decimals{Currency: t.Currency, Digits: uint8(digits)})
}
