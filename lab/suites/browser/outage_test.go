//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

func TestAccountWithATransferInDoubt(t *testing.T) {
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
	must(t, servers.Kill(process.ServersOf(3)...))
	prepareOnly(t, b, 1, 2001, 1, 4)

	p := browse(t, b.url)
	p.visit("#/accounts/1")
	p.shows("Settled balance", "In doubt until C3 answers: 4", "an unfinished transfer waits for C3")
	p.press("Change")
	p.fill("state", "frozen")
	p.press("Save")
	p.shows("Changed 1.", "Frozen")
}

// prepareOnly leaves a transfer in doubt on a cluster. Its other cluster must be down.
func prepareOnly(t *testing.T, b *bank, cluster int, from, to shard.Account, amount uint64) {
	t.Helper()
	leader := send[opsapi.Status](t, b, "GET /v1/status", "").Cluster(cluster).LeadingServer()
	must(t, process.PrepareOnly(t.Context(), leader.Addr, from, to, amount))
}
