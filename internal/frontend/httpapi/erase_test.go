package httpapi

import (
	"strings"
	"testing"

	"raftbank/client"
)

func TestOwnersGetTheErasuresOfWhatTheySee(t *testing.T) {
	c, _ := upgradedBank(t)
	api := newAPI(c)
	for _, name := range []string{"ann", "bob", "eve"} {
		expect(t, api, "PUT /v1/accounts/"+name+`:eur {"currency":"EUR","credit_line":"100","metadata":{"crm":"1"}}`, 200)
	}
	expect(t, api, `PUT /v1/transfers/paid {"parts":[{"from":"ann:eur","to":"bob:eur","amount":"1"}]}`, 200)
	expect(t, api, `PUT /v1/transfers/refused {"parts":[{"from":"ann:eur","to":"bob:eur","amount":"999"}]}`, 422)
	expect(t, as(c, "ann"), "DELETE /v1/accounts/ann:eur/text", 403)
	expect(t, api, "DELETE /v1/accounts/@fees/text", 400)
	expect(t, api, "DELETE /v1/accounts/nobody/text", 404)
	expect(t, api, "DELETE /v1/accounts/ann:eur/text", 200, `"erased":2,"related":0,"account_metadata":true`)

	paid, _ := client.TransferID("paid")
	refused, _ := client.TransferID("refused")
	const erasures = "GET /v1/events/page?types=text_erased"
	expect(t, as(c, "ann"), erasures, 200, `"erased":{"kind":"transfer","key":"`+paid.String()+`"}`, refused.String(), `"name":"ann:eur"`)
	if text := expect(t, as(c, "bob"), erasures, 200, paid.String(), "!"+refused.String(), "!ann"); strings.Count(text, `"erased"`) != 1 {
		t.Errorf("the payee gets %s", text)
	}
	expect(t, as(c, "eve"), erasures, 200, `"events":[]`)
	expect(t, api, "GET /v1/events/page", 200, "!erased")

	// A transfer's key in the route of holds erases nothing.
	expect(t, api, `PUT /v1/transfers/kept {"parts":[{"from":"ann:eur","to":"bob:eur","amount":"1"}],"reference":"kept"}`, 200)
	kept, _ := client.TransferID("kept")
	expect(t, api, "DELETE /v1/holds/"+kept.String()+"/text", 404)
	expect(t, api, "GET /v1/transfers/kept", 200, `"reference":"kept"`)

	// A list of accounts is erased only if all of it is valid.
	expect(t, as(c, "ann"), `POST /v1/erasures {"accounts":["ann:eur"]}`, 403)
	expect(t, api, `POST /v1/erasures {"accounts":["bob:eur","nobody"]}`, 404, "nobody")
	for _, list := range []string{`[]`, `["bob:eur",""]`, `["bob:eur","@fees"]`, `["bob:eur"],"dry_run":true`, `["1"` + strings.Repeat(`,"1"`, maxErasedAccounts) + `]`} {
		expect(t, api, `POST /v1/erasures {"accounts":`+list+`}`, 400)
	}
	expect(t, api, "GET /v1/transfers/kept", 200, `"reference":"kept"`)
	expect(t, api, `POST /v1/erasures {"accounts":["eve:eur","bob:eur"]}`, 200, `"related":0,"account_metadata":true`)
	expect(t, api, "GET /v1/transfers/kept", 200, "!reference")
	expect(t, api, "GET /v1/accounts/eve:eur", 200, "!crm")

	longest := `"eve:eur"` + strings.Repeat(`,"bob:eur"`, maxErasedAccounts-1)
	expect(t, api, `POST /v1/erasures {"accounts":[`+longest+`]}`, 200)
	expect(t, api, `POST /v1/erasures {"accounts":[`+longest+`,"ann:eur"]}`, 400, "must have 1 to 1000")
}
