package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func TestAdjustingNeedsTransferAndForcingAccounts(t *testing.T) {
	for _, held := range []keys.Rights{keys.Read, keys.Refund, keys.Support, keys.Transfer, keys.Transfer | keys.Accounts} {
		for op, need := range map[ledger.Transfer]keys.Rights{
			{Debit: 1, Kind: ledger.KindDecrease}:                                   keys.Transfer,
			{Debit: 1, Kind: ledger.KindIncrease}:                                   keys.Transfer,
			{Debit: 1, Kind: ledger.KindIncrease, Terms: ledger.Terms{Force: true}}: keys.Accounts,
		} {
			refusal := Refusal("app", held, &wire.TransferRequest{Records: []ledger.Record{op.Record()}})
			require.Equal(t, held.Allow(need), refusal == "", "%+v with the rights %s", op, held)
		}
	}
}
