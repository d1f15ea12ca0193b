package bank

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"raftbank/client"
)

// holdForBob asks for a hold on ann's account, and returns a reference by its key.
func (m market) holdForBob(text string, units uint64) (HoldRef, error) {
	id, _ := operator.HoldID(text)
	part := Part{From: "ann:eur", To: "bob:eur", Amount: Amount{Units: client.Units(units)}}
	_, err := m.PlaceHold(m.t.Context(), operator, HoldOrder{ID: id, Part: part, End: time.Unix(4e9, 0)})
	return HoldRef{ID: id.Key.String(), From: "ann:eur"}, err
}

func TestOwnerIncreasesAsPayerAndDecreasesAsPayee(t *testing.T) {
	m := newMarket(t, client.Options{})
	hold, _ := m.holdForBob("h", 100)
	for _, c := range []struct {
		who                      Caller
		decrease, force, allowed bool
	}{
		{who: owner("ann"), allowed: true},
		{who: owner("ann"), decrease: true},
		{who: owner("ann"), force: true},
		{who: owner("bob"), decrease: true, allowed: true},
		{who: owner("bob")},
		{who: clerk, force: true},
	} {
		_, err := m.AdjustHold(t.Context(), c.who, AdjustmentOrder{Hold: hold, Amount: Amount{Units: client.Units(1)}, Decrease: c.decrease, Force: c.force})
		if c.allowed && err != nil || !c.allowed && !errors.As(err, new(*ForbiddenError)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
	_, err := m.AdjustHold(t.Context(), owner("carl"), AdjustmentOrder{Hold: hold, Amount: Amount{Units: client.Units(1)}})
	if !errors.Is(err, client.ErrUnavailable) {
		t.Errorf("another owner gets %v, want the answer for a hold that has not arrived", err)
	}
}

func TestOwnerCancelsOnlyAKnownHoldAsPayee(t *testing.T) {
	m := newMarket(t, client.Options{})
	key, _ := client.HoldID("h")
	hold := HoldRef{ID: key.String(), From: "ann:eur"}
	if _, err := m.CancelHold(t.Context(), owner("bob"), hold); !errors.Is(err, client.ErrNoHold) {
		t.Errorf("an unknown hold: %v", err)
	}
	if _, err := m.holdForBob("h", 100); err != nil {
		t.Fatal(err)
	}
	if _, err := m.CancelHold(t.Context(), owner("ann"), hold); !errors.As(err, new(*ForbiddenError)) {
		t.Errorf("the payer: %v", err)
	}
	if h, err := m.CancelHold(t.Context(), owner("bob"), hold); err != nil || h.Status != "ended" {
		t.Errorf("the payee: %+v, %v", h, err)
	}
}

func TestOnlyThePayerSeesADeclinedHold(t *testing.T) {
	m := newMarket(t, client.Options{})
	hold, _ := m.holdForBob("h", 1e6)
	if h, err := m.HoldDetails(t.Context(), owner("ann"), hold); err != nil || h.Reason != client.ReasonInsufficientFunds {
		t.Errorf("the payer: %+v, %v", h, err)
	}
	if h, err := m.HoldDetails(t.Context(), owner("bob"), hold); !errors.Is(err, client.ErrNoHold) {
		t.Errorf("the payee: %+v, %v", h, err)
	}
}

func TestCancellationOvertakesItsHold(t *testing.T) {
	m := newMarket(t, client.Options{})
	if _, err := m.CancelHold(t.Context(), clerk, HoldRef{ID: "h", From: "ann:eur"}); err != nil {
		t.Fatal(err)
	}
	_, err := m.holdForBob("h", 100)
	if !errors.Is(err, client.ErrRefused) || !strings.HasSuffix(err.Error(), "the hold was cancelled before it was placed") {
		t.Errorf("the hold after its cancellation: %v", err)
	}
}

// oneTombstone is a bank of one cluster in which every id is cancelled.
type oneTombstone struct{ client.GatewayBank }

func (oneTombstone) GetTransfer(context.Context, client.ID) (client.TransferRecord, error) {
	return client.TransferRecord{Outcome: client.Aborted, Shards: []client.ShardTransfer{{State: "aborted"}}}, nil
}

func TestCancelledIDInABankOfOneCluster(t *testing.T) {
	h := client.HoldInfo{ID: client.NewID().String(), Status: client.HoldCancelled}
	for ref, want := range map[HoldRef]bool{{ID: h.ID}: true, {ID: h.ID, From: "ann:eur"}: false, {ID: "text"}: false} {
		if got := ref.namesTransfer(t.Context(), oneTombstone{}, &h); got != want {
			t.Errorf("%+v names a transfer: %t", ref, got)
		}
	}
}
