//go:build e2e && linux

package e2e

import (
	"errors"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

func TestServersGuardCapsAndFreezes(t *testing.T) {
	t.Parallel()
	b, ctx := &rightsBank{protectedBank: newProtectedBank(t)}, t.Context()
	b.accounts = b.holder("accounts")
	support := b.holder("support")
	b.must(client.AccountPatch{MaxBalance: new(client.Units(50))}.Apply(ctx, b.accounts, 1))
	hold := client.Hold{ID: client.NewID(), From: 1, To: 2, Amount: client.Units(5), End: time.Now().Add(time.Hour)}
	_, err := b.accounts.PlaceHold(ctx, hold)
	b.must(err)
	_, err = support.ReleaseHold(ctx, hold.ID)
	b.must(err)
	b.must(client.AccountPatch{State: new(client.AccountFrozen)}.Apply(ctx, support, 1))

	for _, p := range []client.AccountPatch{{State: new(client.AccountOpen)}, {RemoveMaxBalance: true}, {CreditLine: new(client.Units(1))}} {
		if err := p.Apply(ctx, support, 1); !errors.Is(err, client.ErrUnauthorised) {
			t.Errorf("support sends %+v: %v", p, err)
		}
	}
	uncap := &wire.ChangeRequest{Changes: []ledger.Change{ledger.Settings{Account: 1, Version: 2, SetsCap: true}.Change()}}
	for _, h := range []holder{support, b.holder("transfer"), b.holder("refund")} {
		if reply := b.send(h, 1, uncap); !strings.Contains(reply.Text, "requires accounts") {
			t.Errorf("removing the cap: %+v", reply)
		}
	}
	owner := strings.TrimSpace(b.want(0, "token create ann -q --rights transfer --owner ann --key-file "+b.keyFile).Out)
	if _, err := exchange(ctx, b.Topology.Cluster(1).Servers[0].Addr, owner, uncap); err == nil || !strings.Contains(err.Error(), "restricted") {
		t.Errorf("an owner's token on a server's port: %v", err)
	}
	b.want(2, "token create bob --rights support --owner bob --key-file "+b.keyFile)
	b.send(support, 1, &wire.ChangeRequest{Changes: []ledger.Change{ledger.Freeze{Account: 1, Version: 2}.Change()}})
	payment := operationOf(client.Transfer{From: 2, To: 1, Amount: client.Units(1)})
	b.refused("a payment", support, payment, "requires transfer")
	payment.SetTerms(ledger.Terms{Force: true})
	b.refused("a forced payment", support, payment, "requires accounts")

	now, err := support.Balance(ctx, 1)
	if err != nil || now.State != client.AccountFrozen || now.MaxBalance != "50" || now.Version != 2 || !now.Held.IsZero() {
		t.Errorf("the account is %+v, %v", now, err)
	}
}
