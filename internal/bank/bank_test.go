package bank

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/opsclient"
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
	client *opsclient.Client
	served *sessiontest.Bank
}

func newMarket(t *testing.T, o client.Options) market {
	return newMarketOn(t, o, func(*sessiontest.Bank) {})
}

// newMarketOn is newMarket on servers that prepare has changed.
func newMarketOn(t *testing.T, o client.Options, prepare func(*sessiontest.Bank)) market {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	prepare(served)
	served.RaiseTo(ledger.Level)
	c, err := opsclient.Open(clienthook.With(t.Context(), clienthook.Hook{Topology: served.Topology, HoldWait: time.Minute}), "", o)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	m := market{New(c, nil), t, c, served}
	m.open("ann:eur", "bob:eur", "carl:eur", "dora:eur")
	m.pay(operator, "top-up", "@world ann:eur 20000")
	return m
}

func (m market) open(names ...string) {
	for _, name := range names {
		_, err := m.client.OpenAccount(m.t.Context(), client.Opening{Name: name, Currency: "EUR"})
		require.NoError(m.t, err)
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
	require.NoError(m.t, err, id)
	return p
}

// summary returns parts and their total as text.
func summary(parts []Part, total []client.Money) (text string) {
	for _, p := range parts {
		text += fmt.Sprintf("%s %s %s, ", p.From, p.To, p.Amount.Units)
	}
	return text + fmt.Sprint(total)
}

func TestTheTotalOfAnAnswerHasTheCurrencyOfEachPart(t *testing.T) {
	m := newMarket(t, client.Options{})
	_, err := m.client.OpenAccount(t.Context(), client.Opening{Name: "ann:usd", Currency: "USD"})
	require.NoError(t, err)
	for name, c := range map[string]struct {
		parts []string
		want  string
	}{
		"payer-pays-the-fee":    {[]string{"ann:eur bob:eur 100", "ann:eur @fees 2"}, "[{EUR 102}]"},
		"payee-pays-the-fee":    {[]string{"ann:eur bob:eur 100", "bob:eur @fees 2"}, "[{EUR 100}]"},
		"company-pays-in-both":  {[]string{"@world ann:eur 100", "@world ann:usd 7"}, "[{EUR 100} {USD 7}]"},
		"fee-in-other-currency": {[]string{"@world ann:usd 7", "ann:eur @fees 2"}, "[{EUR 2} {USD 7}]"},
	} {
		require.Equal(t, c.want, fmt.Sprint(m.pay(operator, name, c.parts...).Total), name)
	}
}

func TestOwnerSeesOnlyItsParts(t *testing.T) {
	m := newMarket(t, client.Options{})
	key := m.pay(operator, "order", "ann:eur bob:eur 6000", "ann:eur carl:eur 3000", "bob:eur @fees 100").Key
	for _, name := range []string{"ann:eur", "bob:eur", "carl:eur"} { // a strong read finishes the payment, which makes its event
		account, _ := m.client.Find(t.Context(), name)
		_, err := m.client.Balance(t.Context(), account)
		require.NoError(t, err)
	}
	for name, want := range map[string]string{
		"":     "ann:eur bob:eur 6000, ann:eur carl:eur 3000, bob:eur @fees 100, [{EUR 9000}]",
		"ann":  "ann:eur bob:eur 6000, ann:eur carl:eur 3000, [{EUR 9000}]",
		"bob":  "ann:eur bob:eur 6000, bob:eur @fees 100, [{EUR 6000}]",
		"carl": "ann:eur carl:eur 3000, [{EUR 3000}]",
		"dora": "[]",
	} {
		// A lookup has the owner's parts. Only a caller without an owner sees the steps.
		p, err := m.Payment(t.Context(), owner(name), key.String())
		require.Equal(t, want, summary(p.Parts, p.Total), "%q", name)
		require.Equal(t, name == "dora", errors.Is(err, client.ErrNotFound), "%q", name)
		require.Equal(t, name == "", p.Steps != nil, "%q", name)

		// The event has the same parts.
		page, err := m.EventPage(t.Context(), owner(name), EventQuery{})
		var event Payment
		for _, e := range page.Events {
			if e.Transfer.Key == key {
				event = e.Transfer
			}
		}
		// Only the sender knows the payment by its own id.
		got := summary(event.Parts, event.Total)
		require.NoError(t, err, "%q", name)
		require.Equal(t, want, got, "%q", name)
		require.Equal(t, name == "", event.ID == "order", "%q", name)
	}
}

func TestOwnerDoesNotSeeFailedAttemptsToPayIt(t *testing.T) {
	m := newMarket(t, client.Options{})
	refused, err := m.Pay(t.Context(), owner("ann"), order(owner("ann"), "too-much", "ann:eur bob:eur 20001"))
	require.ErrorIs(t, err, client.ErrInsufficientFunds)
	require.ErrorContains(t, err, "ann:eur")

	// The payer sees the refusal.
	p, err := m.Payment(t.Context(), owner("ann"), "too-much")
	require.NoError(t, err)
	require.Equal(t, client.ReasonInsufficientFunds, p.Reason)
	require.Nil(t, p.Total)

	// The payee sees nothing.
	_, err = m.Payment(t.Context(), owner("bob"), refused.Key.String())
	require.ErrorIs(t, err, client.ErrNotFound)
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
			_, forbidden := errors.AsType[*ForbiddenError](err)
			require.NotEqual(t, x.allowed, forbidden, "%s pays %v", x.who.Name, x.parts)
			if x.allowed {
				require.NoError(t, err, "%s pays %v", x.who.Name, x.parts)
			}
		}
	}
}

func TestRefusalForAMissingAccountIsFinal(t *testing.T) {
	m := newMarket(t, client.Options{})
	single, inBatch := order(operator, "single", "ann:eur eve:eur 5"), order(operator, "in-batch", "ann:eur eve:eur 5")
	for range 2 {
		p, err := m.Pay(t.Context(), operator, single)
		require.ErrorIs(t, err, client.ErrNoAccount)
		require.Equal(t, client.Aborted, p.Status)
		payments, err := m.PayAll(t.Context(), operator, []Order{inBatch, order(operator, "good", "ann:eur bob:eur 5")})
		require.NoError(t, err)
		got := ""
		for p := range payments {
			got += fmt.Sprintf("%s %s %s; ", p.ID, p.Status, p.Reason)
		}
		require.Equal(t, "in-batch aborted no_account; good committed ; ", got)
		m.open("eve:eur")
	}
}

func TestRetryGetsTheStoredNote(t *testing.T) {
	m := newMarket(t, client.Options{})
	o := order(operator, "rent", "ann:eur bob:eur 5")
	for _, month := range []string{"May", "June"} {
		o.Note.Metadata = map[string]string{"month": month}
		p, err := m.Pay(t.Context(), operator, o)
		require.NoError(t, err, "sent with %s", month)
		require.Equal(t, "May", p.Metadata["month"], "sent with %s", month)
		require.Equal(t, month != "May", p.TextDiffers, "sent with %s", month)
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
	require.Len(t, paid, 2)

	// The operator sees both payments.
	p, err := m.Payment(t.Context(), operator, "invoice")
	require.NoError(t, err)
	require.True(t, p.Ambiguous)
	require.Len(t, p.Others, 1)
	require.NotEqual(t, p.Parts[0].To, p.Others[0].Parts[0].To)
	require.False(t, p.Others[0].CommittedAt.IsZero())

	// Each payee sees only its own.
	for _, name := range paid {
		p, err := m.Payment(t.Context(), owner(name), key.String())
		require.NoError(t, err, name)
		require.False(t, p.Ambiguous, name)
		require.Nil(t, p.Others, name)
		require.Equal(t, name+":eur", p.Parts[0].To, name)
	}
}

// A refused transfer and a payment under one id do not make it ambiguous, and the payment counts.
func TestLookupPrefersThePaymentToARefusal(t *testing.T) {
	m := newMarket(t, client.Options{})
	_, err := m.Pay(t.Context(), operator, order(operator, "x", "1 2 11"))
	require.ErrorIs(t, err, client.ErrInsufficientFunds)
	m.pay(operator, "x", "1001 1002 1")
	for range 20 { // whichever cluster answers first
		p, err := m.Payment(t.Context(), operator, "x")
		require.NoError(t, err)
		require.Equal(t, client.Committed, p.Status)
		require.False(t, p.Ambiguous)
	}
}
