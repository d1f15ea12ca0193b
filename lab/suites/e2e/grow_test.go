//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/api"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// TestGrow cancels one split and carries out another. The commands that follow use a configuration
// that does not have it.
func TestGrow(t *testing.T) {
	t.Parallel()
	b := newBank(t)
	founding := config.Format(b.Topology)
	b.want(0, "transfer 1 900 3 --id before")
	b.want(0, "hold 901 2 4 --for 1h --id held")
	s, err := b.NextSplit(1)
	b.must(err)
	grow := "grow c1 --hosts " + process.Hosts(s)
	b.want(2, grow, "the accounts 501-1000", "--yes")
	b.want(4, grow+" --yes --timeout 3s", "raftbank server 10 ", "is not finished")
	b.want(0, "grow", "A split is under way")
	b.want(3, "grow C2 --yes", "another split is under way")
	b.want(2, "replace 12", "its split has not happened yet")
	b.want(0, "grow --cancel", "Cancelled the split of C1")
	if text, _ := os.ReadFile(b.Config); string(text) != founding {
		t.Fatalf("after the cancellation, the configuration is:\n%s", text)
	}

	b.want(0, grow+" --prepare", "raftbank server 12 ")
	b.want(0, "grow", "prepared for a split: C1 into C1 and C4")
	b.must(b.Start(10, 11, 12))
	v := decode[report.Grow](t, b.want(0, "grow 1 --yes -o json"))
	if v.Stage != api.GrowDone || v.Child != 4 || v.First != "501" || v.ChildAccounts == nil || *v.ChildAccounts != 500 || v.AlreadyDone {
		t.Fatalf("%+v", v)
	}

	b.write("bank.toml", founding)
	b.want(0, "history @world")
	b.want(2, "history @world --cluster 5", "from 1 to 4")
	b.want(0, "history @world --cluster 4")
	b.want(0, "history @world --cluster 4 --from 2020-01-01 -o json", `"closing_balance":"0"`)
	b.want(0, "transfer 1 900 3 --id before", "already")
	b.want(0, "hold capture held 4")
	b.want(0, "refund before 1")
	b.want(0, "history 900", "before")
	b.want(0, "balance 900", "12")
	b.want(0, "datastore --server 11", "C4")
	b.want(0, "upgrade", "1-12")
	b.want(0, "grow --cancel", "cannot be undone")
	b.must(b.Kill(12))
	b.must(os.RemoveAll(b.DataDir(12)))
	b.must(b.Start(12))
	b.want(0, "replace --host 127.0.0.1", "server 12: ")
	b.serving(b.All()...)
	b.conserved()
	b.must(b.Kill(11))
	b.want(0, "key change", "no answer from server 11")
	b.want(0, grow+" --yes", "already split", "--into C5")
}

// TestGrowWaitsForThePlannedAddresses starts the new servers on other ports than the planned ones.
func TestGrowWaitsForThePlannedAddresses(t *testing.T) {
	t.Parallel()
	b := newBank(t)
	founding := b.Topology
	planned, err := b.NextSplit(1)
	b.must(err)
	b.Topology = founding
	actual, err := b.NextSplit(1)
	b.must(err)
	b.write("bank.toml", config.Format(b.Topology))
	b.must(b.Start(10, 11, 12))
	old := b.write("old.toml", config.Format(founding))
	grow := func(args ...string) process.Output {
		return command(t, "", append([]string{"grow", "--config", old}, args...)...)
	}
	cause := "running with the address " + actual.Servers[0].Addr + ", but not reachable"
	for o, attempts := (process.Output{}), 0; !strings.Contains(o.Err, cause); {
		o = grow("C1", "--hosts", process.Hosts(planned), "--yes", "--timeout", "3s")
		want(t, o, 4, "is not finished")
		if attempts++; attempts > 10 {
			t.Fatalf("grow does not name the cause:\n%s", o)
		}
	}
	b.want(0, "status -o json", cause)
	want(t, grow("--cancel"), 0, "No account has moved")
	want(t, grow("C1", "--hosts", process.Hosts(actual), "--yes"), 0, "Split C1 into C1 and C4")
	b.want(0, "transfer 1 900 1")
}

// TestGrowProtected makes each request of a split with the least right that allows it.
func TestGrowProtected(t *testing.T) {
	t.Parallel()
	b := newProtectedBank(t)
	with := func(flags string) string {
		name := strings.Fields(flags)[0]
		return " --token-file " + b.write(name+".token", b.want(0, "token create "+name+" -q --key-file "+b.keyFile+" --rights "+flags).Out)
	}
	read, transfer, accounts, operate := with("read"), with("transfer"), with("accounts"), with("operate")
	for i := range 12 {
		b.want(0, fmt.Sprintf("account open u%d:eur --currency EUR --metadata mail=secret", i)+accounts)
	}
	s, err := b.NextSplit(1)
	b.must(err)
	grow := "grow C1 --hosts " + process.Hosts(s) + " --yes"
	for _, token := range []string{read, transfer, accounts} {
		b.want(6, grow+token, "requires operate")
		b.want(6, "grow --cancel"+token, "requires operate")
	}

	b.want(0, grow+" --prepare"+operate)
	other := filepath.Join(t.TempDir(), "bank.key")
	want(t, command(t, "", "init", "--key-file", other), 0)
	b.Flags = []string{"--key-file", other}
	b.must(b.Start(12))
	b.must(b.Says(12, "event=waiting"))
	b.want(2, "grow C1"+operate, "is in use by a server that does not have this bank's key")
	b.want(4, grow+" --timeout 3s"+operate)
	_, err = process.Await(runBound, "status names the key", func() (bool, string) {
		o := b.want(0, "status -o json"+read)
		return strings.Contains(o.Out, "does not have the bank's key"), o.Out
	})
	b.must(err)
	b.must(b.Kill(12))
	b.must(os.RemoveAll(b.DataDir(12)))
	b.Flags = nil
	b.must(b.Start(10, 11, 12))
	b.want(0, grow+operate, "C4")

	b.want(0, "grow"+read, "C4")
	b.want(0, "transfer 1 900 1"+transfer)
	for i := range 12 {
		b.want(0, fmt.Sprintf("account set u%d:eur --metadata mail=new", i)+accounts)
		b.want(0, fmt.Sprintf("erase --account u%d:eur", i)+accounts)
	}
	b.want(6, "erase --account 900"+transfer, "requires accounts")
}

// TestGrowUnderStart splits a bank that raftbank start runs, and starts it again.
func TestGrowUnderStart(t *testing.T) {
	t.Parallel()
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	founding := config.Format(b.Topology)
	start := func() (stop func()) {
		p, err := process.Start(binary, filepath.Join(t.TempDir(), "log"), nil, "start", "--data-dir", b.Dir, "--port", fmt.Sprint(b.Ports[0]))
		b.must(err)
		t.Cleanup(p.Kill)
		_, err = process.Await(runBound, "the bank is ready", func() (bool, string) {
			return strings.Contains(p.Log(), "is ready at") || !p.Running(), p.Log()
		})
		if err != nil || !p.Running() || strings.Contains(p.Log(), "without all servers") {
			t.Fatal(err, p.Log())
		}
		return func() { p.Stop(syscall.SIGTERM) }
	}
	start()()
	// The bank starts although the port of a planned server is taken.
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	b.must(err)
	defer taken.Close()
	blocked, err := b.Topology.Grow(shard.Split{Parent: 1, Child: 4, Servers: []shard.Server{{ID: 10, Addr: taken.Addr().String()}}})
	b.must(err)
	b.write("bank.toml", config.Format(blocked))
	stop := start()
	b.want(2, "grow C1", "is in use by another program")
	b.want(0, "grow --cancel", "Removed C4")
	stop()

	b.must(os.RemoveAll(b.DataDir(10)))
	stop = start()
	b.want(0, "grow C1 --prepare", "starts the new servers")
	_, err = process.Await(runBound, "start runs server 12", func() (bool, string) {
		_, err := os.Stat(b.DataDir(12))
		return err == nil, fmt.Sprint(err)
	})
	b.must(err)
	b.want(0, "grow --cancel", "Removed C4")
	want(t, command(t, "", "grow", "C2", "--yes", "--timeout", "50s", "--data-dir", b.Dir), 0, "Split C2 into C2 and C4", "1501-2000")
	b.want(0, "transfer 1 2000 1")
	stop()
	stop = start()
	b.want(0, "transfer 2000 1001 11")
	stop()
	b.write("bank.toml", founding)
	defer start()()
	b.want(3, "transfer 2000 1001 1", "insufficient")
	b.conserved()
}

// TestDemoGrows splits twice in the demo, injects faults into the new servers, and starts the demo
// again on its data.
func TestDemoGrows(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	o := command(t, "Grow\nGrow C4\nKill C5\nPrintBalance 1000\nRestart C5\nPrintDatastore 13 --limit 1\nCrashClient 4 7 999 1\nPerformance\nCheck\n",
		"demo", "--acts=false", "--stop-on-error", "--data-dir", dir)
	want(t, o, 0, "C5 has 751-1000", "lost 0", "counted the money on 5 clusters", "No money is in transit.")
	want(t, command(t, "Transfer @world 999 1\nCheck\n", "demo", "--acts=false", "--stop-on-error", "--data-dir", dir), 0, "C5")
}
