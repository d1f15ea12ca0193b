package wire

import "raftbank/internal/core/ledger"

// A reply's Body has the caps (maximum balances) of its Balances, in the same order, and ends after
// the last account that has a cap.

// AppendCap adds the cap of Balances[i] to a body. Caps must be added in ascending order of i.
func AppendCap(body []byte, i int, c ledger.Cap) []byte {
	body = append(body, make([]byte, i*ledger.CapSize-len(body))...)
	return c.AppendTo(body)
}

// Cap returns the cap of Balances[i].
func (m *Reply) Cap(i int) ledger.Cap {
	if len(m.Body) < (i+1)*ledger.CapSize {
		return ledger.Cap{}
	}
	return ledger.DecodeCap(m.Body[i*ledger.CapSize:])
}
