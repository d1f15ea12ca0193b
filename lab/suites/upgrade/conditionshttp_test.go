//go:build upgrade

package upgrade

import (
	"fmt"
	"net/http"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// TestNoClientServerIgnoresConditions sends conditions to every route that takes them. They are refused
// until both the client server and the bank know them, and the ids stay unused.
func TestNoClientServerIgnoresConditions(t *testing.T) {
	u := lastRelease(t, nil)
	if u.Status().Cluster(1).Servers[0].MaxLevel >= ledger.LevelConditions {
		t.Fatal("the last release has conditions: delete this test")
	}
	front := customers{url: fmt.Sprintf("http://localhost:%d", u.Ports[0])}
	want := func(status int, text, method, path, body string) {
		t.Helper()
		got, answer, err := front.send(method, path, body)
		require.NoError(t, err)
		require.Equal(t, status, got, "%s %s: %s", method, path, answer)
		require.Contains(t, string(answer), text, "%s %s", method, path)
	}
	const (
		parts      = `"parts":[{"from":"1","to":"1001","amount":"1"}]`
		conditions = `"conditions":[{"account":"1","min":"1"}]`
	)
	sendAllThrough := func(program string, status int, text string) {
		u.openDoor(program)
		want(status, text, "PUT", "transfers/t", `{`+parts+`,`+conditions+`}`)
		want(status, text, "POST", "batches", `{"id":"line",`+parts+`,`+conditions+`}`)
		want(status, text, "POST", "batches", `{"transfers":[{"id":"listed",`+parts+`,`+conditions+`}]}`)
		want(status, text, "PUT", "holds/h/captures/c", `{"amount":"1",`+conditions+`}`)
		want(status, text, "PUT", "holds/h/captures/forced", `{"amount":"1","force":true,"from":"1","to":"1001",`+conditions+`}`)
		want(status, text, "PUT", "transfers/p/refunds/r", `{"amount":"1",`+conditions+`}`)
		u.door.Stop(syscall.SIGTERM)
	}
	u.runOld(0, "transfer 1 1001 1 --id p")
	u.runOld(0, "hold 1 1001 2 --id h --for 1d")

	const unknownField = `unknown field \"conditions\"`
	sendAllThrough(u.old, http.StatusBadRequest, unknownField)
	sendAllThrough(u.new, http.StatusBadRequest, "upgrade finish")
	u.restartAll(u.new)
	sendAllThrough(u.new, http.StatusBadRequest, "upgrade finish")
	u.run(0, "upgrade finish")
	sendAllThrough(u.old, http.StatusBadRequest, unknownField)
	u.run(0, "account show 1 -o json", `"balance":"9"`)

	sendAllThrough(u.new, http.StatusOK, `"status":"committed"`)
	u.run(0, "account show 1 -o json", `"balance":"5"`)
}
