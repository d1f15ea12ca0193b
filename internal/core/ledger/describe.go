package ledger

import (
	"fmt"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Describe calls field with each value that a change sets, for logs. It leaves out the Subject, a
// ChartEntry, and all text that can be erased. The change may be malformed.
func (c Change) Describe(field func(name, value string)) {
	inner := c.WithoutCap()
	r := codec.NewReader(inner)
	kind := ChangeKind(r.Byte())
	switch kind {
	case ChangeRevoke:
		r.Uint64()
		field("token_id", restUpTo(r, maxTokenID))
	case ChangeRevokeName, ChangeRevokeRecordedName:
		r.Uint64()
		field("token_name", restUpTo(r, maxTokenID))
	case ChangeName:
		r.Uint64()
		field("name", restUpTo(r, maxChartText))
	case ChangeOpen, ChangeOpenWithMetadata:
		field("currency", shard.Currency(r.Uint32()).String())
		field("credit_line", accounts.ReadAmount(r).String())
	case ChangeSet, ChangeSetWithMetadata, ChangeFreeze:
		r.Bytes(8 + 4) // the account and its version
		if kind != ChangeFreeze {
			field("credit_line", accounts.ReadAmount(r).String())
		}
		field("state", AccountStateName(AccountState(r.Byte())))
	case ChangeLevel:
		field("level", fmt.Sprint(r.Uint32()))
	case ChangeBackup, ChangeBackupCut:
		field("cut", fmt.Sprint(r.Uint32()))
	case ChangeAddDecimals, ChangeConfirmDecimals:
		field("decimals", describeDecimals(r))
	}
	if kind == ChangeOpenWithMetadata || kind == ChangeSetWithMetadata {
		field("metadata", "changed")
	}
	if len(inner) == len(c) {
		return
	}
	if limit := DecodeCap(c[1:][:CapSize]); limit.Set {
		field("max_balance", limit.String())
	} else {
		field("max_balance", "none")
	}
}

// restUpTo returns the rest as text, or "" if it is too long to be valid.
func restUpTo(r *codec.Reader, maxBytes int) string {
	if r.Len() > maxBytes {
		return ""
	}
	return string(r.Rest())
}

// describeDecimals returns a list such as "BTC=8,COP=0".
func describeDecimals(r *codec.Reader) string {
	var list []byte
	for i := range min(r.Len(), MaxChangeBytes) / (4 + 1) {
		if i > 0 {
			list = append(list, ',')
		}
		list = fmt.Appendf(list, "%s=%d", shard.Currency(r.Uint32()), r.Byte())
	}
	return string(list)
}
