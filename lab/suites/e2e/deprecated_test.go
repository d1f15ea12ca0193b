//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// TestDeprecatedFields reads the JSON fields of version 0.1.0 from real servers.
func TestDeprecatedFields(t *testing.T) {
	b := newBank(t)
	b.want(0, "transfer 1 1001 4")
	b.conserved()
	b.want(0, "audit -o json", `"posted":"9996","in":"0","out":"0","total":"9996","opened":"10000"`)
	b.want(0, "check conservation -o json", `"total":"10004","expected":"10000"`, `],"total":"10004"}`)
	b.want(0, "status -o json", `"audit_voids":0`, `"snapshot_parts_sent":0`)
	if o := command(t, "", "transfer", "2", "1002", "1", "--late-prepare", "--config", b.Config); o.Code == 0 || o.Out+o.Err != "" {
		t.Errorf("--late-prepare must kill the client\n%s", o)
	}
}

// TestServerReplaceFlag: with --replace, servers with empty directories never found a cluster.
func TestServerReplaceFlag(t *testing.T) {
	b := newBank(t)
	b.must(b.Kill(7, 8, 9, 3))
	for _, n := range []int{7, 8, 9, 3} {
		b.must(os.RemoveAll(b.DataDir(n)))
	}
	b.Flags = append(b.Flags, "--replace")
	b.must(b.Start(7, 8, 9, 3))
	b.must(b.Says(7, "raftbank replace 7"))
	b.want(0, "replace 3 --timeout 60s")
	b.serving(3)
	b.want(4, "balance 2001")
}

// TestForwardedCommands runs the commands that moved to raftlab, which is found beside raftbank.
func TestForwardedCommands(t *testing.T) {
	if _, err := process.Build(filepath.Dir(binary), "raftlab"); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	result, page, suite := filepath.Join(dir, "run.json"), filepath.Join(dir, "run.html"), filepath.Join(dir, "suite.json")
	run := func(code int, line string, texts ...string) process.Output {
		t.Helper()
		o := command(t, "", strings.Fields(line)...)
		want(t, o, code, texts...)
		return o
	}
	run(0, "-o json sim --seed 1 --seeds 1 --duration 200ms", `"ok":true,"first_seed":1`)
	run(2, "sim --seeds 0")
	run(0, "bench --spawn --shards 1 --replicas 1 --warmup 0s --duration 500ms --json "+result+" --report "+page)
	if text, err := os.ReadFile(page); err != nil || !strings.Contains(string(text), "<svg") {
		t.Errorf("the page has no chart: %v", err)
	}
	run(0, "bench compare "+result+" "+result, "figure\ta\tb\tunit\tb/a\tbetter\n", "transfers_per_second")
	s := decode[bench.Suite](t, run(0, "bench suite --quick --rows one --replicas 1 --accounts 50 -o json --json "+suite))
	if c := s.Rows[0].Runs[0].Config; len(s.Rows[0].Runs) != 1 || c.Replicas != 1 || c.Accounts != 50 {
		t.Errorf("%d runs with %+v", len(s.Rows[0].Runs), c)
	}
	run(0, "bench compare -o json "+suite+" "+suite, `"row":"one"`, `"ratio":1,`)

	// In the demo's shell the check runs on the demo's bank, and the shell goes on afterwards.
	o := command(t, "Check linearizability --duration 1s --clients 2 -o json\nVersion\n", "demo", "--acts=false", "--stop-on-error")
	want(t, o, 0, `"ok":true,"rounds":`, "> Version")

	// A signal to raftbank interrupts the forwarded command, which still prints its result.
	p, err := process.Start(binary, filepath.Join(dir, "log"), nil, "sim", "--seeds", "1000000", "--duration", "200ms", "-o", "json")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	if _, err := process.Await(time.Minute, "the seed", func() (bool, string) { return strings.Contains(p.Log(), "seed "), p.Log() }); err != nil {
		t.Fatal(err)
	}
	if err := p.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-p.Ended()
	if p.ExitCode() != 130 || !strings.Contains(p.Log(), `"interrupted":true`) {
		t.Errorf("exit %d\n%s", p.ExitCode(), p.Log())
	}
}
