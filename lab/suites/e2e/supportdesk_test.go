//go:build e2e && linux

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"raftbank/client"
)

// TestSupportDesk gives goodwill with a limited token, and then looks for the payment and a decline.
func TestSupportDesk(t *testing.T) {
	b := newProtectedBank(t)
	b.want(0, "account open kim:eur --currency EUR --credit-line 30 --token-file "+b.tokenFile)
	b.want(0, "account open ana:eur --currency EUR --token-file "+b.tokenFile)
	create := "token create kim --key-file " + b.keyFile
	b.want(2, create+" --rights transfer --pays-from kim:eur", "would not limit")
	b.want(2, create+" --pays-from kim:eur --up-to 20", "currency")
	b.want(0, create+" --pays-from @world", "warning")
	token := strings.TrimSpace(b.want(0, create+" --rights support --pays-from kim:eur --up-to 20.00EUR").Out)

	c, err := client.OpenWith(t.Context(), b.Topology.Servers()[0].Addr, client.Options{Token: token})
	b.must(err)
	defer func() { _ = c.Close() }()
	accounts, err := c.FindAll(t.Context(), "kim:eur", "ana:eur")
	b.must(err)
	if _, err := c.Transfer(t.Context(), client.Transfer{From: accounts[0], To: accounts[1], Amount: client.Units(1)}); !errors.Is(err, client.ErrUnauthorised) {
		t.Errorf("on the servers' port: %v", err)
	}
	port := b.freePort()
	b.serve(port, "", "--plain-http")
	send := func(token, method, path, body string) string {
		_, answer := call(http.DefaultClient, token, method, fmt.Sprintf("http://127.0.0.1:%d/v1/%s", port, path), body)
		return answer
	}
	shows := func(token, path, text string) {
		t.Helper()
		b.untilText(text, func() string { return send(token, "GET", path, "") })
	}
	const id = "3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b"
	const goodwill = `{"parts":[{"from":"kim:eur","to":"ana:eur","amount":"2000"}],"reference":"sorry"}`
	send(token, "PUT", "transfers/"+id, goodwill)
	shows(token, "transfers/"+id, `"by":"kim"`)
	for _, path := range []string{"events/page", "accounts/ana:eur/entries", "transfers?reference=sorry"} {
		shows(token, path, `"uuid":"`+id+`"`)
	}
	shows(token, "accounts/ana:eur/entries?format=csv", ","+id+"\n")
	shows(token, "transfers?reference=sorry&format=csv", ","+id+",kim:eur,ana:eur,20.00,EUR\n")

	send(token, "PUT", "transfers/over-budget", goodwill)
	b.want(0, "transfer @world kim:eur 20 --token-file "+b.tokenFile)
	owner := func(name string) string {
		return strings.TrimSpace(b.want(0, create+" --rights read --owner "+name).Out)
	}
	shows(token, "transfers?declined=true&account=kim:eur", `"available":"1000"`)
	shows(owner("kim"), "transfers?declined=true&account=kim:eur", `"available":"1000"`)
	if payee := send(owner("ana"), "GET", "transfers?declined=true&account=ana:eur", ""); strings.Contains(payee, `"available"`) || !strings.Contains(payee, `"transfers"`) {
		t.Errorf("the payee gets %s", payee)
	}
}
