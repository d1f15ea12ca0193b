package wire

import "raftbank/internal/core/ledger"

// The caps of a reply's Balances are in its Body, in the same order and up to the last account that
// has one. Clients that do not know caps ignore the Body, so this needs no new frame version.

// AppendCap adds the cap of Balances[i] to a body that has none from i on.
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
