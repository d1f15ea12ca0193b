package httpapi

import (
	"strings"
	"testing"
)

const (
	cardHold     = `{"from":"ann:eur","to":"bob:eur","amount":"10000","expires_at":"2120-01-01T00:00:00Z"}`
	cardClearing = `{"from":"ann:eur","to":"bob:eur","amount":"9000","reference":"dinner","parts":[{"from":"ann:eur","to":"@fees","amount":"135"}]}`
)

func withForce(object string) string { return withFields(object, `"force":true`) }

func TestForceRequiresTheAccountsRight(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	m.want("platform", "PATCH /v1/accounts/ann:eur", `{"state":"frozen","version":0}`, 200)
	for request, body := range map[string]string{
		"PUT /v1/transfers/post":            orderOf("ann:eur bob:eur 50000"),
		"PUT /v1/transfers/order/refunds/r": `{"all":true}`,
		"PUT /v1/holds/advice":              cardHold,
		"POST /v1/batches":                  withFields(orderOf("ann:eur bob:eur 1"), `"id":"line"`),
		"PUT /v1/holds/missing/captures/c":  cardClearing,
	} {
		for _, token := range []string{"clerk", "support", "ann", "bob"} {
			m.want(token, request, withForce(body), 403)
		}
		m.want("platform", request, withForce(body), 200, `"forced":true`)
	}
	m.want("clerk", "GET /v1/accounts/ann:eur", "", 200, `"balance":"-39136"`, `"held":"10000"`)
	m.want("platform", "PUT /v1/transfers/post", orderOf("ann:eur bob:eur 50000"), 409, "with force")
}

func TestForcedSweepLeavesNoExpiredCreditToSpend(t *testing.T) {
	t.Parallel()
	for _, payee := range []string{"@world", "bob:eur"} {
		m := newMarketplace(t)
		sweep := withForce(orderOf("ann:eur " + payee + " all"))
		m.want("platform", "PUT /v1/holds/job", strings.Replace(cardHold, "10000", "200", 1), 200)
		m.want("platform", "PATCH /v1/accounts/ann:eur", `{"state":"no_debits","version":0}`, 200)
		m.want("ann", "PUT /v1/transfers/sweep", sweep, 403)
		m.want("platform", "PUT /v1/transfers/sweep", withFields(sweep, `"overdraw":true`), 400, "cannot overdraw")
		first := m.want("platform", "PUT /v1/transfers/sweep", sweep, 200, `"amount":"9800"`, `"forced":true`)
		m.want("platform", "PUT /v1/holds/job/release", "", 200)
		m.want("platform", "PUT /v1/transfers/sweep", sweep, 200, first)
		m.want("platform", "PUT /v1/transfers/sweep", orderOf("ann:eur "+payee+" all"), 409, "with force")
		m.want("ann", "PUT /v1/transfers/spend", orderOf("ann:eur bob:eur 1"), 422, "no_debits")
		m.want("platform", "PUT /v1/transfers/sweep-2", sweep, 200, `"amount":"200"`)
		m.want("platform", "PUT /v1/transfers/sweep-3", sweep, 422, "insufficient_funds")
		m.want("clerk", "GET /v1/accounts/ann:eur", "", 200, `"balance":"0"`)
	}
}

func TestForcedCaptureWithAFeeCanBeRefundedAndErased(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	const capture = "PUT /v1/holds/auth/captures/clearing"
	final := withFields(withForce(cardClearing), `"release_rest":true`)
	m.want("platform", "PUT /v1/holds/auth", cardHold, 200)
	m.want("platform", capture, `{"force":true,"amount":"1"}`, 400, "requires from and to")
	m.want("platform", capture+"?from=bob:eur", final, 400, "from differs")
	first := m.want("platform", capture, final, 200)
	m.want("platform", capture, final, 200, first)
	m.want("platform", capture, withForce(cardClearing), 409, "release_rest")
	m.want("clerk", "GET /v1/holds/auth", "", 200, `"captured":"9000"`, `"rest":"1000"`, `"ended_by":"released"`)
	m.want("clerk", "GET /v1/accounts/ann:eur", "", 200, `"balance":"865"`, `"held":"0"`)
	m.want("clerk", "GET /v1/accounts/ann:eur/entries", "", 200, `"hold_lowered"`, `"amount":"-9135"`, `"forced":true`)

	m.want("platform", "PUT /v1/transfers/clearing/refunds/back", `{"all":true,"reference":"dinner"}`, 200)
	m.want("clerk", "GET /v1/accounts/ann:eur", "", 200, `"balance":"10000"`)
	m.want("platform", "DELETE /v1/holds/auth/text", "", 200)
	if entries := m.want("clerk", "GET /v1/accounts/bob:eur/entries", "", 200); strings.Contains(entries, "dinner") {
		t.Errorf("text is left: %s", entries)
	}

	m.want("platform", "PUT /v1/holds/late/captures/early", final, 200)
	m.want("platform", "PUT /v1/holds/late", withForce(cardHold), 422, "cancelled")
}
