package httpapi

import (
	"strings"
	"testing"
)

// payInEuros sends a payment whose parts are written as for orderOf. It returns the method and path
// prefix of a request to refund that payment.
func (m marketplace) payInEuros(id string, parts ...string) (refund string) {
	m.want("platform", "PUT /v1/transfers/"+id, strings.ReplaceAll(orderOf(parts...), `{"from"`, `{"currency":"EUR","from"`), 200)
	return "PUT /v1/transfers/" + id + "/refunds/"
}

func TestCompanyPartsAreRefundedOnRequest(t *testing.T) {
	m := newMarketplace(t)
	m.payInEuros("more", "@world ann:eur 1900")
	refund := m.payInEuros("sale", "ann:eur @fees 11900", "@fees @world 1900")
	m.want("platform", refund+"a", `{"amount":"1190","company_parts":true}`, 200, `"amount":"190"`, "!not_refunded")
	m.want("platform", refund+"a", `{"amount":"1190"}`, 409)
	m.want("platform", refund+"b", `{"amounts":["0","10"]}`, 200)
	m.want("platform", "GET /v1/transfers/sale", "", 200,
		`"refunded":["1190","200"]`, `"refundable":["10710","0"]`, `"refundable_with_company_parts":["10710","1700"]`)
	m.want("ann", "GET /v1/transfers/"+keyOf("sale"), "", 200, "!@world", "!company_parts")
	for _, body := range []string{`{"all":true}`, `{"amount":"all"}`} {
		m.want("platform", refund+"c", body, 409, "amount_ambiguous", "set company_parts")
	}
	m.want("platform", refund+"c", `{"all":true,"company_parts":false}`, 200, "not_refunded", `"amount":"1700"`)
	m.want("platform", refund+"c", `{"all":true}`, 200, "not_refunded", `"amount":"1700"`)
	m.want("platform", refund+"c", `{"all":true,"company_parts":true}`, 409)
	m.want("platform", refund+"d", `{"all":true}`, 422, "use company_parts")
	for range 2 {
		m.want("platform", refund+"e", `{"all":true,"company_parts":true,"effective_date":"2020-01-01"}`, 200, `"amount":"1700"`, "dated_before_payment")
	}
	m.want("platform", refund+"f", `{"all":true,"company_parts":true}`, 422, "refunded in full")
}

func TestCompanyPartsRequireTheAccountsRight(t *testing.T) {
	m := newMarketplace(t)
	refund := m.payInEuros("entry", "@world @fees 95")
	m.want("support", refund+"a", `{"all":true}`, 403, "between two company accounts")
	m.want("clerk", refund+"a", `{"all":true}`, 403)
	m.want("bob", "PUT /v1/transfers/"+keyOf("order")+"/refunds/a", `{"all":true,"company_parts":true}`, 400)

	refund = m.payInEuros("payout", "ann:eur @fees 50", "@fees @world 49", "ann:eur bob:eur 5")
	for _, body := range []string{`{"all":true}`, `{"amount":"1"}`, `{"amounts":["1","0","0"]}`} {
		m.want("support", refund+"a", body, 403, "requires the right accounts", "passed money on")
	}
	m.want("support", refund+"a", `{"amounts":["0","0","5"]}`, 200)

	// An earlier release allowed this refund, so its retry must not be refused.
	m.want("platform", refund+"b", `{"amount":"10","company_parts":false}`, 200)
	m.want("support", refund+"b", `{"amount":"10","company_parts":false}`, 200)
}

func TestCallerWithoutAccountsHasNoChoiceOfCompanyParts(t *testing.T) {
	m := newMarketplace(t)
	refund := m.payInEuros("sale", "ann:eur bob:eur 50", "@fees @world 1")
	m.want("support", refund+"a", `{"all":true}`, 200, "not_refunded")
	m.payInEuros("other", "ann:eur bob:eur 50", "@fees @world 1")
	m.want("bob", "PUT /v1/transfers/"+keyOf("other")+"/refunds/a", `{"all":true}`, 200)
}

func TestCompanyAmountsCompleteARefund(t *testing.T) {
	m := newMarketplace(t)
	refund := m.payInEuros("sale", "ann:eur @fees 1190", "@fees @world 190")
	for range 2 {
		m.want("platform", refund+"a", `{"amount":"119","company_parts":false}`, 200, `"company_amounts":["0","19"]`)
	}
	m.want("platform", refund+"b", `{"amounts":["0","19"]}`, 200)
	m.want("platform", refund+"a", `{"amount":"119"}`, 200, "!company_amounts")
}

func TestRefundOfRevenueNamesTheLeastRight(t *testing.T) {
	m := newMarketplace(t)
	m.want("clerk", m.payInEuros("sale", "ann:eur @fees 119")+"a", `{"amount":"10"}`, 403, "requires the right refund")
}
