//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

// TestAServerMovesWithoutRestarts replaces server 3 by one at another address, and updates the other
// processes' configuration file only afterwards.
func TestAServerMovesWithoutRestarts(t *testing.T) {
	t.Parallel()
	b := newBank(t)
	oldAddr, newAddr := b.Topology.Addresses()[3], fmt.Sprint("127.0.0.1:", b.Ports[0])
	oldText, newText := config.Format(b.Topology), config.Format(b.Topology.WithAddresses(shard.Addresses{3: newAddr}))
	stale, current := b.write("stale.toml", oldText), b.write("current.toml", newText)
	web, err := process.Start(binary, filepath.Join(b.Dir, "client.log"), nil, "client", "--serve", "--port", fmt.Sprint(b.Ports[1]), "--config", b.Config)
	b.must(err)
	defer web.Kill()
	program, err := client.Open(t.Context(), b.Topology.Addresses()[1])
	b.must(err)
	defer program.Close()
	programStatus := func() opsapi.Status {
		s, err := opsclient.Wrap(program).Status(context.Background())
		b.must(err)
		return s
	}
	programStatus() // it is connected to every server from now on
	httpStatus := func() string { return fetch(fmt.Sprintf("http://127.0.0.1:%d/v1/status", b.Ports[1])) }

	// A server that is down is no broken link, however long it has been down.
	b.must(b.Kill(3))
	b.until("server 3 has been down for 3 s", func() (bool, string) {
		s := programStatus()
		links := s.Cluster(2).Servers[0].Unreached
		return len(links) == 1 && links[0].DownMs > 3000 && s.Cluster(1).Leader != nil, fmt.Sprint(s)
	})
	if o := b.want(0, "status -o table", "3 DOWN"); strings.Contains(o.Out, "cannot reach") {
		t.Errorf("a server that is down is reported as cut off: %s", o)
	}

	b.must(os.RemoveAll(b.DataDir(3)))
	b.Configs = map[int]string{3: current}
	b.must(b.Start(3))
	b.write("bank.toml", "opening_balance = 10\n") // the first line alone describes the default bank
	b.until("replace names the mismatch", func() (bool, string) {
		o := command(t, "", "replace", "3", "--timeout", "1s", "--config", current)
		return o.Code == 4 && strings.Contains(o.Err, "address mismatch: this configuration has it at "+newAddr) && strings.Contains(o.Err, oldAddr), o.String()
	})
	broken := "servers 1, 2, 4, 5, 6, 7, 8 and 9 cannot reach server 3 (C1) at " + oldAddr + ": connection refused"
	b.untilText(broken, httpStatus)
	want(t, command(t, "", "status", "--config", current), 4, broken, "Server 3 answers at "+newAddr)
	b.untilText("seems to be incomplete", web.Log)
	b.untilText("seems to be incomplete", b.Server(4).Log)

	b.write("bank.toml", newText)
	want(t, command(t, "", "replace", "3", "--config", current), 0)
	b.untilText("Loaded a new address for server 3: "+newAddr, web.Log)
	b.untilText(`"any_server_may_stop":true,"problems":[]`, httpStatus)
	if log := b.Server(4).Log(); strings.Count(log, "seems to be incomplete") != 1 || strings.Count(log, "loaded a new address") != 1 {
		t.Errorf("want each change of the file logged once:\n%s", log)
	}

	// Clients without the new file learn the address from the servers.
	b.until("the program reaches server 3", func() (bool, string) {
		s := programStatus().Cluster(1).Servers[2]
		return s.Up && s.Addr == newAddr, fmt.Sprint(s)
	})
	b.must(b.Kill(1))
	b.untilText("committed", func() string {
		return command(t, "", "transfer", "1", "1001", "1", "--id", "moved", "--config", stale).Out
	})
	b.untilText(newAddr, func() string { return command(t, "", "status", "--config", stale).Out })
}

func (b *bank) until(what string, done func() (bool, string)) {
	b.t.Helper()
	_, err := process.Await(runBound, what, done)
	b.must(err)
}

func (b *bank) untilText(text string, read func() string) {
	b.t.Helper()
	b.until(text, func() (bool, string) {
		got := read()
		return strings.Contains(got, text), got
	})
}

// fetch returns the body of a page, or why there is none.
func fetch(url string) string {
	response, err := http.Get(url)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body) // a partial body fails the caller's check
	return string(body)
}
