//go:build clients

package clients

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// adviceRow provokes one error code. Each bank has three clusters, whose accounts open with 10.
type adviceRow struct {
	code string
	call string // "METHOD ARGUMENT... FIELDS", in which $ is the id; by default payOne

	// These cause the first answer.
	given     []string            // as in scenario
	prepare   func(*adviceBank)   // runs after those
	mangle    func(*http.Request) // what happens to the request on its way
	staged    bool                // the bank handles the request, but the answer is replaced
	oldFormat bool                // the bank has not finished its upgrade
	outage    bool                // the client server gives up soon

	// These remove the cause. The bank changes after the first answer in any case, but the program
	// corrects its request only if it is told not to repeat it.
	then           []string
	repair         func(*adviceBank)
	corrected      string
	isOtherPayment bool // than the one that has used the id

	byName bool   // a Go program would look the account up, and send nothing
	fails  bool   // nothing makes the request succeed
	left   string // what account 1 has available in the end; by default 9
}

func (r adviceRow) request() string { return cmp.Or(r.call, payOne) }

// existsInGo reports whether the Go client has the code, and the request has an id to keep or change.
func (r adviceRow) existsInGo() bool {
	return r.mangle == nil && !r.staged && !r.byName && strings.Contains(r.request(), "$")
}

// partsOf returns the parts of a payment, each given as "FROM TO AMOUNT".
func partsOf(parts ...string) string {
	var all []string
	for _, part := range parts {
		words := strings.Fields(part)
		all = append(all, fmt.Sprintf(`{"from":%q,"to":%q,"amount":"%sn"}`, words[0], words[1], words[2]))
	}
	return `"parts":[` + strings.Join(all, ",") + `]`
}

func transferOf(parts ...string) string { return `transfer $ {` + partsOf(parts...) + `}` }

func paid(id string, parts ...string) string {
	return `PUT transfers/` + id + ` {` + partsOf(parts...) + `}`
}

func held(id, from, amount string) string {
	return `PUT holds/` + id + ` {"from":"` + from + `","to":"2","amount":"` + amount + `",` + neverExpires + `}`
}

func withHeader(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}

func numbered(count int, request func(id string) string) (all []string) {
	for n := range count {
		all = append(all, request(fmt.Sprint("n", n)))
	}
	return all
}

const (
	payOne       = `transfer $ {"parts":[{"from":"1","to":"2","amount":"1n"}]}`
	captureOne   = `capture h $ {"amount":"1n"}`
	refundOne    = `refund p $ {"amount":"1n"}`
	refundAll    = `refund p $ {"all":true}`
	neverExpires = `"expires_at":"2099-01-01T00:00:00Z"`
)

var adviceRows = []adviceRow{
	// Final refusals.
	{code: "insufficient_funds", call: transferOf("1 1001 50"), then: []string{paid("fund", "@world 1 100")}, left: "60"},
	{code: "no_account", call: transferOf("1 2 1", "@world ana:eur 1"), then: []string{`PUT accounts/ana:eur {"currency":"EUR"}`}, byName: true},
	{code: "no_account", call: transferOf("1 2 1", fmt.Sprint("@world ", shard.InSeries(shard.SeriesOf("ana"), 1), " 1")),
		then: []string{`PUT accounts/ana:eur {"currency":"EUR"}`}},
	{code: "account_closed", call: transferOf("1 3 1"), corrected: payOne,
		given: []string{paid("empty", "3 4 10"), `PATCH accounts/3 {"version":0,"state":"closed"}`}},
	{code: "no_debits", given: []string{`PATCH accounts/1 {"version":0,"state":"frozen"}`},
		then: []string{`PATCH accounts/1 {"version":1,"state":"open"}`}},
	{code: "no_credits", given: []string{`PATCH accounts/2 {"version":0,"state":"frozen"}`},
		then: []string{`PATCH accounts/2 {"version":1,"state":"open"}`}},
	{code: "max_balance", given: []string{`PATCH accounts/2 {"version":0,"max_balance":"10"}`},
		then: []string{`PATCH accounts/2 {"version":1,"max_balance":"none"}`}},
	{code: "condition_failed", call: `transfer $ {"conditions":[{"account":"2","min":"11n"}],` + partsOf("1 2 1") + `}`,
		then: []string{paid("fund", "@world 2 1")}},
	{code: "same_account", call: transferOf("1 1 1"), corrected: payOne},
	{code: "bad_amount", call: transferOf("1 2 79228162514264337593543950336"), corrected: payOne},
	{code: "bad_currency", given: []string{`PUT accounts/ana:usd {"currency":"USD"}`}, call: transferOf("1 ana:usd 1"), corrected: payOne},
	{code: "cancelled", given: []string{`DELETE transfers/t`}, fails: true, left: "10"},
	{code: "timed_out", call: transferOf("1 1001 1"), prepare: recoverBetweenVotes},
	{code: "too_many_shards", oldFormat: true, call: transferOf("1 1001 1", "1 2001 1"), repair: (*adviceBank).upgrade, left: "8"},
	{code: "payers_apart", oldFormat: true, call: transferOf("1 2 1", "1001 2 1"), repair: (*adviceBank).upgrade},
	{code: "period_locked", call: `transfer $ {"effective_date":"2020-01-15",` + partsOf("1 2 1") + `}`,
		given: []string{`PUT books/time-zone {"time_zone":"UTC"}`, `POST books/close {"through":"2020-01-31"}`},
		then:  []string{`POST books/reopen {"from":"2020-01-01"}`}},
	{code: "full", prepare: placeAllHolds, call: `hold $ {"from":"1","to":"2","amount":"1n",` + neverExpires + `}`,
		then: []string{`PUT holds/h/release`}, left: "10"},
	{code: "no_hold", call: captureOne, then: []string{held("h", "1", "1")}},
	{code: "hold_exceeded", given: []string{held("h", "1", "1")}, call: `capture h $ {"amount":"2n"}`,
		then: []string{`PUT holds/h/adjustments/more {"increase":"1"}`}, left: "8"},
	{code: "no_payment", call: refundOne, then: []string{paid("p", "1 2 5")}, left: "6"},
	{code: "not_refundable", given: []string{paid("q", "1 2 5"), `PUT transfers/q/refunds/p {"amount":"1"}`},
		call: refundOne, corrected: `refund q $ {"amount":"1n"}`, left: "7"},
	{code: "refund_exceeded", given: []string{paid("p", "1 2 5")}, call: `refund p $ {"amount":"6n"}`, corrected: refundOne, left: "6"},
	{code: "partial_exchange", given: []string{`PUT accounts/ana:usd {"currency":"USD"}`, paid("p", "1 @fx 5", "@fx ana:usd 6")},
		call: refundOne, corrected: refundAll, left: "10"},
	{code: "too_many_refunds", call: refundOne, corrected: refundAll, left: "210", given: append(
		[]string{paid("fund", "@world 1 200"), paid("p", "1 2 200")},
		numbered(100, func(id string) string { return `PUT transfers/p/refunds/` + id + ` {"amount":"1"}` })...)},

	// No client provokes these in reasonable time, so another final refusal takes their code.
	{code: "overflow", staged: true, call: transferOf("1 2 50"), corrected: payOne},
	{code: "bad_refund", staged: true, call: transferOf("1 2 50"), corrected: payOne},
	{code: "bad_parts", staged: true, call: transferOf("1 2 50"), corrected: payOne},

	// The request must be corrected.
	{code: "invalid_request", call: `transfer $ {"date":"2026-02-30",` + partsOf("1 2 1") + `}`, corrected: payOne},
	{code: "id_conflict", given: []string{paid("t", "1 2 1")}, call: transferOf("1 2 2"), corrected: payOne},
	{code: "reference_differs", given: []string{`PUT transfers/t {"reference":"January",` + partsOf("1 2 1") + `}`},
		call: `transfer $ {"reference":"February",` + partsOf("1 2 1") + `}`, isOtherPayment: true, left: "8"},
	{code: "reference_differs", given: []string{`PUT transfers/t {"date":"2026-01-01",` + partsOf("1 1001 1") + `}`},
		call: `transfer $ {"date":"2026-02-01",` + partsOf("1 1001 1") + `}`, isOtherPayment: true, left: "8"},
	{code: "committed", given: []string{paid("t", "1 2 1")}, call: `cancelTransfer $`, fails: true},
	{code: "hold_ambiguous", prepare: placeTwoHolds, call: captureOne, corrected: `capture h $ {"amount":"1n","from":"1"}`},
	{code: "payment_ambiguous", prepare: payTwice, call: refundOne, corrected: `refund p $ {"amount":"1n","from":"1"}`, left: "6"},
	{code: "amount_ambiguous", given: []string{`POST books/accounts {"name":"@vat","type":"liability","refundable":true}`,
		`PUT accounts/ana:eur {"currency":"EUR","credit_line":"119"}`,
		`PUT transfers/p {"parts":[{"from":"ana:eur","to":"@fees","amount":"119"},{"from":"@fees","to":"@vat","amount":"19","currency":"EUR"}]}`},
		call: refundAll, corrected: `refund p $ {"all":true,"company_parts":true}`, left: "10"},
	{code: "amount_ambiguous", given: []string{paid("p", "3 2 1", "1 2 5")}, call: refundOne, corrected: refundAll, left: "10"},

	// The cause goes away by itself, or an operator removes it.
	{code: "unavailable", outage: true, prepare: takeClusterDown, repair: func(b *adviceBank) { b.Intercept(b.setStatus(0)) }},
	{code: "outcome_unknown", outage: true, prepare: stallTransfers, repair: func(b *adviceBank) { close(b.resumed) }},
	{code: "hold_not_placed", call: `adjustHold h $ {"increase":"1n","from":"1"}`, then: []string{held("h", "1", "1")}, left: "8"},
	{code: "too_many_requests", staged: true},
	{code: "request_too_slow", staged: true},
	{code: "configurations_differ", staged: true},
	{code: "internal", staged: true},
	{code: "violation", staged: true},

	// An earlier copy has paid, and the retry does not reach the ledger.
	afterPaying("unauthorized", withHeader("Authorization", "Bearer expired")),
	afterPaying("forbidden", withHeader("Authorization", "Bearer read")),
	afterPaying("headers_too_large", withHeader("Cookie", strings.Repeat("x", 40<<10))),
	afterPaying("precondition_failed", withHeader("If-Match", `"1"`)),
	afterPaying("unsupported_media_type", withHeader("Content-Type", "text/xml")),
	afterPaying("no_such_path", func(r *http.Request) { r.URL.Path = "/v1/misrouted" }),
	afterPaying("method_not_allowed", func(r *http.Request) { r.Method = http.MethodPatch }),
	afterPaying("request_too_large", padBody),

	// These requests move no money, but their loops must end too.
	{code: "hold_not_found", call: `releaseHold h`, fails: true, left: "10"},
	{code: "transfer_not_found", call: `getTransfer t`, then: []string{paid("t", "1 2 1")}},
	{code: "account_not_found", call: `getAccount ana:eur`, then: []string{`PUT accounts/ana:eur {"currency":"EUR"}`}, left: "10"},
	{code: "currency_not_found", call: `getCurrency EUR`, staged: true, left: "10"},
	{code: "audit_not_found", call: `getAccount 1`, mangle: func(r *http.Request) { r.URL.Path = "/v1/audits/99/accounts" }, left: "10"},
	{code: "not_acceptable", call: `getEvents {"wait":0}`, mangle: withHeader("Accept", "*/*;q=0"), left: "10"},
	{code: "other_bank", call: `listEvents {"after":"` + strings.Repeat("f", 32) + `.0.0.0"}`, corrected: `listEvents`, left: "10"},
	{code: "other_settings", call: `changeAccount 1 {"version":7,"credit_line":"5n"}`,
		corrected: `changeAccount 1 {"version":0,"credit_line":"5n"}`, left: "15"},
	{code: "other_settings", call: `changeAccount 1 {"version":0,"credit_line":"5n"}`, fails: true, left: "17",
		given: []string{`PATCH accounts/1 {"version":0,"credit_line":"5"}`, `PATCH accounts/1 {"version":1,"credit_line":"7"}`}},
	{code: "not_empty", call: `changeAccount 1 {"version":0,"state":"closed"}`, then: []string{paid("empty", "1 2 10")}, left: "0"},
}

func afterPaying(code string, mangle func(*http.Request)) adviceRow {
	return adviceRow{code: code, given: []string{paid("t", "1 2 1")}, mangle: mangle}
}

// recoverBetweenVotes lets the leaders give up on a transfer for which only one of them has voted.
func recoverBetweenVotes(b *adviceBank) {
	prepares := 0
	b.Intercept(func(m wire.Message) {
		if _, ok := m.(*wire.PrepareRequest); !ok {
			return
		}
		prepares++
		if prepares == 2 {
			b.Recover()
		}
	})
}

func takeClusterDown(b *adviceBank) { b.Intercept(b.setStatus(wire.StatusNotReady)) }

// stallTransfers delays a transfer that has arrived, as a slow disk does.
func stallTransfers(b *adviceBank) {
	b.Intercept(func(m wire.Message) {
		if _, ok := m.(*wire.TransferRequest); ok {
			<-b.resumed
		}
	})
}

// placeAllHolds leaves account 1 with 10 available, and with as many holds as it can have.
func placeAllHolds(b *adviceBank) {
	b.direct(paid("fund", fmt.Sprint("@world 1 ", ledger.MaxHolds)))
	b.direct(held("h", "1", "1"))
	for range ledger.MaxHolds - 1 {
		require.NoError(b.t, b.PlantHold(b.t.Context(), client.NewID(), 1, 2, 1))
	}
}

// placeTwoHolds gives two holds one id, as an outage can.
func placeTwoHolds(b *adviceBank) {
	id, err := client.HoldID("h")
	require.NoError(b.t, err)
	require.NoError(b.t, b.PlantHold(b.t.Context(), id, 1, 2, 1))
	require.NoError(b.t, b.PlantHold(b.t.Context(), id, 1001, 2, 1))
}

// payTwice gives two payments one id, as clients that skip the id check can.
func payTwice(b *adviceBank) {
	c := b.open(client.Options{SkipIDCheck: true, Deadline: bound})
	for _, from := range []client.Account{1, 1001} {
		payment := client.Transfer{From: from, To: from + 1, Amount: client.Units(5)}
		require.NoError(b.t, client.SetID(&payment, "p"))
		_, err := c.Transfer(b.t.Context(), payment)
		require.NoError(b.t, err)
	}
}
