package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/report"
	"raftbank/lab/bench"
	"raftbank/lab/deprecated/linear"
	"raftbank/lab/fixtures/sessiontest"
)

// runOld runs a forwarded command line with -o json and decodes its one value.
func runOld[T any](t *testing.T, wantCode int, args ...string) (v T) {
	t.Helper()
	code, out, errs := run(append(append([]string{deprecatedCommand}, args...), "-o", "json")...)
	if err := json.Unmarshal([]byte(out), &v); err != nil || code != wantCode {
		t.Fatalf("%q: exit %d, want %d; %v\n%s%s", args, code, wantCode, err, out, errs)
	}
	return v
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestOldUsage(t *testing.T) {
	for line, want := range map[string]string{
		"sim x":                               "usage: raftbank sim",
		"sim --seeds 0":                       "--seeds at least 1",
		"sim --faults=":                       "must not be empty",
		"sim --record f":                      "need --planted",
		"sim --twice --trace":                 "cannot be combined",
		"sim --planted --trace":               "one planted bug",
		"check linearizability --clients 65":  "--clients 65",
		"bench suite --rows nothing":          `"nothing"`,
		"bench suite --replicas 2":            "1, 3 or 5",
		"bench compare none.json none.json":   "none.json",
		"bench peers --systems oracle":        `unknown system "oracle"`,
		"bench peers --source " + t.TempDir(): "lab/peers was not found",
	} {
		v := runOld[struct{ Error client.Error }](t, exitUsage, strings.Fields(line)...)
		if v.Error.Code != client.CodeUsage || !strings.Contains(v.Error.Message, want) {
			t.Errorf("%s: %+v, want %q", line, v.Error, want)
		}
	}
}

func TestOldSim(t *testing.T) {
	t.Setenv("RAFTBANK_SEEDS", "2")
	v := runOld[oldSimResult](t, 0, "sim", "--seed", "0", "--duration", "500ms", "--faults", "none", "--twice")
	if n := v.Totals; !v.OK || v.FirstSeed != 0 || n.Seeds != 2 || n.Events == 0 || n.Entries == 0 || n.Starts == 0 || n.Elections == 0 || n.SimulatedMs == 0 || n.Outcomes["committed"] == 0 {
		t.Errorf("got %+v, want two passing seeds from seed 0, with nonzero counts", v)
	}
	code, out, errs := run(deprecatedCommand, "sim", "--seed", "1", "--seeds", "1", "--duration", "500ms", "-q")
	if code != 0 || errs != "" || !strings.HasPrefix(out, "what\titem\tcount\n") || !strings.Contains(out, "\nbank\tlog_entries\t") {
		t.Errorf("exit %d, want 0, tab-separated counts and nothing on stderr\n%s%s", code, out, errs)
	}
}

func TestOldCatchFile(t *testing.T) {
	known, err := readProfiles(writeFile(t, "bug\tearly-ack\t4\t20000\t4\tdurable\nopen\tstale-read\t0\t20000\t2000\nchecker\tdurable\t4\t20000\tearly-ack\n"))
	if err != nil || len(known) != 1 || known["early-ack"].firstSeed() != 4 {
		t.Errorf("got profiles %+v, %v; want only early-ack with first seed 4", known, err)
	}
}

// TestOldLinearizability records a history, checks the file again, and expects the money back.
func TestOldLinearizability(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	history := filepath.Join(t.TempDir(), "history")
	v := runOld[linear.Report](t, 0, "check", "linearizability", "--config", writeFile(t, config.Format(bank.Topology)),
		"--accounts", "7,1007", "--clients", "2", "--duration", "1s", "--record", history)
	if len(v.Accounts) != 2 || v.Accounts[1].Account != "1007" || len(v.NotMoved) != 0 {
		t.Errorf("got %+v, want two accounts, the second being 1007, and all money moved back", v)
	}
	if again := runOld[linear.Report](t, 0, "check", "linearizability", "--history", history); again.Transfers != v.Transfers || again.Reads != v.Reads {
		t.Errorf("from the file %+v, recorded %+v; want the same numbers of transfers and reads", again, v)
	}
	c, err := client.Open(t.Context(), bank.Topology.Clusters[0].Servers[0].Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if b, err := c.Balance(t.Context(), 7); err != nil || b.Balance != "10" {
		t.Errorf("account 7 has %s, want its 10 back: %v", b.Balance, err)
	}
}

func TestOldLinearizabilityFindsAStaleRead(t *testing.T) {
	history := writeFile(t, `{"kind":"opening","round":1,"account":"1","in":"10","out":"0","call_us":0,"return_us":0}
{"kind":"transfer","round":1,"client":1,"id":"a","from":"1","to":"2","amount":"3","outcome":"committed","call_us":1,"return_us":2}
{"kind":"read","round":1,"client":2,"account":"1","in":"10","out":"0","call_us":3,"return_us":4}
`)
	v := runOld[linear.Report](t, exitViolation, "check", "linearizability", "--history", history)
	if v.OK == nil || *v.OK || v.Violation == nil || v.Violation.Account != "1" || v.Error.Code != client.CodeViolation {
		t.Errorf("got %+v, want a violation on account 1", v)
	}
}

func TestOldPeersResult(t *testing.T) {
	row := func(system, settings string, tps float64) bench.SuiteRow {
		return bench.SuiteRow{Group: "one", Command: settings, Runs: []report.Bench{{System: system, TPS: tps}}}
	}
	v := (&peersArgs{systems: []string{"postgres", "etcd"}}).result(&bench.Suite{Rows: []bench.SuiteRow{row("raftbank", "3 replicas", 600), row("etcd", "etcd 3; three members", 200)}}, nil)
	if len(v.Loads) != 1 || len(v.Loads[0].Systems) != 2 || len(v.Skipped) != 1 || v.Skipped["postgres"] == "" {
		t.Fatalf("got %+v, want one load with two systems, and only postgres skipped", v)
	}
	if r := v.Loads[0].Systems[1]; r.Version != "etcd 3" || r.Settings != "three members" || r.TPSRatio == nil || *r.TPSRatio != 3 || r.P50Ratio != nil {
		t.Errorf("got %+v, want etcd 3 with three members, a throughput ratio of 3 and no p50 ratio", r)
	}
}
