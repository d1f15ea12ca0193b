//go:build e2e && linux

package e2e

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"raftbank/client"
	"raftbank/lab/fixtures/certs"
)

// overHTTP sends the tokens to a client server, whose own token has all rights.
func (b *rightsBank) overHTTP() {
	ca := certs.New(b.t)
	b.serve(b.Ports[0], "", "--tls-cert", ca.CertFile, "--tls-key", ca.KeyFile)
	web := &http.Client{Timeout: runBound, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Roots}}}
	defer web.CloseIdleConnections()
	want := func(status int, token, request, body string) string {
		b.t.Helper()
		method, path, _ := strings.Cut(request, " ")
		got, text := call(web, token, method, fmt.Sprintf("https://localhost:%d/v1/%s", b.Ports[0], path), body)
		if got != status {
			b.t.Errorf("%s %s: got %d %s, want %d", request, body, got, text, status)
		}
		return text
	}
	newTransfer := func() string { return "PUT transfers/" + client.NewID().String() }
	refundOf := func(p client.Transfer) string {
		return fmt.Sprintf("PUT transfers/%s/refunds/%s", p.ID, client.NewID())
	}
	owner := strings.TrimSpace(b.want(0, "token create app -q --rights transfer --owner ana --key-file "+b.keyFile).Out)
	_, err := b.accounts.OpenAccount(b.t.Context(), client.Opening{Name: "ana:wallet", Currency: "EUR"})
	b.must(err)
	sale := b.sell(9)

	b.movesNothing(func() {
		for _, token := range []string{b.transfer.token, b.refund.token, owner} {
			for _, p := range b.privileged() {
				want(403, token, newTransfer(), b.bodyOf(p))
			}
			want(403, token, "POST books/accounts", `{"name":"@mine","type":"revenue"}`)
			want(403, token, "PATCH books/accounts/@bank", `{"type":"revenue"}`)
			want(403, token, "PUT books/time-zone", `{"time_zone":"UTC"}`)
			want(403, token, "POST books/close", `{"through":"`+b.yesterday+`"}`)
			want(403, token, "POST books/reopen", `{"from":"`+b.closed+`"}`)
		}
		for _, token := range []string{b.transfer.token, b.refund.token} {
			for _, name := range []string{"@world", "@bank", "@untyped"} {
				want(403, token, refundOf(b.payouts[name]), `{"all":true}`)
			}
			want(403, token, refundOf(sale), `{"all":true,"overdraw":true}`)
			want(403, token, refundOf(sale), `{"all":true,"effective_date":"`+b.yesterday+`"}`)
		}
		for _, p := range b.privileged() { // whether the batch or its line is refused, it must not pay
			line := fmt.Sprintf(`{"id":"%s",%s`, client.NewID(), b.bodyOf(p)[1:])
			for _, ordered := range []bool{false, true} {
				_, text := call(web, b.transfer.token, "POST", fmt.Sprintf("https://localhost:%d/v1/batches", b.Ports[0]),
					fmt.Sprintf(`{"ordered":%t,"transfers":[%s]}`, ordered, line))
				if !strings.Contains(text, `"status":403`) {
					b.t.Errorf("a batch with %s: %s", line, text)
				}
			}
		}
		want(403, b.transfer.token, refundOf(sale), `{"all":true}`)
		want(403, b.refund.token, newTransfer(), b.bodyOf(client.Transfer{From: 3, To: 4, Amount: client.Units(1)}))
		want(403, b.accounts.token, "POST books/reopen", `{"from":"`+b.closed+`"}`)
		for _, terms := range []string{`"overdraw":true`, `"effective_date":"` + b.yesterday + `"`} { // also from the owner's own account
			want(403, owner, newTransfer(), `{"parts":[{"from":"ana:wallet","to":"@fees","amount":"1"}],`+terms+`}`)
		}
	})

	for _, path := range []string{
		"books", "books/trial-balance", "books/trial-balance?format=csv", "books/income-statement", "books/balance-sheet", "books/group?name=*:wallet",
		"books/journal", "books/journal?format=hledger",
	} {
		want(200, b.refund.token, "GET "+path, "")
		want(403, owner, "GET "+path, "")
	}
	for _, path := range []string{"accounts/@vat/entries?effective_from=" + b.closed, "accounts/@vat/balance?effective_date=" + b.yesterday} {
		want(200, b.refund.token, "GET "+path, "")
		want(404, owner, "GET "+path, "") // like any account of somebody else
	}
	want(200, b.refund.token, refundOf(sale), `{"all":true}`)
	b.balanceIs("9", "10")
	want(200, b.accounts.token, newTransfer(), b.bodyOf(b.privileged()["backdated between clusters"]))
	want(200, b.operate.token, "POST books/reopen", `{"from":"`+b.closed+`"}`)
}

// bodyOf returns the JSON of a payment.
func (b *rightsBank) bodyOf(p client.Transfer) string {
	var parts []map[string]string
	name := func(a client.Account) string { return b.accounts.Names(b.t.Context(), a)[a] }
	for _, part := range append([]client.Part{{From: p.From, To: p.To, Amount: p.Amount}}, p.And...) {
		parts = append(parts, map[string]string{"from": name(part.From), "to": name(part.To), "amount": part.Amount.String()})
	}
	body := map[string]any{"parts": parts}
	if p.Overdraw {
		body["overdraw"] = true
	}
	if p.EffectiveDate != "" {
		body["effective_date"] = p.EffectiveDate
	}
	text, _ := json.Marshal(body) // strings always marshal
	return string(text)
}
