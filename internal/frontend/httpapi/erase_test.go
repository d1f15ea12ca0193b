package httpapi

import (
	"fmt"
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
	expect(t, apiForOwner(c, "ann"), "DELETE /v1/accounts/ann:eur/text", 403)
	expect(t, api, "DELETE /v1/accounts/@fees/text", 400)
	expect(t, api, "DELETE /v1/accounts/nobody/text", 404)
	expect(t, api, "DELETE /v1/accounts/ann:eur/text", 200, `"erased":2,"related":0,"account_metadata":true`)

	paid, _ := client.TransferID("paid")
	refused, _ := client.TransferID("refused")
	const erasures = "GET /v1/events/page?types=text_erased"
	expect(t, apiForOwner(c, "ann"), erasures, 200, `"erased":{"kind":"transfer","key":"`+paid.String()+`","uuid":"`+new(client.Note).UUID(paid.String())+`"}`, refused.String(), `"name":"ann:eur"`)
	if text := expect(t, apiForOwner(c, "bob"), erasures, 200, paid.String(), "!"+refused.String(), "!ann"); strings.Count(text, `"erased"`) != 1 {
		t.Errorf("the payee gets %s; want exactly one mark of erasure", text)
	}
	expect(t, apiForOwner(c, "eve"), erasures, 200, `"events":[]`)
	expect(t, api, "GET /v1/events/page", 200, "!erased")

	// A request to erase a hold must erase nothing if its key belongs to a transfer.
	expect(t, api, `PUT /v1/transfers/kept {"parts":[{"from":"ann:eur","to":"bob:eur","amount":"1"}],"reference":"kept"}`, 200)
	kept, _ := client.TransferID("kept")
	expect(t, api, "DELETE /v1/holds/"+kept.String()+"/text", 404)
	expect(t, api, "GET /v1/transfers/kept", 200, `"reference":"kept"`)

	// A list of accounts is erased only if all of it is valid.
	expect(t, apiForOwner(c, "ann"), `POST /v1/erasures {"accounts":["ann:eur"]}`, 403)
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

func TestErasureOfAHoldThatWasNeverPlaced(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	key := client.NewID().String()
	for i, c := range []struct{ hold, query, releaseRest string }{
		{"missing", "", "false"},
		{"missing", "?from=ann:eur", "false"},
		{key, "", "false"},
		{key, "", "true"},
		{"cancelled", "?from=ann:eur", "true"},
	} {
		id := fmt.Sprint("early-", i)
		m.want("platform", "PUT /v1/holds/"+c.hold+"/captures/"+id, withFields(withForce(cardClearing), `"release_rest":`+c.releaseRest), 200)
		m.want("platform", "DELETE /v1/holds/"+c.hold+"/text"+c.query, "", 404)
		if got := m.want("clerk", "GET /v1/transfers/"+id, "", 200); strings.Contains(got, "dinner") {
			t.Errorf("%+v: the capture still has its text", c)
		}
	}

	// The hold of another payer is not erased.
	m.want("platform", "PUT /v1/holds/kept", withFields(withForce(cardHold), `"reference":"dinner"`), 200)
	m.want("platform", "DELETE /v1/holds/kept/text?from=bob:eur", "", 404)
	m.want("platform", "DELETE /v1/holds/kept/text?from=nobody", "", 404)
	m.want("clerk", "GET /v1/holds/kept", "", 200, "dinner")
}

func TestRefundOrCaptureOfAnUnknownIDStoresNoText(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	for id, route := range map[string]string{"r": "/v1/transfers/later/refunds/", "c": "/v1/holds/later/captures/"} {
		m.want("platform", "PUT "+route+id, `{"amount":"1","reference":"dinner"}`, 422)
		if got := m.want("clerk", "GET /v1/transfers/"+id, "", 200); strings.Contains(got, "dinner") {
			t.Errorf("%s has stored its text: %s", route, got)
		}
	}
}
