package httpapi

import (
	"regexp"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/sessiontest"
)

func TestHoldsAreAdjustedDeclinedAndCancelled(t *testing.T) {
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	bank.RaiseTo(ledger.Level)
	api := newAPI(clientOf(t, bank))
	const hold = `{"from":"1","to":"1002","expires_at":"2100-01-01T00:00:00Z",`
	for _, step := range []struct {
		line, body string
		status     int
		want       string // a regular expression
	}{
		{"PUT /v1/holds/a/adjustments/less", `{"decrease":"4"}`, 409, `hold_not_placed.*same_id`},
		{"PUT /v1/holds/a", hold + `"amount":"50","up_to":true,"force":true}`, 400, "cannot be combined"},
		{"PUT /v1/holds/a", hold + `"amount":"50","up_to":true}`, 200, `"amount":"10".*"requested":"50"`},
		{"PUT /v1/holds/b", hold + `"amount":"7","up_to":true,"reference":"Fuel"}`, 422, "insufficient_funds"},
		{"GET /v1/holds/b", "", 200, `"declined","from":"1".*"rest":"0".*Fuel.*"requested":"7","reason":"insufficient_funds"`},
		{"PUT /v1/holds/b/adjustments/b1", `{"increase":"1"}`, 422, "no_hold"},
		{"DELETE /v1/holds/b?from=1", "", 200, `"declined"`},
		{"DELETE /v1/holds/b/text?from=1", "", 404, ""},
		{"GET /v1/holds/b", "", 200, `Z","requested"`},

		{"PUT /v1/holds/a/adjustments/less", `{"decrease":"4","reference":"Returned"}`, 200, `"decrease":"4".*"adjusted_at":"[^0]`},
		{"PUT /v1/holds/a/adjustments/less", `{"decrease":"4"}`, 200, `"decrease":"4".*Returned.*text_differs`},
		{"PUT /v1/holds/a/adjustments/less", `{"increase":"4"}`, 409, "id_conflict"},
		{"PUT /v1/transfers/less", `{"parts":[{"from":"1001","to":"1002","amount":"1"}]}`, 409, "id_conflict"},
		{"GET /v1/transfers/less", "", 404, ""},
		{"PUT /v1/holds/a/adjustments/x", `{"increase":"0","decrease":"1"}`, 400, "exactly one"},
		{"PUT /v1/holds/a/adjustments/x", `{"decrease":"1","force":true}`, 400, "only an increase"},
		{"PUT /v1/holds/a/adjustments/x", `{"increase":"5"}`, 422, `insufficient_funds.*"available":"4"`},
		{"PUT /v1/holds/a/adjustments/" + idA, `{"increase":"5","force":true}`, 200, `"increase":"5".*"forced":true`},
		{"PUT /v1/holds/a/adjustments/" + idA, `{"increase":"5","force":true,"reference":"x"}`, 200, `"increase":"5"`},
		{"PUT /v1/holds/a", hold + `"amount":"50","up_to":true}`, 200, `"amount":"11","captured":"0"`},
		{"PUT /v1/holds/a", hold + `"amount":"10","up_to":true}`, 409, "id_conflict"},
		{"PUT /v1/holds/a/adjustments/all", `{"decrease":"99"}`, 200, `"decrease":"11"`},
		{"PUT /v1/holds/a/adjustments/all", `{"decrease":"99"}`, 200, `"decrease":"11"`},
		{"GET /v1/holds/a", "", 200, `"captured":"0".*"released".*"initial":"10".*"less".*Returned.*"increase":"5".*"decrease":"11"`},
		{"GET /v1/events/page?types=hold_adjusted", "", 200, `"amount":"6".*"decrease":"4".*"amount":"11".*"increase":"5"`},
		{"GET /v1/accounts/1/entries", "", 200, `"amount":"11".*hold_adjusted.*"amount":"-5".*"amount":"4".*"amount":"-10"`},
		{"DELETE /v1/holds/a/text", "", 200, ""},
		{"GET /v1/holds/a", "", 200, `"decrease":"4","adjusted_at":"[^"]*"}`},

		{"DELETE /v1/holds/c", "", 400, "from"},
		{"DELETE /v1/holds/c?from=1", "", 200, `"status":"cancelled"`},
		{"PUT /v1/holds/c", hold + `"amount":"1"}`, 422, `"code":"cancelled"`},
		{"GET /v1/holds/c", "", 200, `"status":"cancelled".*"reason":"cancelled"`},
		{"PUT /v1/holds/d", hold + `"amount":"1"}`, 200, ""},
		{"DELETE /v1/holds/d?from=2", "", 409, "id_conflict"},
		{"DELETE /v1/holds/d?from=1001", "", 409, "id_conflict"},
		{"GET /v1/holds/d", "", 200, `"status":"held"`},
		{"DELETE /v1/holds/d?from=1", "", 200, `"rest":"1".*"released"`},
	} {
		method, path, _ := strings.Cut(step.line, " ")
		status, text, _ := send(t, api, request(method, path, step.body))
		if status != step.status || !regexp.MustCompile(step.want).MatchString(text) {
			t.Errorf("%s %s: got %d %s, want %d with %s", step.line, step.body, status, text, step.status, step.want)
		}
	}
}
