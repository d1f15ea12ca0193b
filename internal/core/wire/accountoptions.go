package wire

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// AccountOptions are the options of a query.Accounts. They are encoded in QueryRequest.Account,
// which that query does not otherwise use.
type AccountOptions struct {
	Metadata bool // include the accounts' metadata
	// Identity asks for serverapi.Identities instead of serverapi.Accounts.
	Identity bool
	ByState  bool // list only the accounts in State
	State    ledger.AccountState
	// Overdrawn lists only the accounts with a negative balance.
	Overdrawn bool
	// Compact asks for the encoding serverapi.Compact. It has no effect with Identity, or on
	// servers up to 0.9.0.
	Compact bool
}

// Bits of encoded AccountOptions. The lowest byte is the state.
const (
	optionByState   = 1 << 8
	optionMetadata  = 1 << 9
	optionIdentity  = 1 << 10
	optionOverdrawn = 1 << 11
	optionCompact   = 1 << 12
)

// Encode returns the value for QueryRequest.Account.
func (o AccountOptions) Encode() shard.Account {
	bits := shard.Account(o.State)
	if o.ByState {
		bits |= optionByState
	}
	if o.Metadata {
		bits |= optionMetadata
	}
	if o.Identity {
		bits |= optionIdentity
	}
	if o.Overdrawn {
		bits |= optionOverdrawn
	}
	if o.Compact {
		bits |= optionCompact
	}
	return bits
}

// AccountOptions returns the options of a query.Accounts.
func (m *QueryRequest) AccountOptions() AccountOptions {
	return AccountOptions{
		Metadata: m.Account&optionMetadata != 0, Identity: m.Account&optionIdentity != 0,
		ByState: m.Account&optionByState != 0, State: ledger.AccountState(m.Account),
		Overdrawn: m.Account&optionOverdrawn != 0, Compact: m.Account&optionCompact != 0,
	}
}
