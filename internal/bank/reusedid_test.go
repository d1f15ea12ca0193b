package bank

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"raftbank/client"
)

func TestMalformedRequestUnderAPaidIDIsAConflict(t *testing.T) {
	m := newMarket(t, client.Options{})
	ctx := t.Context()
	m.pay(clerk, "paid", "ann:eur bob:eur 5")
	hold := func(id, part string) error {
		key, _ := clerk.HoldID(id)
		_, err := m.PlaceHold(ctx, clerk, HoldOrder{ID: key, For: time.Hour, Part: order(clerk, id, part).Parts[0]})
		return err
	}
	if err := hold("paid", "ann:eur bob:eur 50"); err != nil {
		t.Fatal(err)
	}
	requests := map[string]func(id, part string) error{
		"hold": hold,
		"transfer": func(id, part string) error {
			_, err := m.Pay(ctx, clerk, order(clerk, id, part))
			return err
		},
		"batch": func(id, part string) error {
			answers, err := m.PayAll(ctx, clerk, []Order{order(clerk, id, part)})
			if err != nil {
				t.Fatal(err)
			}
			for _, failure := range answers {
				err = failure
			}
			return err
		},
		"capture": func(id, part string) error {
			o := order(clerk, id, part)
			_, err := m.Capture(ctx, clerk, CaptureOrder{ID: o.ID, Hold: HoldRef{ID: "paid"}, To: o.Parts[0].To, Amount: o.Parts[0].Amount})
			return err
		},
	}
	for part, reason := range map[string]client.Reason{"ann:eur ann:eur 5": client.ReasonSameAccount, "ann:eur bob:eur 0": client.ReasonBadAmount} {
		for name, send := range requests {
			for id, want := range map[string]client.Reason{"paid": client.ReasonIDConflict, "unused": reason} {
				err := send(id, part)
				if e, ok := errors.AsType[*client.Error](err); !ok || e.Reason != want {
					t.Errorf("%s %s under the id %q: %v, want %s", name, part, id, err, want)
				}
			}
		}
	}
}

func TestOnlyACancellationBlocksARefusedIDEverywhere(t *testing.T) {
	m := newMarket(t, client.Options{})
	for _, cancel := range []bool{false, true} {
		id := fmt.Sprint("cancel-", cancel)
		refused := order(clerk, id, "1 2 1000000")
		if _, err := m.Pay(t.Context(), clerk, refused); !errors.Is(err, client.ErrInsufficientFunds) {
			t.Fatal(err)
		}
		if cancel {
			if _, err := m.Cancel(t.Context(), clerk, id); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := m.Pay(t.Context(), clerk, order(clerk, id, "1001 1002 1")); (err != nil) != cancel {
			t.Errorf("%s: another payment on another cluster: %v", id, err)
		}
		m.pay(operator, id+"-in", "@world 1 1000000")
		if _, err := m.Pay(t.Context(), clerk, refused); !errors.Is(err, client.ErrRefused) {
			t.Errorf("%s: the refused request, now with funds: %v", id, err)
		}
		m.pay(operator, id+"-out", "1 @world 1000000")
	}
}
