package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/tokens"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/requestlog"
	"raftbank/lab/fixtures/sessiontest"
)

// marketplace is a bank in which ann has paid the shops bob and carl, and a fee, in the transfer
// "order". Its tokens are "platform" with the right accounts, "clerk" with transfer, "support" with
// refund, "operator" with operate, and one for each owner.
type marketplace struct {
	t   *testing.T
	api *API
}

func newMarketplace(t *testing.T) marketplace { return newLoggedMarketplace(t, nil) }

func newLoggedMarketplace(t *testing.T, log *requestlog.Log) marketplace {
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	for _, cluster := range bank.Topology.Clusters {
		raise := &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
		if _, err := clienthook.Ask(t.Context(), cluster.Servers[0].Addr, raise); err != nil {
			t.Fatal(err)
		}
	}
	m := marketplace{t, New(Options{Bank: clientOf(t, bank), Listen: loopback, Requests: log, Verify: func(token string) (tokens.Holder, error) {
		h := tokens.Holder{Name: token, Rights: []string{"read", "transfer"}, Until: time.Now().Add(time.Hour)}
		switch token {
		case "clerk":
		case "platform":
			h.Rights = append(h.Rights, "accounts")
		case "support":
			h.Rights = []string{"read", "refund"}
		case "reader":
			h.Rights = []string{"read"}
		case "kim":
			h.Rights = []string{"read"}
			h.PaysFrom, h.UpTo = "bob:eur", "20.00 EUR"
		case "top-up":
			h.Rights = []string{"read"}
			h.PaysFrom, h.UpTo = "@world", "20 EUR"
		case "operator":
			h.Rights = []string{"read", "operate"}
		default:
			h.Owner = token
		}
		return h, nil
	}})}
	for _, owner := range []string{"ann", "bob", "carl", "dora"} {
		m.want("platform", "PUT /v1/accounts/"+owner+":eur", `{"currency":"EUR"}`, 200)
	}
	m.want("platform", "PUT /v1/transfers/top-up", orderOf("@world ann:eur 20000"), 200)
	m.want("platform", "PUT /v1/transfers/order", orderOf("ann:eur bob:eur 6000", "ann:eur carl:eur 3000", "ann:eur @fees 1000"), 200)
	return m
}

// orderOf returns the body of a transfer whose parts are "FROM TO AMOUNT".
func orderOf(parts ...string) string {
	for i, p := range parts {
		words := strings.Fields(p)
		parts[i] = fmt.Sprintf(`{"from":%q,"to":%q,"amount":%q}`, words[0], words[1], words[2])
	}
	return `{"parts":[` + strings.Join(parts, ",") + `]}`
}

// want sends a request and checks that the response contains each text. A text with the prefix "!"
// must be absent.
func (m marketplace) want(token, line, body string, status int, texts ...string) string {
	m.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	got, answer, _ := send(m.t, m.api, request(method, path, body, "Authorization: Bearer "+token))
	if got != status {
		m.t.Fatalf("%s: %s %s: status %d, want %d: %s", token, line, body, got, status, answer)
	}
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(answer, text) == absent {
			m.t.Errorf("%s: %s %s: has %s is %t: %s", token, line, body, text, absent, answer)
		}
	}
	return answer
}

func keyOf(text string) string {
	id, _ := client.TransferID(text)
	return id.String()
}

func TestRefunds(t *testing.T) {
	m, refundOf := newMarketplace(t), `"refund_of":"`+keyOf("order")+`"`
	const refund = "PUT /v1/transfers/order/refunds/"
	m.want("platform", "GET /v1/transfers/order", "", 200, `"refunded":["0","0","0"]`, `"refundable":["6000","3000","1000"]`)
	first := m.want("platform", refund+"r1", `{"amount":"1001","reference":"damaged"}`, 200, refundOf,
		`{"from":"bob:eur","to":"ann:eur","amount":"601"`, `"amount":"300"`, `{"from":"@fees","to":"ann:eur","amount":"100"`)
	m.want("platform", refund+"r2", `{"amounts":["0","2700","0"]}`, 200, "!bob:eur")
	if again := m.want("platform", refund+"r1", `{"amount":"1001","reference":"damaged"}`, 200); again != first {
		t.Errorf("the retry got %s, want %s", again, first)
	}
	m.want("platform", refund+"r1", `{"amount":"1000"}`, 409, `"code":"id_conflict"`)
	m.want("platform", refund+"r3", `{"amount":"6300"}`, 422, `"code":"refund_exceeded"`, `"refundable":"6299"`, `"retry":"new_id"`)
	m.want("platform", "GET /v1/transfers/order", "", 200, `"refundable":["5399","0","900"]`,
		`"id":"r1"`, `"amounts":["601","300","100"]`, `"reference":"damaged"`, `!"r3"`)
	m.want("platform", refund+"r4", `{"all":true}`, 200, `"amount":"5399"`, `"amount":"900"`)
	m.want("platform", refund+"r4", `{"amount":"all"}`, 200, `"amount":"5399"`, `"amount":"900"`)
	m.want("platform", refund+"r5", `{"all":true}`, 422, `"refundable":"0"`)

	m.want("platform", "GET /v1/transfers/r1", "", 200, refundOf, "!refundable")
	m.want("platform", "GET /v1/accounts/ann:eur/entries", "", 200, refundOf, `"balance":"20000"`)
	m.want("platform", "GET /v1/accounts/bob:eur", "", 200, `"balance":"0"`)
	m.want("platform", "GET /v1/events/page", "", 200, refundOf)
	m.want("platform", "PUT /v1/transfers/r1/refunds/r6", `{"all":true}`, 422, `"code":"not_refundable"`)

	// A refusal stays final after the payment has arrived.
	m.want("platform", "PUT /v1/transfers/late/refunds/early", `{"all":true}`, 422, `"code":"no_payment"`)
	m.want("platform", "PUT /v1/transfers/late", orderOf("ann:eur bob:eur 5"), 200)
	m.want("platform", "PUT /v1/transfers/late/refunds/early", `{"all":true}`, 422, `"code":"no_payment"`)

	for _, body := range []string{`{}`, `{"amount":"0"}`, `{"amount":1}`, `{"amount":"-1"}`, `{"all":false}`, `{"amount":"1","all":true}`,
		`{"total":"0"}`, `{"total":"all"}`, `{"total":"1","amount":"1"}`, `{"total":"1","all":true}`,
		`{"amount":"all","all":true}`, `{"amount":"all","amounts":["1"]}`, `{"amounts":["all"]}`,
		`{"amounts":[]}`, `{"amounts":["0"]}`, `{"amounts":["1","1"]}`, `{"amounts":[1]}`, `{"all":true,"date":"soon"}`} {
		m.want("platform", "PUT /v1/transfers/late/refunds/bad", body, 400)
	}
	m.want("platform", "PUT /v1/transfers/late/refunds/bad", `{"amount":"5"}`, 200)
}

func TestRefundOfExchangeAndCapture(t *testing.T) {
	m := newMarketplace(t)
	m.want("platform", "PUT /v1/accounts/ann:usd", `{"currency":"USD"}`, 200)
	m.want("platform", "PUT /v1/transfers/fx", orderOf("ann:eur @fx 1000", "@fx ann:usd 1100"), 200)
	m.want("platform", "PUT /v1/transfers/fx/refunds/a", `{"amount":"500"}`, 422, `"code":"partial_exchange"`)
	m.want("platform", "PUT /v1/transfers/fx/refunds/b", `{"amount":"1000"}`, 200, `"amount":"1100"`)
	m.want("platform", "PUT /v1/transfers/fx/refunds/c", `{"amount":"1000"}`, 422, `"code":"refund_exceeded"`)

	m.want("platform", "PUT /v1/holds/h", `{"from":"ann:eur","to":"bob:eur","amount":"80","expires_at":"2099-01-01T00:00:00Z"}`, 200)
	m.want("platform", "PUT /v1/holds/h/captures/stay", `{"amount":"60"}`, 200)
	m.want("platform", "PUT /v1/transfers/stay/refunds/d", `{"amount":"all"}`, 200, `"amount":"60"`)
	m.want("platform", "GET /v1/holds/h", "", 200, `"rest":"20"`)
}

func TestRefundRights(t *testing.T) {
	m := newMarketplace(t)
	order := "/v1/transfers/" + keyOf("order")
	refund := "PUT " + order + "/refunds/"

	// Paying back a fee takes the right to pay from @fees.
	m.want("clerk", refund+"a", `{"amount":"1"}`, 403, "requires the right refund", "send amounts")
	m.want("clerk", refund+"a", `{"amounts":["0","10","0"],"reference":"carl's"}`, 200)

	// A shop sees and refunds its own part.
	m.want("bob", "GET /v1/accounts/bob:eur/entries", "", 200, keyOf("order"))
	m.want("bob", refund+"a", `{"amount":"1000"}`, 200, `"amount":"1000"`, "!carl", "!@fees")
	m.want("bob", refund+"b", `{"amounts":["5001"]}`, 422, `"refundable":"5000"`, "!part")
	m.want("bob", refund+"c", `{"amounts":["0","1","0"]}`, 400, "parts, 1")
	m.want("bob", "GET "+order, "", 200, `"refundable":["5000"]`, `"id":"a"`, "!carl", "!@fees")
	m.want("bob", refund+"d", `{"all":true}`, 200, `"amount":"5000"`)
	m.want("platform", "GET "+order, "", 200, `"refundable":["0","2990","1000"]`)

	// A payer cannot take its money back, and a shop cannot take back its payout.
	m.want("ann", refund+"a", `{"all":true}`, 403)
	m.want("ann", refund+"a", `{"amounts":["0","1","0"]}`, 403)
	m.want("carl", "PUT /v1/transfers/payout", orderOf("carl:eur @world 100"), 200)
	m.want("carl", "PUT /v1/transfers/payout/refunds/a", `{"all":true}`, 403)
	m.want("clerk", "PUT /v1/transfers/payout/refunds/z", `{"all":true}`, 422, "no_payment", "!use its key") // carl's text ids are private to carl

	// Another shop cannot tell a payment or a refund from an id that was never used.
	for i, rest := range []string{` {"all":true}`, ` {"amount":"99999"}`, ` {"amounts":["1","1"]}`, `?from=ann:eur {"all":true}`, `?from=nobody {"all":true}`} {
		query, body, _ := strings.Cut(rest, " ")
		try := func(payment string) string {
			return m.want("dora", fmt.Sprintf("PUT /v1/transfers/%s/refunds/x%d%s", payment, i, query), body, 422, "no_payment", "use its key")
		}
		missing := try(keyOf("unused"))
		for _, payment := range []string{keyOf("order"), keyOf("a"), "order"} {
			if got := try(payment); got != missing {
				t.Errorf("%s%s: got %s, but for a missing payment %s", payment, rest, got, missing)
			}
		}
	}
}

// A retry needs no more rights than the first request, although nothing is left to refund by then.
func TestRefundRetryNeedsNoMoreRights(t *testing.T) {
	m := newMarketplace(t)
	for i, body := range []string{`{"all":true}`, `{"amount":"90"}`} {
		payment := fmt.Sprintf("PUT /v1/transfers/p%d", i)
		m.want("platform", payment, orderOf("ann:eur @fees 10", "ann:eur bob:eur 90"), 200)
		m.want("platform", fmt.Sprintf("%s/refunds/fee%d", payment, i), `{"amounts":["10","0"]}`, 200)
		rest := fmt.Sprintf("%s/refunds/rest%d", payment, i)
		first := m.want("clerk", rest, body, 200, `"amount":"90"`, "!@fees")
		if again := m.want("clerk", rest, body, 200); again != first {
			t.Errorf("%s: the retry got %s, want %s", body, again, first)
		}
		m.want("clerk", rest+"-more", body, 422, `"code":"refund_exceeded"`)
	}
}

func TestRefundOfSeveralSources(t *testing.T) {
	m := newMarketplace(t)
	m.want("platform", "GET /v1/transfers/order", "", 200, `"refund_limit":{"field":"amount","currency":"EUR","whole":"10000","left":"10000"}`)
	m.want("bob", "GET /v1/transfers/"+keyOf("order"), "", 200, `"whole":"6000","left":"6000"`, "!10000")
	m.want("ann", "GET /v1/transfers/"+keyOf("order"), "", 200, "!refund_limit")

	m.want("platform", "PUT /v1/transfers/coupon", orderOf("@world dora:eur 500", "ann:eur dora:eur 9500"), 200)
	m.want("platform", "PUT /v1/transfers/coupon/refunds/r", `{"amount":"1000"}`, 409, `"code":"amount_ambiguous"`, "total", "amounts")
	m.want("platform", "PUT /v1/transfers/coupon/refunds/r", `{"total":"1000"}`, 200, `"to":"@world","amount":"50"`, `"to":"ann:eur","amount":"950"`)
	m.want("platform", "PUT /v1/transfers/coupon/refunds/r", `{"total":"1001"}`, 409, `"code":"id_conflict"`)
	m.want("platform", "PUT /v1/transfers/coupon/refunds/s", `{"total":"9001"}`, 422, `"refundable":"9000"`)
	m.want("platform", "GET /v1/transfers/coupon", "", 200, `"refund_limit":{"field":"total","currency":"EUR","whole":"10000","left":"9000"}`)
}

func TestUnusedCompanyAccountIsProvisional(t *testing.T) {
	m := newMarketplace(t)
	m.want("platform", "GET /v1/accounts/@fx?at=2099-01-01T00:00:00Z", "", 200, `"provisional":true`, "!EUR")
}
