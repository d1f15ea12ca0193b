package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRepeatedValuesOfAListAreJoined(t *testing.T) {
	api := newAPI(newBank(t))
	for repeated, joined := range map[string]string{
		"/v1/accounts?names=bob:eur&names=ann:eur":                        "/v1/accounts?names=bob:eur,ann:eur",
		"/v1/accounts?names=bob:eur,none&names=ann:eur":                   "/v1/accounts?names=bob:eur,none,ann:eur",
		"/v1/events/page?types=committed&types=account_opened":            "/v1/events/page?types=committed,account_opened",
		"/v1/events/page?format=csv&types=committed&types=account_opened": "/v1/events/page?format=csv&types=committed,account_opened",
		"/v1/events?limit=1&types=account_opened&types=hold_ended":        "/v1/events?limit=1&types=account_opened,hold_ended",
	} {
		_, want, _ := send(t, api, request(http.MethodGet, joined, ""))
		_, got, p := send(t, api, request(http.MethodGet, repeated, ""))
		require.Nil(t, p, repeated)
		require.Contains(t, got, ":eur", repeated)
		require.Equal(t, want, got, repeated)
	}

	// Joining hides no mistake.
	for path, detail := range map[string]string{
		"/v1/accounts?names=ann:eur&names=":           "must not be empty",
		"/v1/accounts?names=ann:eur&names=ann:eur":    "ann:eur is given more than once",
		"/v1/accounts?owner=ann&owner=bob":            "query.owner: given more than once",
		"/v1/events/page?types=committed&types=other": "query.types",
	} {
		_, _, p := send(t, api, request(http.MethodGet, path, ""))
		require.NotNil(t, p, path)
		require.Contains(t, p.Detail, detail, path)
	}
}

func TestEveryListOfTheOpenAPIDocumentCanBeRepeated(t *testing.T) {
	var lists []string
	for _, op := range operations(servedDocument(t)) {
		parameters, _ := op["parameters"].([]any)
		for _, p := range parameters {
			p := object(p.(map[string]any))
			if p.at("schema")["items"] != nil {
				require.Contains(t, p["description"], "repeated parameters")
				lists = append(lists, p["name"].(string))
			}
		}
	}
	require.Subset(t, listParameters, lists)
	require.Subset(t, lists, listParameters)
}
