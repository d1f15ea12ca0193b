package txn

import "raftbank/internal/core/ledger"

// Verdict applies the commit rule (docs/internals/protocol/outcome.md) to a transfer with the
// given number of participants. facts has at most one fact from each of them, in any order. A
// participant that has not voted, or not answered, is left out or given as FactNone.
//
// The transfer is committed if all have voted YES, or if one has committed it, which it does only
// after all have voted YES. Otherwise it is aborted if one has aborted it, and undecided if none has.
// Votes and outcomes never change, so the facts need not be of the same moment.
func Verdict(participants int, facts []ledger.Fact) Decision {
	yes, aborted := 0, false
	for _, f := range facts {
		switch f {
		case ledger.FactCommitted:
			return DecidedCommitted
		case ledger.FactAborted:
			aborted = true
		case ledger.FactYes:
			yes++
		case ledger.FactNone:
		}
	}
	switch {
	case aborted:
		return DecidedAborted
	case yes == participants && yes > 0:
		return DecidedCommitted
	}
	return Undecided
}
