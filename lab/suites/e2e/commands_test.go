//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"sync"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

// TestCommands runs every command that people use on a running bank, then with a server down, then with all.
func TestCommands(t *testing.T) {
	b := newBank(t)
	v := decode[report.Transfer](t, b.want(0, "transfer 3 1003 4 -o json"))
	_, err := b.Settled()
	b.must(err)
	for _, line := range []string{"status", "balance 3", "history 3", "datastore --id " + v.ID, "explain " + v.ID, "get-transfer " + v.ID,
		"resolve " + v.ID, "in-doubt", "check conservation", "audit", "config", "version"} {
		for _, format := range []string{"table", "plain", "json", "jsonl"} {
			if o := b.want(0, line+" -o "+format); format == "json" && !json.Valid([]byte(o.Out)) || o.Out == "" && line != "in-doubt" {
				t.Errorf("%s", o)
			}
		}
	}
	for account, want := range map[string]string{"3": "6", "1003": "14", "2003": "10"} {
		if v := decode[opsapi.Balance](t, b.want(0, "balance "+account+" -o json")); v.Balance != want || !v.Strong || len(v.Replicas) != 3 {
			t.Errorf("want %s: %+v", want, v)
		}
	}
	fresh := client.NewID().String()
	b.want(3, "cancel "+v.ID, "committed")
	b.want(3, "resolve "+fresh)
	b.want(0, "cancel "+fresh)
	b.want(3, "transfer 1 2 1 --id "+fresh, "cancelled")
	b.want(3, "transfer 1 2 11", "account 1 has 10 available, 11 requested")
	b.want(3, "transfer 1 1001 11", "account 1 has 10 available, 11 requested")

	var audits sync.WaitGroup // at once: they take turns
	for range 4 {
		audits.Go(func() {
			if o := command(t, "", "audit", "--config", b.Config); o.Code != 0 {
				t.Error(o)
			}
		})
	}
	audits.Wait()

	b.must(b.Kill(1))
	b.want(0, "balance 3", "6")
	b.want(0, "status", "down")
	b.must(b.Kill(2, 3, 4, 5, 6, 7, 8, 9))
	for _, line := range []string{"status", "balance 1", "check conservation", "transfer 1 2 1", "transfer 1 1001 1"} {
		b.want(4, line+" -o json", `"code":"unavailable"`)
	}
}

// TestClusterWithoutMajority: while a leader has lost its majority, outcomes are unknown; then its cluster is unavailable, and the
// others go on. When the majority is back, all settles.
func TestClusterWithoutMajority(t *testing.T) {
	b := newBank(t)
	led, err := b.Leader(2, 0)
	b.must(err)
	b.want(0, "transfer 1001 1002 1")
	var others []int
	for _, n := range process.ServersOf(2) {
		if n != led {
			others = append(others, n)
		}
	}
	b.must(b.Kill(others...))
	id := client.NewID().String()
	first := command(t, "", "transfer", "1003", "1004", "1", "--id", id, "--config", b.Config)
	if first.Code != 5 && first.Code != 4 || !strings.Contains(first.Out+first.Err, id) { // 4: the leader had stepped down
		t.Errorf("%s", first)
	}
	b.want(4, "transfer 1003 1004 1", "unavailable")
	b.want(0, "transfer 1 2001 1")
	b.must(b.Start(others...))
	b.serving(b.All()...)
	b.conserved()
	settled := command(t, "", "resolve", id, "--config", b.Config)
	if first.Code == 4 && strings.Contains(settled.Out, "committed") {
		t.Errorf("reported as not applied, and now: %s", settled)
	}
}

// TestTwoClientsRunTheSameFile lets two client servers run a file of mixed transfers at the same time. Each line is answered
// once, and the money that moved is what the lines say.
func TestTwoClientsRunTheSameFile(t *testing.T) {
	b := newBank(t)
	const lines = 600
	var file strings.Builder
	random := rand.New(rand.NewSource(7))
	for i := range lines {
		fmt.Fprintf(&file, []string{"(%d,%d,%d)\n", "%d,%d,%d\n", "%d %d %d // amount last\n"}[i%3], 1+random.Intn(1500), 1501+random.Intn(1500), 1+random.Intn(8))
	}
	path := b.write("mixed.txt", file.String())
	moved := make([]int, 2) // lines that were committed, by client
	var both sync.WaitGroup
	for i := range moved {
		both.Go(func() {
			o := command(t, fmt.Sprintf("FileTransfer %s --batch client-%d -o jsonl\n", path, i), "client", "--port", fmt.Sprint(b.Ports[i]), "--config", b.Config)
			told := map[int]bool{}
			for line := range strings.Lines(o.Out) {
				var v struct {
					Line    int
					Outcome string
				}
				if json.Unmarshal([]byte(line), &v) != nil || v.Line == 0 {
					continue // the echo of the script, and the summary
				}
				if told[v.Line] || v.Outcome != string(client.Committed) && v.Outcome != string(client.Aborted) {
					t.Errorf("line %d: %s", v.Line, line)
				}
				told[v.Line] = true
				if v.Outcome == string(client.Committed) {
					moved[i]++
				}
			}
			if len(told) != lines || o.Code != 0 {
				t.Errorf("%d lines were answered\n%s", len(told), o.Err)
			}
		})
	}
	both.Wait()
	b.conserved()
	for i := range moved { // again under the old name: nothing moves
		v := decode[report.FileTransfer](t, b.want(0, fmt.Sprintf("file-transfer %s --batch client-%d --fail-on-abort=false -o json", path, i)))
		if v.Committed != 0 || v.AlreadyCommitted != moved[i] {
			t.Errorf("%d lines were committed, and again: %+v", moved[i], v)
		}
	}
	b.conserved()
}

// TestFileAgain repeats a payroll as people do: with a comment on top, a heading and a new line. Nothing is paid twice, and a
// changed line is told. What was refused is retried later.
func TestFileAgain(t *testing.T) {
	b := newBank(t)
	run := func(code int, text, flags string, says ...string) {
		t.Helper()
		b.want(code, "file-transfer "+b.write("pay.txt", text)+" "+flags, says...)
	}
	const may = "2001,2002,3\n2003,4,2\n"
	run(0, may, "--batch may", "2 lines")
	run(0, "payer,payee,amount\r\n# May\r\n"+may, "--batch may", "0 new, 2 already done")
	run(0, may+"5,6,1\n", "--batch may", "1 new, 2 already done")
	run(2, "2001,2002,4\n2003,4,2\n5,6,1\n", "--batch may", ":1: was 2001 -> 2002: 3, committed on ", "nothing was sent")
	const june = "1,2,3\n11,12,15 # rent\n"
	run(3, june, "--batch june", ":2: 11 -> 12: 15: account 11 has 10 available, 15 requested")
	b.want(0, "transfer 14 11 8")
	run(0, june, "--batch june --retry", "1 new, 1 already done")
	b.want(0, "balance 12 -o json", `"balance":"25"`)
	b.conserved()
}

// TestReplaceDamagedServer flips a bit in the log of a stopped server and does what its refusal says: the directory is moved away,
// the server started with an empty one, and replaced.
func TestReplaceDamagedServer(t *testing.T) {
	b := newBank(t)
	for range 10 {
		b.want(0, "transfer 1 2 1")
	}
	leader, err := b.Leader(1, 0)
	b.must(err)
	n := leader%3 + 1
	b.want(3, fmt.Sprint("replace ", n), "nothing to replace")
	b.must(b.Kill(n))
	b.must(process.FlipBit(b.DataDir(n), rand.New(rand.NewSource(1)).Intn))
	b.must(b.Start(n))
	b.must(b.EndsSaying(n, "move the directory aside"))
	b.must(os.Rename(b.DataDir(n), b.DataDir(n)+"-damaged"))
	b.must(b.Start(n))
	b.want(0, fmt.Sprint("replace ", n, " --timeout 60s"), "it takes part")
	b.serving(n)
	b.conserved()
}

// TestLinearizability records what clients are told, in the form in which people run it.
func TestLinearizability(t *testing.T) {
	b := newBank(t)
	raftlab, err := process.Build(t.TempDir(), "raftlab")
	b.must(err)
	o, err := process.Command(raftlab, "", runBound, "linearizability", "--duration", "3s", "--config", b.Config)
	b.must(err)
	want(t, o, 0, " accounts: ", "committed:")
	b.conserved()
}

// TestBench measures a bank of its own, and one that others run.
func TestBench(t *testing.T) {
	b := newBank(t)
	for _, line := range []string{"--spawn --shards 2 --accounts 100 --batch 5 --cross 50 --reads 10", "--rate 200"} {
		v := decode[report.Bench](t, b.want(0, "bench --duration 1s --warmup 100ms --clients 4 -o json "+line))
		if v.Committed == 0 || v.TPS <= 0 || v.LatencyUs.P50 <= 0 || v.CPUUsPerTransfer.Servers == nil || v.ConservationOK == nil || !*v.ConservationOK {
			t.Errorf("%s: %+v", line, v)
		}
	}
	// The 3,000 payments would warm a cache of 500 customers, unless it is kept cold.
	for cache, want := range map[string][2]float64{"warm": {0, 0}, "cold": {0.4, 1}} {
		v := decode[report.Bench](t, b.want(0, "bench --workload shop --customers 500 --batch 10 --transfers 3000 -o json --name-cache "+cache))
		if v.Committed != 3000 || v.NameMissShare == nil || *v.NameMissShare < want[0] || *v.NameMissShare > want[1] {
			t.Errorf("%s name cache: %+v", cache, v)
		}
	}
}
