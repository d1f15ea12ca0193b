package httpapi

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// unreadableRefunds is a bank in which a cluster of every payment is down.
type unreadableRefunds struct{ Bank }

func (unreadableRefunds) Refunds(context.Context, client.RefundQuery) (client.Refunds, error) {
	return client.Refunds{}, errOutage
}

func TestAPaymentSaysThatItsRefundsAreUnknown(t *testing.T) {
	b := newBank(t)
	_, _, p := send(t, newAPI(b), request(http.MethodPut, "/v1/transfers/sale", `{"parts":[{"from":"ann:eur","to":"bob:eur","amount":"5"}]}`))
	require.Nil(t, p)

	// A payment without refunds has no mark.
	_, text, _ := send(t, newAPI(b), request(http.MethodGet, "/v1/transfers/sale", ""))
	require.NotContains(t, text, "refunds_unknown")

	// In an outage, its outcome is still reported.
	_, text, _ = send(t, newAPI(unreadableRefunds{b}), request(http.MethodGet, "/v1/transfers/sale", ""))
	require.Contains(t, text, `"status":"committed"`)
	require.Contains(t, text, `"refunds_unknown":true`)
}
