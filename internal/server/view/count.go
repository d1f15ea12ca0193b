package view

import "raftbank/internal/core/ledger"

// AfterCount is what a handler returns in place of an answer that needs the sum of all accounts.
// It is called in the event loop, with a count that began after the request arrived, and returns the
// answer or a *Scan. The State may have advanced beyond the count.
type AfterCount func(*View, *ledger.Count) any
