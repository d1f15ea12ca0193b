package transport

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// forcedRequests returns each forced operation in both requests that carry records.
func forcedRequests() (all []wire.Message) {
	operation := func(kind ledger.Kind, force bool) ledger.Operation {
		return ledger.Operation{ledger.Transfer{
			ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(5), UserData: 1, Kind: kind, Terms: ledger.Terms{Force: force},
		}.Record()}
	}
	plain, forced := operation(ledger.KindTransfer, false), operation(ledger.KindTransfer, true)
	refund, _ := ledger.NewRefund(ledger.TransferID{2}, plain, []ledger.Amount{ledger.Units(1)})
	refund.SetTerms(ledger.Terms{Force: true})
	for _, records := range []ledger.Operation{
		forced, refund, operation(ledger.KindHold, true), operation(ledger.KindRelease, true),
		slices.Clone(forced).WithHoldLink(ledger.HoldLink{Hold: ledger.TransferID{3}}),
		slices.Concat(plain, forced), ledger.Link(plain[0], forced[0]),
	} {
		all = append(all, &wire.TransferRequest{Records: records},
			&wire.PrepareRequest{Records: records, Digests: make([]ledger.Digest, ledger.Operations(records))})
	}
	return all
}

func TestForcingNeedsTheAccountsRight(t *testing.T) {
	own := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority = own })

	// No other right allows forcing, and the request is not delivered.
	for _, held := range []keys.Rights{keys.Transfer, keys.Refund, keys.Support, keys.Transfer | keys.Refund | keys.Support | keys.Operate} {
		nc, r, _ := dialWithToken(t, s, token(t, own, held, time.Hour))
		for i, m := range forcedRequests() {
			send(t, nc, m)
			got, err := wire.ReadFrame(r)
			require.NoError(t, err)
			reply, ok := got.(*wire.Reply)
			which := fmt.Sprintf("request %d with the rights %s", i, held)
			require.True(t, ok, which)
			require.Equal(t, wire.StatusBadRequest, reply.Status, which)
			require.Empty(t, s.in, which)
		}
	}

	// With the right accounts, it is delivered.
	nc, _, _ := dialWithToken(t, s, token(t, own, keys.Accounts, time.Hour))
	for _, m := range forcedRequests() {
		send(t, nc, m)
		require.Equal(t, wire.TypeOf(m), wire.TypeOf(s.in.next(t).m), "with the right accounts")
	}

	// An owner's token cannot connect at all.
	owned, err := own.Sign(keys.Token{Name: "a", Rights: keys.Transfer, From: time.Now(), Until: time.Now().Add(time.Hour), Owner: "b"})
	require.NoError(t, err)
	_, _, reply := dialWithToken(t, s, owned)
	require.Contains(t, reply.Refuse, "restricted", "an owner's token")
}
