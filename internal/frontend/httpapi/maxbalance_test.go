package httpapi

import (
	"testing"
	"time"

	"raftbank/internal/client/tokens"
)

func TestMaxBalanceIsSetShownAndRemoved(t *testing.T) {
	c, _ := upgradedBank(t)
	api := newAPI(c)
	for range 2 {
		expect(t, api, `PUT /v1/accounts/ann:eur {"currency":"EUR","max_balance":"777"}`, 200, `"max_balance":"777"`)
	}
	expect(t, api, `PUT /v1/accounts/ann:eur {"currency":"EUR"}`, 200, `"max_balance":"777"`)
	expect(t, api, `PUT /v1/accounts/ann:eur {"currency":"EUR","max_balance":"778"}`, 409, "maximum balance")
	expect(t, api, `PUT /v1/transfers/a `+orderOf("@world ann:eur 800"), 422, `"code":"max_balance"`, "ann:eur", `!"available"`, "!7.77")
	for _, path := range []string{"accounts", "accounts/ann:eur/changes", "events/page?types=account_opened"} {
		expect(t, api, "GET /v1/"+path, 200, `"max_balance":"777"`)
	}
	for _, bad := range []string{`""`, `"-1"`, `"1.5"`, `5`, `null`, `"170141183460469231731687303715884105728"`} {
		expect(t, api, `PATCH /v1/accounts/ann:eur {"version":0,"max_balance":`+bad+`}`, 400, "max_balance")
		expect(t, api, `PUT /v1/accounts/bob:eur {"currency":"EUR","max_balance":`+bad+`}`, 400, "max_balance")
	}
	expect(t, api, `PATCH /v1/accounts/ann:eur {"version":0,"credit_line":"5"}`, 200, `"max_balance":"777"`)
	for range 2 {
		expect(t, api, `PATCH /v1/accounts/ann:eur {"version":1,"max_balance":"none","metadata":{}}`, 200, "!max_balance")
	}
	expect(t, api, `PATCH /v1/accounts/ann:eur {"version":1,"max_balance":"9","metadata":{}}`, 409)
	expectMerge(t, api, `{"max_balance":"0"}`, 200, `"max_balance":"0"`)
	expectMerge(t, api, `{"max_balance":null}`, 200, "!max_balance")
	expect(t, api, "GET /v1/events/page?types=account_changed", 200, `"changed":["max_balance"],"max_balance":"0"`)
}

func TestSupportReleasesAndFreezes(t *testing.T) {
	c, _ := upgradedBank(t)
	holder := tokens.Holder{Name: "staff", Until: time.Now().Add(time.Hour), Rights: []string{"read", "transfer", "accounts"}}
	api := New(Options{Bank: c, Listen: loopback, Verify: func(string) (tokens.Holder, error) { return holder, nil }})
	expect(t, api, `PUT /v1/accounts/ann:eur {"currency":"EUR","credit_line":"5","max_balance":"7"}`, 200)
	expect(t, api, `PUT /v1/holds/h {"from":"ann:eur","to":"@fees","amount":"5","expires_at":"2099-01-01T00:00:00Z"}`, 200)

	const uncap = `PATCH /v1/accounts/ann:eur {"version":0,"state":"frozen","max_balance":"none"}`
	holder.Owner = "ann"
	expect(t, api, uncap, 403)
	holder.Owner = ""
	for _, right := range []string{"transfer", "refund", "support"} {
		holder.Rights = []string{"read", right}
		expect(t, api, uncap, 403)
	}
	expect(t, api, `PUT /v1/transfers/t `+orderOf("ann:eur @fees 1"), 403)
	expect(t, api, `PUT /v1/holds/h/captures/c {"amount":"1"}`, 403)
	expect(t, api, `PUT /v1/holds/h/release`, 200, `"status":"ended"`)
	expect(t, api, `PATCH /v1/accounts/ann:eur {"version":0,"state":"frozen"}`, 200, `"credit_line":"5","max_balance":"7","state":"frozen"`)
	expect(t, api, `PATCH /v1/accounts/ann:eur {"version":1,"state":"open"}`, 403, "requires the right accounts")
}
