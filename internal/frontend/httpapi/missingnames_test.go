package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/clienttest"
)

// wantOK sends a request such as "GET /v1/holds", and returns the body of its successful response.
func wantOK(t *testing.T, api *API, line, body string) string {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	status, text, _ := send(t, api, request(method, path, body))
	require.Equal(t, http.StatusOK, status, text)
	return text
}

func holdBetween(from, to clienttest.Customer) string {
	return fmt.Sprintf(`{"from":%q,"to":%q,"amount":"500","expires_at":"2100-01-01T00:00:00Z"}`, from.Name, to.Name)
}

func paymentBetween(from, to clienttest.Customer) string {
	return fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"100"}]}`, from.Name, to.Name)
}

func TestResponsesReportMissingNames(t *testing.T) {
	// The local customer has a payment and a hold with C2, and a payment within C1.
	m := clienttest.NewMarket(t)
	healthy := newAPI(m.Client)
	wantOK(t, healthy, "PUT /v1/transfers/across", paymentBetween(m.Remote, m.Local))
	wantOK(t, healthy, "PUT /v1/transfers/within", paymentBetween(m.Local, m.Shop))
	wantOK(t, healthy, "PUT /v1/holds/booking", holdBetween(m.Local, m.Remote))
	wantOK(t, healthy, "GET /v1/accounts/"+m.Local.Name, "") // finishes the payment on C1

	// C2 goes down before another client server has cached its names.
	api := newAPI(m.NewClient(t))
	m.Isolate(2)

	for _, x := range []struct {
		name, line, body string
		missing          []string
	}{
		{"a payment across clusters", "GET /v1/transfers/across", "", []string{"C2"}},
		{"a payment within C1", "GET /v1/transfers/within", "", nil},
		{"a hold", "GET /v1/holds/booking", "", []string{"C2"}},
		{"a list of holds", "GET /v1/accounts/" + m.Local.Name + "/holds", "", []string{"C2"}},
		{"a statement", "GET /v1/accounts/" + m.Local.Name + "/entries", "", []string{"C2"}},
		{"a release", "PUT /v1/holds/booking/release", "", []string{"C2"}},
	} {
		t.Run(x.name, func(t *testing.T) {
			text := wantOK(t, api, x.line, x.body)
			var response struct {
				NamesMissing []string `json:"names_missing"`
			}
			require.NoError(t, json.Unmarshal([]byte(text), &response))
			require.Equal(t, x.missing, response.NamesMissing)
		})
	}
}
