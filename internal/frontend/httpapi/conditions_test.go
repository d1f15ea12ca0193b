package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// onlyIf adds conditions to a body. Each is "ACCOUNT MIN MAX", with _ for no bound.
func onlyIf(body string, conditions ...string) string {
	var list []string
	for _, c := range conditions {
		words := strings.Fields(c)
		object := fmt.Sprintf(`{"account":%q,"min":%q,"max":%q}`, words[0], words[1], words[2])
		list = append(list, strings.NewReplacer(`,"min":"_"`, "", `,"max":"_"`, "").Replace(object))
	}
	return withFields(body, `"conditions":[`+strings.Join(list, ",")+`]`)
}

// paymentRoutes has a request for each way to pay 1 from ann to bob, or back. $ is its id.
var paymentRoutes = []struct{ name, request, body string }{
	{"transfer", "PUT /v1/transfers/$", orderOf("ann:eur bob:eur 1")},
	{"forced transfer", "PUT /v1/transfers/$", withForce(orderOf("ann:eur bob:eur 1"))},
	{"capture", "PUT /v1/holds/auth/captures/$", `{"amount":"1"}`},
	{"forced capture", "PUT /v1/holds/auth/captures/$", withForce(`{"amount":"1","from":"ann:eur","to":"bob:eur"}`)},
	{"refund", "PUT /v1/transfers/order/refunds/$", `{"amounts":["1","0","0"]}`},
}

func TestEveryPaymentChecksItsConditions(t *testing.T) {
	t.Parallel()
	for _, route := range paymentRoutes {
		t.Run(route.name, func(t *testing.T) {
			m := newMarketplace(t)
			m.want("platform", "PUT /v1/holds/auth", strings.Replace(cardHold, "10000", "100", 1), 200)
			send := func(id, condition string, status int, texts ...string) string {
				return m.want("platform", strings.Replace(route.request, "$", id, 1), onlyIf(route.body, condition), status, texts...)
			}

			// Bob has 60.00. The refusal names his account, and is stored with its condition.
			send("no", "bob:eur -5 5999", 422, `"code":"condition_failed"`, `"account":"bob:eur"`, `"retry":"new_id"`)
			m.want("reader", "GET /v1/transfers/no", "", 200, `"reason":"condition_failed"`, `"reason_account":"bob:eur"`,
				`"conditions":[{"account":"bob:eur","min":"-5","max":"5999","currency":"EUR"}]`)

			// A retry gets the first outcome, although the payment has changed the balance.
			first := send("yes", "bob:eur 6000 6000", 200)
			send("yes", "bob:eur 6000 6000", 200, first)
			send("yes", "bob:eur 0 _", 409, "id_conflict")
			send("again", "bob:eur 6000 6000", 422, "condition_failed")

			// A misspelled account is blamed on the condition, also if the id has paid.
			send("missing", "bob:usd 0 0", 422, "no_account", "a condition names account bob:usd, which does not exist")
			send("yes", "bob:usd 0 0", 409, "id_conflict", "conditions")
		})
	}
}

func TestMissingNumberIsBlamedOnItsCondition(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	missing := fmt.Sprint(shard.InSeries(shard.SeriesOf("bob"), 99))
	m.want("clerk", "PUT /v1/transfers/t", onlyIf(orderOf("ann:eur bob:eur 1"), missing+" 0 0"), 422,
		"no_account", "a condition names account "+missing+", which does not exist")
}

func TestOrderedBatchChecksConditionsInOrder(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	m.want("platform", "PUT /v1/accounts/dora:fees", `{"currency":"EUR"}`, 200)
	line := func(id, body string) string { return withFields(body, `"id":"`+id+`"`) + "\n" }

	// Only the conditions connect b and d with the payments into dora:fees.
	m.want("platform", "POST /v1/batches?ordered=true", line("fund", orderOf("@world dora:eur 5"))+
		line("a", orderOf("dora:eur bob:eur 5"))+
		line("b", onlyIf(orderOf("@world dora:eur 1"), "dora:fees 0 0"))+
		line("c", orderOf("@world dora:fees 7"))+
		line("d", onlyIf(orderOf("@world dora:eur 1"), "dora:fees 7 7")), 200, "!problem")

	m.want("platform", "POST /v1/batches", line("e", orderOf("@world bob:eur 1"))+line("f", onlyIf(orderOf("@world dora:eur 1"), "dora:fees 0 0")),
		200, `"status":"committed"`, `"code":"condition_failed"`, `"account":"dora:fees"`)
}

func TestInvalidConditionsLeaveTheIDUnused(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	pay := orderOf("ann:eur bob:eur 1")
	tooMany := strings.Split(strings.Repeat(",ann:eur 0 _", 40)[1:], ",")
	for body, text := range map[string]string{
		onlyIf(pay, "ann:eur _ _"):                                           "needs a lowest balance",
		onlyIf(pay, "ann:eur 2 1"):                                           "cannot be above its highest",
		onlyIf(pay, "ann:eur 0 _", "ann:eur _ 99999"):                        "name the same account",
		onlyIf(pay, "ann:eur 0 _", "bob:eur 0 _"):                            "must belong to one owner",
		onlyIf(pay, "carl:eur 0 _"):                                          "must pay or receive a part",
		onlyIf(pay, "@fees 0 _"):                                             "must name a customer account",
		onlyIf(pay, tooMany...):                                              "conditions: a payment can have at most 4",
		onlyIf(orderOf("ann:eur bob:eur all"), "ann:eur 0 _"):                "cannot have conditions",
		onlyIf(pay, "ann:eur 1.50 _"):                                        "conditions.0.min: must be a whole number",
		withFields(pay, `"conditions":[{"account":"ann:eur","min":0}]`):      "conditions.0.min: must be a whole number",
		withFields(pay, `"conditions":[{"account":"ann:eur","max":""}]`):     "conditions.0.max: must be a whole number",
		withFields(pay, `"conditions":[{"account":"ann:eur","equals":"0"}]`): "unknown field",
		withFields(pay, `"conditions":[{"min":"0"}]`):                        "a condition needs an account",
	} {
		m.want("clerk", "PUT /v1/transfers/t", body, 400, "invalid_request", text)
	}

	// In a batch, only that transfer fails.
	batch := withFields(pay, `"id":"other"`) + "\n" + withFields(onlyIf(pay, "carl:eur 0 _"), `"id":"t"`)
	m.want("clerk", "POST /v1/batches", batch, 200, `"status":"committed"`, "invalid_request")

	// The refund's parts leave Carl out.
	m.want("clerk", "PUT /v1/transfers/order/refunds/t", onlyIf(`{"amounts":["1","0","0"]}`, "carl:eur 0 _"), 400)

	m.want("clerk", "PUT /v1/transfers/t", pay, 200)
}

func TestOwnerNamesOnlyItsOwnAccountsInConditions(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	m.want("platform", "PUT /v1/holds/auth", cardHold, 200)
	hold, _ := client.HoldID("auth")
	const forbidden = "can state conditions only on the accounts of"
	pay := orderOf("bob:eur ann:eur 1")
	for request, body := range map[string]string{
		"PUT /v1/transfers/t":                                pay,
		"PUT /v1/holds/" + hold.String() + "/captures/c":     `{"amount":"1"}`,
		"PUT /v1/transfers/" + keyOf("order") + "/refunds/r": `{"amount":"1"}`,
		"POST /v1/batches":                                   withFields(pay, `"id":"b"`),
	} {
		for _, account := range []string{"ann:eur", "ann:missing", "bobby:eur", "@fees", "@missing"} {
			m.want("bob", request, onlyIf(body, account+" 0 _"), 403, forbidden)
		}
		m.want("bob", request, onlyIf(body, "bob:eur 0 _"), 200, `"status":"committed"`)
	}
}

func TestOwnerSeesNoConditionsOfOthers(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	pay := orderOf("ann:eur bob:eur 1")
	m.want("clerk", "PUT /v1/transfers/yes", onlyIf(pay, "bob:eur _ 77777"), 200)
	m.want("clerk", "PUT /v1/transfers/no", onlyIf(pay, "bob:eur 77777 _"), 422)
	m.want("clerk", "PUT /v1/transfers/own", onlyIf(pay, "ann:eur 77777 _"), 422)

	m.want("bob", "GET /v1/transfers/"+keyOf("yes"), "", 200, `"max":"77777"`)
	m.want("ann", "GET /v1/transfers/"+keyOf("yes"), "", 200, "!77777", "!condition")
	m.want("ann", "GET /v1/transfers/"+keyOf("no"), "", 200, `"reason":"declined"`, "!77777", "!condition", "!reason_account")
	m.want("ann", "GET /v1/transfers/"+keyOf("own"), "", 200, `"reason":"condition_failed"`, `"min":"77777"`)
	for _, path := range []string{"accounts/ann:eur/entries", "events/page?wait=0"} {
		m.want("ann", "GET /v1/"+path, "", 200, keyOf("yes"), "!77777")
	}
}
