package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestCompanyAccountIsNotReportedAsMissing(t *testing.T) {
	c, _ := upgradedBank(t)
	api := newAPI(c)
	const explanation = "has no settings but its type, refundable and payout; change those with PATCH /v1/books/accounts/{name}"

	// Each request keeps the status that it has always had.
	expect(t, api, `PATCH /v1/accounts/@fees {"version":0,"state":"closed"}`, 404, explanation)
	expect(t, api, `PATCH /v1/accounts/@fees {"version":0,"credit_line":"5"}`, 404, explanation)
	expect(t, api, `GET /v1/accounts/@fees/holds`, 404, "a company account has no holds")
	status, text, _ := send(t, api, request("PATCH", "/v1/accounts/@fees", `{"state":"closed"}`, "Content-Type: application/merge-patch+json"))
	require.Equal(t, 400, status)
	require.Contains(t, text, explanation)

	err := c.ChangeAccount(t.Context(), client.Fees, client.Settings{State: client.AccountClosed})
	require.ErrorIs(t, err, client.ErrNoAccount)
	require.ErrorContains(t, err, "a company account has no credit line")
}
