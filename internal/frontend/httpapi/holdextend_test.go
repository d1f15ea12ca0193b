package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/sessiontest"
)

func TestOwnersExtendAndListHolds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := numberedOwners{clientOf(t, bank)}
	const rest, later = `"amount":"8","expires_at":"2100-01-01T00:00:00Z"}`, `{"expires_at":"2101-01-01T00:00:00Z"}`
	const badTime = `"expires_at: must be an RFC 3339 time such as 2026-12-19T21:00:00Z"`
	for _, step := range []struct {
		owner, line, body string
		status            int
		text              string
	}{
		{"", "PUT /v1/holds/" + idA, `{"from":"1","to":"2",` + rest, 200, ""},
		{"owner1001", "PUT /v1/holds/b", `{"from":"1001","to":"2",` + rest, 200, ""},
		{"owner1003", "PUT /v1/holds/c", `{"from":"1003","to":"3",` + rest, 200, ""},
		{"owner2", "GET /v1/accounts/2/incoming-holds?limit=1", "", 200, `"from":"1","to":"2"`},
		{"owner2", "GET /v1/accounts/2/incoming-holds?after=1.", "", 200, `"from":"1001","to":"2"`},
		{"owner2", "GET /v1/accounts/2/incoming-holds?after=1", "", 400, "invalid cursor"},
		{"owner1", "GET /v1/accounts/1/incoming-holds", "", 200, `{"holds":[]}`},
		{"owner2", "GET /v1/accounts/3/incoming-holds", "", 404, codeNoAccount},
		{"owner2", "PUT /v1/holds/" + idA + "/expiry", later, 403, "only the payer"},
		{"owner3", "PUT /v1/holds/" + idA + "/expiry", later, 404, codeNoHold},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", later, 200, `"expires_at":"2101-01-01T00:00:00Z"`},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", later, 200, `"expires_at":"2101-01-01T00:00:00Z"`},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", `{"expires_at":"2099-01-01T00:00:00Z"}`, 400, "already lasts"},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", `{"expires_at":"2102-01-01"}`, 400, badTime},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", `{"expires_at":4102444800}`, 400, badTime},
		{"", "PUT /v1/holds/d", `{"from":"1","to":"2","amount":"8","expires_at":"2099-01-01T00:00:00"}`, 400, badTime},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", `{}`, 400, "requires expires_at"},
		{"", "PUT /v1/holds/" + idA, `{"from":"1","to":"2",` + rest, 200, `"expires_at":"2101-01-01T00:00:00Z"`},
		{"owner2", "PUT /v1/holds/" + idA + "/release", "", 200, `"status":"ended"`},
		{"owner1", "PUT /v1/holds/" + idA + "/expiry", `{"expires_at":"2102-01-01T00:00:00Z"}`, 422, `"code":"no_hold"`},
	} {
		api, headers := newAPI(c), []string(nil)
		if step.owner != "" {
			api, headers = apiForOwner(c, step.owner), []string{"Authorization: Bearer x"}
		}
		method, path, _ := strings.Cut(step.line, " ")
		status, text, _ := send(t, api, request(method, path, step.body, headers...))
		require.Equal(t, step.status, status, "%s %s", step.owner, step.line)
		require.Contains(t, text, step.text, "%s %s", step.owner, step.line)

		// Only its payer sees the hold of account 1003.
		if step.owner != "owner1003" {
			require.NotContains(t, text, `"from":"1003"`, "%s %s", step.owner, step.line)
		}
	}
}
