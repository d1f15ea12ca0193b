package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func TestOnlyAccountsChangesCaps(t *testing.T) {
	changes := func(c ...ledger.Change) wire.Message { return &wire.ChangeRequest{Changes: c} }
	freeze := ledger.Freeze{Account: 1, State: ledger.AccountFrozen}.Change()
	wantAllowed(t, "a freeze", changes(freeze), keys.Support, keys.Accounts)
	for what, c := range map[string]ledger.Change{
		"opening with a cap": ledger.Opening{Name: "ann", Cap: ledger.Cap{Set: true}}.Change(),
		"removing a cap":     ledger.Settings{Account: 1, SetsCap: true}.Change(),
		"unfreezing":         ledger.Settings{Account: 1}.Change(),
	} {
		wantAllowed(t, what, changes(c), keys.Accounts)
		wantAllowed(t, what+" behind a freeze", changes(freeze, c), keys.Accounts)
	}
}

func TestSupportSendsOnlyReleases(t *testing.T) {
	record := func(kind ledger.Kind, terms ledger.Terms) ledger.Record {
		return ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Kind: kind, Terms: terms}.Record()
	}
	release := record(ledger.KindRelease, ledger.Terms{})
	for kind := range ledger.Kind(32) {
		for _, r := range []ledger.Record{record(kind, ledger.Terms{}), record(kind, ledger.Terms{Force: true})} {
			for _, records := range [][]ledger.Record{{r}, {release, r}, {r, release}} {
				refusal := Refusal("staff", keys.Support, &wire.TransferRequest{Records: records})
				require.Equal(t, r == release, refusal == "", "kind %d, forced %t", kind, r.Forced())
			}
		}
	}
	linked := &wire.TransferRequest{Records: ledger.Link(release, record(ledger.KindTransfer, ledger.Terms{}))}
	for _, m := range []wire.Message{linked, &wire.CancelRequest{}, &wire.InquireRequest{}} {
		require.NotEmpty(t, Refusal("staff", keys.Support, m), "support may send %+v", m)
	}
}
