package api

import (
	"bytes"

	"raftbank/internal/core/ledger"
)

// String returns the name of the reason, for example "insufficient_funds", or "" if there is none.
//
// Deprecated: A Reason is a string.
func (r Reason) String() string { return string(r) }

// Compare returns -1, 0 or +1 as id sorts before, with or after other.
//
// Deprecated: Use bytes.Compare(id[:], other[:]).
func (id ID) Compare(other ID) int { return bytes.Compare(id[:], other[:]) }

// Sub returns a - b. If b is larger than a, ok is false.
//
// Deprecated: Subtract the results of Big.
func (a Amount) Sub(b Amount) (diff Amount, ok bool) {
	d, ok := ledger.Amount(a).Sub(ledger.Amount(b))
	return Amount(d), ok
}
