//go:build laptop

package laptop

import (
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/process"
)

// start runs "raftbank start" until its bank is ready.
func (d desk) start() *process.Process {
	log := filepath.Join(d.t.TempDir(), "start.log")
	p, err := process.StartCommand(d.command("start", "--port", fmt.Sprint(d.Ports[0])), log)
	require.NoError(d.t, err)
	d.t.Cleanup(func() { d.kill(p) })
	_, err = process.Await(bound, "the bank is ready", func() (bool, string) {
		return strings.Contains(p.Log(), " ready") || !p.Running(), p.Log()
	})
	require.NoError(d.t, err)
	require.True(d.t, p.Running(), p.Log())
	return p
}

// kill ends "raftbank start" as the task manager would, and waits until its servers have ended too.
func (d desk) kill(start *process.Process) {
	start.Kill()
	for _, n := range d.All() {
		_, err := process.Await(bound, fmt.Sprintf("server %d ends", n), func() (bool, string) {
			lock, err := datadir.Lock(datadir.Disk(), filepath.Join(d.Dir, "raftbank-data", fmt.Sprint(n)))
			return err == nil && lock.Close() == nil, fmt.Sprint(err)
		})
		require.NoError(d.t, err)
	}
}

func TestStartKeepsItsData(t *testing.T) {
	d := newDesk(t)
	first := d.start()
	d.run(exit.OK, "account", "open", "ana:eur", "--currency", "EUR")
	d.run(exit.OK, "transfer", "@world", "ana:eur", "50.00", "--id", "deposit-1")

	// A second start in the same directory is refused.
	require.Contains(t, d.run(exit.Usage, "start"), "in use by another raftbank start")

	// After a restart, the deposit is there, and its id does not pay again.
	d.kill(first)
	d.start()
	d.run(exit.OK, "transfer", "@world", "ana:eur", "50.00", "--id", "deposit-1")
	require.Contains(t, d.run(exit.OK, "balance", "ana:eur"), "balance 50.00")

	// A backup of that bank passes its verification.
	d.run(exit.OK, "backup", "backups")
	d.run(exit.OK, "backup", "verify", "backups")
}

func TestPortInUse(t *testing.T) {
	d := newDesk(t)
	take := func(address string) net.Listener {
		l, err := net.Listen("tcp", address)
		require.NoError(t, err)
		t.Cleanup(func() { _ = l.Close() })
		return l
	}

	// Another program has the HTTP port.
	port := fmt.Sprint(d.Ports[0])
	take("127.0.0.1:" + port)
	require.Contains(t, d.run(exit.Usage, "start", "--port", port), "HTTP port "+port+" is already in use")
	require.Contains(t, d.run(exit.Usage, "client", "--port", port), "port "+port+" is in use")

	// Another program has the port of server 1.
	take(d.Topology.Servers()[0].Addr)
	require.Contains(t, d.run(exit.Usage, "start"), "of server 1 is already in use")
}

func TestDemoAvoidsAPortInUseAndCleansUp(t *testing.T) {
	// If this fails, another program has the port, which serves as well.
	if l, err := net.Listen("tcp", "127.0.0.1:9001"); err == nil {
		defer l.Close()
	}
	o, err := process.Command(*program, "", bound, "demo", "--acts=false")
	require.NoError(t, err)
	require.Zero(t, o.Code, o)

	dir := regexp.MustCompile(`data in (.*), removed at the end`).FindStringSubmatch(o.Out)
	require.NotNil(t, dir, o)
	require.NoDirExists(t, dir[1])
}
