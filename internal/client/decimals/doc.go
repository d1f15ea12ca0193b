// Package decimals finds out how many decimal places a currency has, and records them in the bank's
// logs (docs/internals/protocol.md, "Decimal places").
//
// An entry in any cluster's log is final, so any replica may report it, and it is cached permanently.
// That a currency has no entry is believed only of the first cluster's leader, because every entry is
// written there first.
//
// Read first: DecimalPlaces in decimals.go.
package decimals
