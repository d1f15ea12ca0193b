//go:build upgrade

package upgrade

import (
	"fmt"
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
	want := func(text, method, path, body string) {
		t.Helper()
		_, answer, err := front.send(method, path, body)
		require.NoError(t, err)
		require.Contains(t, string(answer), text, "%s %s", method, path)
	}
	const (
		parts      = `"parts":[{"from":"1","to":"1001","amount":"1"}]`
		conditions = `"conditions":[{"account":"1","min":"1"}]`
	)
	sendAllThrough := func(program, text string) {
		u.openDoor(program)
		want(text, "PUT", "transfers/t", `{`+parts+`,`+conditions+`}`)
		want(text, "POST", "batches", `{"id":"line",`+parts+`,`+conditions+`}`)
		want(text, "POST", "batches", `{"transfers":[{"id":"listed",`+parts+`,`+conditions+`}]}`)
		want(text, "PUT", "holds/h/captures/c", `{"amount":"1",`+conditions+`}`)
		want(text, "PUT", "holds/h/captures/forced", `{"amount":"1","force":true,"from":"1","to":"1001",`+conditions+`}`)
		want(text, "PUT", "transfers/p/refunds/r", `{"amount":"1",`+conditions+`}`)
		u.door.Stop(syscall.SIGTERM)
	}
	u.runOld(0, "transfer 1 1001 1 --id p")
	u.runOld(0, "hold 1 1001 2 --id h --for 1d")

	const unknownField = `unknown field \"conditions\"`
	sendAllThrough(u.old, unknownField)
	sendAllThrough(u.new, "upgrade finish")
	u.restartAll(u.new)
	sendAllThrough(u.new, "upgrade finish")
	u.run(0, "upgrade finish")
	sendAllThrough(u.old, unknownField)
	u.run(0, "account show 1 -o json", `"balance":"9"`)

	sendAllThrough(u.new, `"status":"committed"`)
	u.run(0, "account show 1 -o json", `"balance":"5"`)
}
