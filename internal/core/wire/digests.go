package wire

import "raftbank/internal/core/ledger"

// CheckDigests returns the first operation whose digest is wrong, or nil. It does not check that
// there are as many digests as operations.
//
// A request that has passed is not hashed again, so the goroutine that reads a connection can do
// this work for the server's event loop.
func (m *PrepareRequest) CheckDigests() (wrong ledger.Operation) {
	if m.DigestsMatch {
		return nil
	}
	for i, rest := 0, m.Records; i < len(m.Digests) && len(rest) > 0; i++ {
		var op ledger.Operation
		op, rest = ledger.First(rest)
		if op.Digest() != m.Digests[i] {
			return op
		}
	}
	m.DigestsMatch = true
	return nil
}
