//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"path/filepath"
	"syscall"
	"testing"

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
	for _, n := range process.ServersOf(3) {
		must(t, servers.Server(n).Signal(syscall.SIGSTOP))
		_, err := syscall.Wait4(servers.Server(n).Pid(), nil, syscall.WUNTRACED, nil) // until it has stopped
		must(t, err)
	}
	_, _, err = b.try("PUT", "/v1/transfers/in-doubt", `{"parts":[{"from":"2001","to":"1","amount":"4"}]}`)
	must(t, err)
	must(t, servers.Kill(process.ServersOf(3)...))

	p := browse(t, b.url)
	p.visit("#/accounts/1")
	p.shows("Settled balance", "In doubt until C3 answers: 4", "an unfinished transfer waits for C3")
	p.press("Change")
	p.fill("state", "frozen")
	p.press("Save")
	p.shows("Changed 1.", "Frozen")
}
