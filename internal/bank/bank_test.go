package bank

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/sessiontest"
)

var (
	operator = Unrestricted()
	clerk    = Caller{Name: "clerk", Rights: []string{"read", "transfer"}}
)

func owner(name string) Caller {
	return Caller{Name: name, Rights: []string{"read", "transfer"}, Owner: name}
}

// market is a bank of two clusters in which ann has 200.00.
type market struct {
	*Bank
	t      *testing.T
	client *client.Client
}

func newMarket(t *testing.T, o client.Options) market {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c, err := client.OpenWith(clienthook.With(t.Context(), clienthook.Hook{Topology: served.Topology, HoldWait: time.Minute}), "", o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	m := market{New(c, nil), t, c}
	m.open("ann:eur", "bob:eur", "carl:eur", "dora:eur")
	m.pay(operator, "top-up", "@world ann:eur 20000")
	return m
}

func (m market) open(names ...string) {
	for _, name := range names {
		if _, err := m.client.OpenAccount(m.t.Context(), client.Opening{Name: name, Currency: "EUR"}); err != nil {
			m.t.Fatal(err)
		}
	}
}

// order returns an order whose parts are "FROM TO AMOUNT".
func order(who Caller, id string, parts ...string) (o Order) {
	o.ID, _ = who.TransferID(id)
	for _, text := range parts {
		words := strings.Fields(text)
		units, _ := client.ParseAmount(words[2])
		o.Parts = append(o.Parts, Part{From: words[0], To: words[1], Amount: Amount{Units: units}})
	}
	return o
}

func (m market) pay(who Caller, id string, parts ...string) Payment {
	m.t.Helper()
	p, err := m.Pay(m.t.Context(), who, order(who, id, parts...))
	if err != nil {
		m.t.Fatalf("%s: %v", id, err)
	}
	return p
}

// summary returns parts and their total as text.
func summary(parts []Part, total []client.Money) (text string) {
	for _, p := range parts {
		text += fmt.Sprintf("%s %s %s, ", p.From, p.To, p.Amount.Units)
	}
	return text + fmt.Sprint(total)
}

func TestOwnerSeesOnlyItsParts(t *testing.T) {
	m := newMarket(t, client.Options{})
	key := m.pay(operator, "order", "ann:eur bob:eur 6000", "ann:eur carl:eur 3000", "bob:eur @fees 100").Key
	for _, name := range []string{"ann:eur", "bob:eur", "carl:eur"} { // a strong read finishes the payment, which makes its event
		account, _ := m.client.Find(t.Context(), name)
		if _, err := m.client.Balance(t.Context(), account); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"":     "ann:eur bob:eur 6000, ann:eur carl:eur 3000, bob:eur @fees 100, [{EUR 9000}]",
		"ann":  "ann:eur bob:eur 6000, ann:eur carl:eur 3000, [{EUR 9000}]",
		"bob":  "ann:eur bob:eur 6000, bob:eur @fees 100, [{EUR 6000}]",
		"carl": "ann:eur carl:eur 3000, [{EUR 3000}]",
		"dora": "[]",
	} {
		p, err := m.Payment(t.Context(), owner(name), key.String())
		if got := summary(p.Parts, p.Total); got != want || errors.Is(err, client.ErrNotFound) != (name == "dora") || (p.Steps != nil) != (name == "") {
			t.Errorf("%q looks up %s with %d steps (%v), want %s", name, got, len(p.Steps), err, want)
		}
		page, err := m.EventPage(t.Context(), owner(name), EventQuery{})
		var event Payment
		for _, e := range page.Events {
			if e.Transfer.Key == key {
				event = e.Transfer
			}
		}
		// Only the sender knows the payment by its own id.
		if got := summary(event.Parts, event.Total); err != nil || got != want || (event.ID == "order") != (name == "") {
			t.Errorf("%q gets the event %s: %s (%v), want %s", name, event.ID, got, err, want)
		}
	}
}

func TestOwnerDoesNotSeeFailedAttemptsToPayIt(t *testing.T) {
	m := newMarket(t, client.Options{})
	refused, err := m.Pay(t.Context(), owner("ann"), order(owner("ann"), "too-much", "ann:eur bob:eur 20001"))
	if !errors.Is(err, client.ErrInsufficientFunds) || !strings.Contains(err.Error(), "ann:eur") {
		t.Fatal(err)
	}
	if p, err := m.Payment(t.Context(), owner("ann"), "too-much"); err != nil || p.Reason != client.ReasonInsufficientFunds || p.Total != nil {
		t.Errorf("the payer sees %+v, %v", p, err)
	}
	if p, err := m.Payment(t.Context(), owner("bob"), refused.Key.String()); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("the payee sees %+v, %v", p, err)
	}
}

func TestRightsToPay(t *testing.T) {
	m := newMarket(t, client.Options{})
	for i, x := range []struct {
		who     Caller
		parts   []string
		allowed bool
	}{
		{clerk, []string{"ann:eur bob:eur 1"}, true},
		{clerk, []string{"ann:eur bob:eur 1", "@world bob:eur 1"}, false},
		{owner("ann"), []string{"ann:eur bob:eur 1", "ann:eur @fees 1"}, true},
		{owner("bob"), []string{"ann:eur bob:eur 1"}, false},
		{owner("bob"), []string{"bob:eur carl:eur 1", "ann:eur bob:eur 1"}, false},
	} {
		o := order(x.who, fmt.Sprint("rights-", i), x.parts...)
		_, single := m.Pay(t.Context(), x.who, o)
		_, batch := m.PayAll(t.Context(), x.who, []Order{o})
		for _, err := range []error{single, batch} {
			if _, forbidden := errors.AsType[*ForbiddenError](err); forbidden == x.allowed || x.allowed && err != nil {
				t.Errorf("%s pays %v: %v", x.who.Name, x.parts, err)
			}
		}
	}
}

func TestRefusalForAMissingAccountIsFinal(t *testing.T) {
	m := newMarket(t, client.Options{})
	single, inBatch := order(operator, "single", "ann:eur eve:eur 5"), order(operator, "in-batch", "ann:eur eve:eur 5")
	for range 2 {
		if p, err := m.Pay(t.Context(), operator, single); !errors.Is(err, client.ErrNoAccount) || p.Status != client.Aborted {
			t.Errorf("%s: %v", p.Status, err)
		}
		payments, err := m.PayAll(t.Context(), operator, []Order{inBatch, order(operator, "good", "ann:eur bob:eur 5")})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for p := range payments {
			got += fmt.Sprintf("%s %s %s; ", p.ID, p.Status, p.Reason)
		}
		if want := "in-batch aborted no_account; good committed ; "; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		m.open("eve:eur")
	}
}

func TestRetryGetsTheStoredNote(t *testing.T) {
	m := newMarket(t, client.Options{})
	o := order(operator, "rent", "ann:eur bob:eur 5")
	for _, reference := range []string{"May", "June"} {
		o.Note.Reference = reference
		if p, err := m.Pay(t.Context(), operator, o); err != nil || p.Reference != "May" || p.TextDiffers != (reference != "May") {
			t.Errorf("sent with %s: %+v, %v", reference, p, err)
		}
	}
}

// Without the id check, as in earlier releases, payments on different clusters can share an id.
func TestAmbiguousIDListsWhatTheCallerMaySee(t *testing.T) {
	m := newMarket(t, client.Options{SkipIDCheck: true})
	var key client.ID
	var paid []string
	for i := range 16 { // one on each cluster is paid
		name := fmt.Sprint("customer", i)
		m.open(name + ":eur")
		if p, err := m.Pay(t.Context(), operator, order(operator, "invoice", "@world "+name+":eur 7")); err == nil {
			key, paid = p.Key, append(paid, name)
		}
	}
	if len(paid) != 2 {
		t.Fatalf("paid %v", paid)
	}
	p, err := m.Payment(t.Context(), operator, "invoice")
	if err != nil || !p.Ambiguous || len(p.Others) != 1 || p.Others[0].Parts[0].To == p.Parts[0].To || p.Others[0].CommittedAt.IsZero() {
		t.Errorf("%+v, %v", p, err)
	}
	for _, name := range paid {
		p, err := m.Payment(t.Context(), owner(name), key.String())
		if err != nil || p.Ambiguous || p.Others != nil || p.Parts[0].To != name+":eur" {
			t.Errorf("%s sees %+v, %v", name, p, err)
		}
	}
}

// A refused transfer and a payment under one id do not make it ambiguous, and the payment counts.
func TestLookupPrefersThePaymentToARefusal(t *testing.T) {
	m := newMarket(t, client.Options{})
	if _, err := m.Pay(t.Context(), operator, order(operator, "x", "1 2 11")); !errors.Is(err, client.ErrInsufficientFunds) {
		t.Fatal(err)
	}
	m.pay(operator, "x", "1001 1002 1")
	for range 20 { // whichever cluster answers first
		if p, err := m.Payment(t.Context(), operator, "x"); err != nil || p.Status != client.Committed || p.Ambiguous {
			t.Fatalf("%+v, %v", p, err)
		}
	}
}
