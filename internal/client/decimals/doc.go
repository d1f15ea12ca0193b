// Package decimals finds out how many decimal places a currency has, and records them in the bank's
// logs (docs/internals/protocol/settings.md, "Decimal places").
//
// An entry in any cluster's log is final, so any replica may report it, and it is cached
// permanently. Only the first cluster's leader can confirm that a currency has no entry, because
// every entry is written there first.
//
// Read first: DecimalPlaces in decimals.go.
package decimals
