package main

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/skip"
)

// TestKeyChangeAnnouncesTheNewPin follows a caller that pins the bank's key through a rotation.
func TestKeyChangeAnnouncesTheNewPin(t *testing.T) {
	skip.Slow(t)
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("needs curl")
	}
	const (
		served  = `"available"`
		refused = "curl: (90)" // the key does not match the pin
	)
	n := newNetwork(t)
	n.useLoopback()
	n.want(0, []string{"init"}, "Created")
	n.startAll()
	token := n.takeToken("shop", "transfer")
	n.wantTransfer()
	oldPin := n.loggedPin(n.serveHTTP())

	// Step 1 prints one pin, which is not in use yet.
	first := n.changeKey()
	printed := regexp.MustCompile(`sha256//[^ \n]*`).FindAllString(first, -1)
	require.Len(t, printed, 1, first)
	newPin := printed[0]
	both := oldPin + ";" + newPin
	addr := n.serveHTTP()
	require.Contains(t, n.curlPinned(newPin, token, addr), refused)
	require.Contains(t, n.curlPinned(both, token, addr), served)

	// After step 2 a client server presents that pin, and no longer the old one.
	require.Contains(t, n.changeKey(), "TLS fingerprint changes to "+newPin+"\n")
	addr = n.serveHTTP()
	require.Contains(t, n.curlPinned(newPin, token, addr), served)
	require.Contains(t, n.curlPinned(oldPin, token, addr), refused)
	require.Contains(t, n.curlPinned(both, token, addr), served)

	// JSON has the same pin, which step 3 does not change.
	n.takeToken("shop", "transfer")
	var third report.KeyChange
	require.NoError(t, json.Unmarshal([]byte(n.changeKey("-o", "json")), &third))
	require.Equal(t, 3, third.Step)
	require.Equal(t, newPin, third.NewPin)
}

// changeKey runs the next step of a key rotation, restarts the servers, and returns the step's output.
func (n *network) changeKey(flags ...string) string {
	n.t.Helper()
	code, out := n.run(append([]string{"key", "change"}, flags...)...)
	require.Zero(n.t, code, out)
	for id := 1; id <= 3; id++ {
		n.kill(id)
	}
	n.startAll()
	n.wantTransfer()
	return out
}
