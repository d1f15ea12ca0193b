package httpapi

import (
	"strings"
	"testing"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/sessiontest"
)

func TestTransferAll(t *testing.T) {
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	for _, cluster := range bank.Topology.Clusters {
		raise := &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
		if _, err := clienthook.Ask(t.Context(), cluster.Servers[0].Addr, raise); err != nil {
			t.Fatal(err)
		}
	}
	api := newAPI(clientOf(t, bank))
	const all, fee = `{"from":"1","to":"1001","amount":"all"}`, `{"from":"1","to":"@fees","amount":"1"}`
	for _, step := range []struct {
		line, body string
		status     int
		text       string
	}{
		{"PUT /v1/transfers/a", `{"parts":[` + all + `]}`, 200, `"amount":"10"`},
		{"PUT /v1/transfers/b", `{"parts":[` + all + `]}`, 422, `"code":"insufficient_funds"`},
		{"PUT /v1/transfers/c", `{"parts":[{"from":"2","to":"1","amount":"3"}]}`, 200, ""},
		{"PUT /v1/transfers/a", `{"parts":[` + all + `]}`, 200, `"amount":"10"`},
		{"PUT /v1/transfers/b", `{"parts":[` + all + `]}`, 422, `"code":"insufficient_funds"`},
		{"GET /v1/transfers/a", "", 200, `"status":"committed"`},
		{"GET /v1/accounts/1001", "", 200, `"balance":"20"`},
		{"GET /v1/transfers/b", "", 200, `"amount":"all"`},
		{"POST /v1/batches", `{"id":"d","parts":[` + all + `]}`, 200, `"amount":"3"`},
		{"PUT /v1/transfers/e", `{"parts":[` + fee + "," + all + `]}`, 400, "only part"},
		{"PUT /v1/transfers/e", `{"parts":[{"from":"1","to":"2"}]}`, 400, "parts.0.amount"},
		{"PUT /v1/transfers/e", `{"parts":[{"from":"@world","to":"2","amount":"all"}]}`, 400, "has no limit"},
		{"POST /v1/batches", `{"id":"e","parts":[{"from":"@world","to":"2","amount":"all"}]}`, 400, "has no limit"},
		{"PUT /v1/holds/h/captures/e", `{"amount":"1","parts":[` + all + `]}`, 400, "only part"},
	} {
		method, path, _ := strings.Cut(step.line, " ")
		status, text, _ := send(t, api, request(method, path, step.body))
		if status != step.status || !strings.Contains(text, step.text) {
			t.Errorf("%s %s: got %d %s, want %d with %s", step.line, step.body, status, text, step.status, step.text)
		}
	}
}
