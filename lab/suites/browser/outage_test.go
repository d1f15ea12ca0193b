//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

func TestWithAClusterDown(t *testing.T) {
	servers, err := process.NewBank(raftbank(t), t.TempDir(), nil)
	must(t, err)
	t.Cleanup(func() { _ = servers.Close() })
	must(t, servers.Start(servers.All()...))
	port := fmt.Sprint(servers.Ports[0])
	server, err := process.Start(servers.Program, filepath.Join(servers.Dir, "client.log"), nil, "client", "--serve", "--config", servers.Config, "--port", port)
	must(t, err)
	t.Cleanup(server.Kill)
	b := &bank{url: "http://127.0.0.1:" + port}
	_, err = process.Await(bound, "every cluster answers", func() (bool, string) {
		status, content, _ := b.try("POST", "/v1/audits", "")
		return status == http.StatusOK, string(content)
	})
	must(t, err)
	b.put(t, "transfers/before", `{"parts":[{"from":"2002","to":"2","amount":"1"}]}`)
	b.put(t, "transfers/order", `{"parts":[{"from":"2003","to":"3","amount":"5"}]}`)
	b.put(t, "transfers/order/refunds/back", `{"amount":"2"}`)
	b.put(t, "transfers/local", `{"parts":[{"from":"5","to":"6","amount":"1"},{"from":"6","to":"@fees","amount":"1"}]}`)
	p := browse(t, b.url)
	p.visit("#/transfers/order")
	p.press("Refund")
	must(t, servers.Kill(process.ServersOf(3)...))
	prepareOnly(t, b, 1, 2001, 1, 4)

	p.press("Refund 3")
	p.shows("Nothing was sent, because the order could not be read again.")
	p.visit("#/transfers/order")
	p.shows("paid 5 to account 3. Refunds may be missing")
	p.visit("#/")
	p.shows("C3 is unavailable: no majority.", "C3 did not respond")
	p.until("document.querySelector('.charted') && [...document.querySelectorAll('.totals .card')].every((card) => card.querySelector('.dot.warn'))")
	inspectDuringOutage(p)

	p.visit("#/accounts/1")
	p.shows("Settled balance", "In doubt until C3 answers: 4", "an unfinished transfer waits for C3")
	p.press("Change")
	p.fill("state", "frozen")
	p.press("Save")
	p.shows("Changed 1.", "Frozen")
}

// inspectDuringOutage looks at every page once it has said what it lacks. Without -screens, it looks only
// at those that still have figures.
func inspectDuringOutage(p *page) {
	addresses, on := []string{"", "transfers", "transfers/order", "consensus"}, screens
	if *screenshots != "" {
		on = slices.Concat(screens, otherScreens)
		addresses = append(addresses, "accounts", "accounts/1", "accounts/2003", "accounts/@fees", "audits",
			"books", "books/income-statement", "books/balance-sheet", "books/journal", "books/accounts", "books/periods")
	}
	for _, address := range addresses {
		p.visit("#/" + address)
		p.until("document.querySelector('h1') && !probe.names('.loading').length || document.getElementById('lost').innerText")
		p.inspect("#/"+address, on)
	}
}

// prepareOnly leaves a transfer in doubt on a cluster. Its other cluster must be down.
func prepareOnly(t *testing.T, b *bank, cluster int, from, to shard.Account, amount uint64) {
	t.Helper()
	leader := send[opsapi.Status](t, b, "GET /v1/status", "").Cluster(cluster).LeadingServer()
	must(t, process.PrepareOnly(t.Context(), leader.Addr, from, to, amount))
}
