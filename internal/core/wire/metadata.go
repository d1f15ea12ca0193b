package wire

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A strong BalanceRequest for one account asks for its metadata by naming metadataMark as a second
// account, so this needs no new frame version. The reply then has one Balance, and its Body has the
// metadata after that account's cap. Servers up to 0.9.0 reply with two, the second of which does
// not exist.

// metadataMark is above all account numbers.
const metadataMark shard.Account = 1<<64 - 1

// NewBalanceWithMetadata returns a strong read of an account and its metadata.
func NewBalanceWithMetadata(h Header, a shard.Account) *BalanceRequest {
	return &BalanceRequest{Header: h, Strong: true, Accounts: []shard.Account{a, metadataMark}}
}

// WantsMetadata reports whether the request is a result of NewBalanceWithMetadata.
func (m *BalanceRequest) WantsMetadata() bool {
	return m.Strong && len(m.Accounts) == 2 && m.Accounts[1] == metadataMark
}

// AppendMetadata adds stored metadata to a body that is empty or has one cap.
func AppendMetadata(body []byte, text string) []byte {
	if text == "" {
		return body
	}
	body = append(body, make([]byte, ledger.CapSize-len(body))...)
	return append(body, text...)
}

// Metadata returns the stored metadata in the reply to NewBalanceWithMetadata. ok is false if the
// server has ignored the request for it.
func (m *Reply) Metadata() (text string, ok bool) {
	if len(m.Balances) != 1 {
		return "", false
	}
	return string(m.Body[min(len(m.Body), ledger.CapSize):]), true
}
