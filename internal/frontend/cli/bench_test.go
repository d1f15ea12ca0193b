package cli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
)

func TestBenchRefusesInvalidFlags(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"bench --spawn --batch 0", "invalid batch 0: must be at least 1"},
		{"bench --spawn --shards 0", "a bank has 1 to 1024 shards"},
		{"bench --spawn --replicas 2", "1, 3 or 5 replicas"},
		{"bench --spawn --accounts 5", "--accounts 5: must be at least 2 per shard"},
		{"bench --spawn --shards 1 --cross 5", "no transfers between shards"},
		{"bench --spawn --shards 1 --rate Inf", "invalid rate +Inf: must be 0.001 to"},
		{"bench --spawn --shards 1 --rate NaN", "invalid rate NaN: must be 0.001 to"},
		{"bench --spawn --shards 1 --skew NaN", "invalid skew NaN: must be from 0"},
		{"bench --spawn --deadline 0s", "--deadline 0s: must be positive"},
		{"bench --config no-such-file.toml", "no-such-file.toml"},
		{"bench --spawn --server-procs -1", "--server-procs -1: must be positive"},
	} {
		code, out, errs := runFake(nil, "", nil, strings.Fields(test.args)...)
		if code != exit.Usage || out != "" || strings.Count(errs, test.want) != 1 || strings.Contains(errs, "building") {
			t.Errorf("%s: exit %d\n%s%swant %q", test.args, code, out, errs, test.want)
		}
	}
}

func TestBenchTopology(t *testing.T) {
	got, err := benchTopology(benchBankArgs{Shards: 3, Replicas: 3, Accounts: 10})
	if err != nil {
		t.Fatal(err)
	}
	if err := got.Validate(); err != nil {
		t.Error(err)
	}
	if a, n := got.Accounts(), len(got.Servers()); a != "1-10" || n != 9 || got.Clusters[0].Range.Len() != 4 {
		t.Errorf("accounts %s, %d servers, the first shard holds %s; want accounts 1-10, 9 servers, and 4 accounts in the first shard", a, n, got.Clusters[0].Range)
	}
	if got := serverProcs(benchBankArgs{Shards: 1000, Replicas: 3}); got != 1 {
		t.Errorf("3000 servers get GOMAXPROCS %d each, want 1", got)
	}
	if got := serverProcs(benchBankArgs{Shards: 1000, Replicas: 3, ServerProcs: 4}); got != 4 {
		t.Errorf("GOMAXPROCS is %d, want the 4 that were asked for", got)
	}
}

func benchSample() *report.Bench {
	cpu, syncs, ok := 7.8, 0.25, true
	rss := uint64(300 << 20)
	cross := 100
	return &report.Bench{
		System: "raftbank", Seconds: 10, Committed: 12_345, Aborted: map[string]int{"insufficient_funds": 2}, TPS: 1234.5,
		LatencyUs: report.LatencyUs{Mean: 812.5, P50: 790, P95: 1200, P99: 2500, P999: 4000, Max: 9000},
		Kinds: []report.KindPerformance{{Kind: "cross", Committed: 12_345, Aborted: map[string]int{"insufficient_funds": 2}, TPS: 1234.5,
			LatencyUs: report.LatencyUs{Mean: 812.5, P50: 790, P95: 1200, P99: 2500, P999: 4000, Max: 9000}}},
		Config: report.BenchConfig{Clients: 1, Batch: 1, InFlight: 1, CrossPercent: &cross, Rate: 2000, ReadsPercent: 5, Hot: 1,
			Shards: 2, Replicas: 3, Accounts: 3000, Seed: 7},
		CPUUsPerTransfer: report.BenchCPU{Servers: &cpu}, RSSBytes: &rss, SyncsPerTransfer: &syncs, ConservationOK: &ok,
	}
}

func TestBenchTables(t *testing.T) {
	var out strings.Builder
	a := NewApp(nil, &out, &out)
	a.Format, a.NoColor = output.Table, true
	a.benchTables(&out, benchSample())
	const want = `raftbank: 1 client, batches of 1, 1 in flight each, target rate 2000/s, 100 % cross-shard, 1 hot account, 5 % reads; 2 shards x 3 replicas, 3,000 accounts; seed 7
  kind   per second  committed  refused    mean     p50     p95     p99     max
  cross       1,234     12,345        2  0.8 ms  0.8 ms  1.2 ms  2.5 ms  9.0 ms
1,234 transfers/s over 10 s; 12,345 committed, 0 unavailable, 0 unknown
refused: 2 insufficient funds
  figure                              value  unit
  CPU per transfer, servers            7.80  us
  CPU per transfer, client     not measured  us
  resident, servers                     300  MiB
  resident, client             not measured  MiB
  log per transfer             not measured  bytes
  disk per transfer            not measured  bytes
  syncs per transfer                 0.2500
  conservation                           ok
  replicas' hashes           not comparable
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

// A run fails on a violation or if a server died. An incomplete check is a failure only for a
// spawned bank.
func TestBenchVerdict(t *testing.T) {
	ok, bad := true, false
	died := errors.New("server 2 ended during the run: signal: killed")
	for _, test := range []struct {
		conservation, hashes *bool
		note                 string
		spawned              bool
		died                 error
		code                 int
		want                 string
	}{
		{&ok, &ok, "", true, nil, exit.OK, ""},
		{nil, nil, "not comparable while transfers run", false, nil, exit.OK, ""}, // others may use a running bank
		{&ok, &ok, "1 servers do not answer and were not checked", false, nil, exit.OK, ""},
		{&bad, &ok, "servers 1 and 2 differ", true, nil, exit.Violation, "servers 1 and 2 differ"},
		{&ok, &bad, "servers 1 and 2 differ", false, died, exit.Violation, "servers 1 and 2 differ"},
		{&ok, &ok, "1 servers do not answer and were not checked", true, died, exit.Internal, "server 2 ended"},
		{&ok, &ok, "1 servers do not answer and were not checked", true, nil, exit.Unavailable, "do not answer"},
		{nil, nil, "not comparable while transfers run", true, nil, exit.Unavailable, "not comparable while"},
		{&ok, nil, "", true, nil, exit.Unavailable, "not all replicas"},
	} {
		r := &report.Bench{ConservationOK: test.conservation, HashesOK: test.hashes, CheckNote: test.note}
		r.Config.Spawned, r.Config.Replicas = test.spawned, 3
		e := verdictOf(r, test.died)
		switch {
		case e == nil && test.code != exit.OK:
			t.Errorf("%+v: no failure; want exit %d", test, test.code)
		case e != nil && (exit.Wrap(e).Code != test.code || !strings.Contains(e.Message, test.want)):
			t.Errorf("%+v: got %v; want exit %d with %q", test, e, test.code, test.want)
		}
	}
	alone := &report.Bench{ConservationOK: &ok, Config: report.BenchConfig{Spawned: true, Replicas: 1}}
	if e := verdictOf(alone, nil); e != nil {
		t.Errorf("a single replica needs no comparison, but got %v", e)
	}
}

// TestBenchRepeatsAnIncompleteCheck also checks that it gives up if a server has died or the check
// returns an error.
func TestBenchRepeatsAnIncompleteCheck(t *testing.T) {
	ok := true
	whole := client.Check{OK: &ok, Shards: []client.ShardCheck{{HashesOK: &ok}}}
	var errs strings.Builder
	a := NewApp(nil, io.Discard, &errs)
	looks := 0
	ask := func(context.Context) (client.Check, error) {
		if looks++; looks < 2 {
			return client.Check{OK: &ok, Note: "1 servers do not answer and were not checked", Shards: whole.Shards}, nil
		}
		return whole, nil
	}
	r := &report.Bench{Config: report.BenchConfig{Spawned: true, Replicas: 3}}
	a.benchCheck(t.Context(), ask, r, func() error { return nil })
	if looks != 2 || r.Error != nil || !*r.HashesOK {
		t.Errorf("%d checks, want 2 and success: %+v", looks, r)
	}
	if !strings.Contains(errs.String(), "checking that no money was lost") {
		t.Errorf("the check said %q; want a note that it is checking that no money was lost", errs.String())
	}
	looks = 0
	a.benchCheck(t.Context(), ask, r, func() error { return errors.New("server 3 ended") })
	if looks != 1 || r.Error == nil {
		t.Errorf("with a dead server: %d checks and error %v, want 1 check and an error", looks, r.Error)
	}
	ask = func(context.Context) (client.Check, error) { return client.Check{}, errors.New("closed") }
	a.benchCheck(t.Context(), ask, r, func() error { return nil })
	if r.Error == nil || !strings.Contains(r.CheckNote, "closed") {
		t.Errorf("a check that failed: %+v; want an error, and its cause in CheckNote", r)
	}
}

// TestBenchCheckKeepsFindingsAfterATimeout has two attempts confirm the total without comparing the
// replicas. The third times out, which must not discard the confirmed total.
func TestBenchCheckKeepsFindingsAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ok, looks := true, 0
		ask := func(ctx context.Context) (client.Check, error) {
			if looks++; looks < 3 {
				return client.Check{OK: &ok, Shards: []client.ShardCheck{{}}}, nil
			}
			<-ctx.Done()
			return client.Check{}, ctx.Err()
		}
		r := &report.Bench{Config: report.BenchConfig{Spawned: true, Replicas: 3}}
		NewApp(nil, io.Discard, io.Discard).benchCheck(t.Context(), ask, r, func() error { return nil })
		if looks != 3 || r.ConservationOK == nil || !*r.ConservationOK || r.CheckNote != "" {
			t.Errorf("after %d checks: conservation %v, note %q; want 3 checks, conservation confirmed, and no note", looks, r.ConservationOK, r.CheckNote)
		}
		if r.Error == nil || r.Error.Code != client.CodeUnavailable || !strings.Contains(r.Error.Message, "not all replicas could be compared") {
			t.Errorf("got %v; want unavailable, because not all replicas could be compared", r.Error)
		}
	})
}

func TestInterruptedBench(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	a := NewApp(nil, io.Discard, io.Discard)
	r := &report.Bench{Seconds: 1.25, Config: report.BenchConfig{Spawned: true, DurationMs: 10_000}}
	a.benchCheck(ctx, nil, r, func() error { return nil })
	if r.Error == nil || exit.Wrap(r.Error).Code != exit.Interrupted || !strings.Contains(r.Error.Message, "after 1.2 s of 10.0 s; the result is partial") {
		t.Errorf("got %v; want an interruption after 1.2 s of 10.0 s, with a partial result", r.Error)
	}
	ctx, cancel = context.WithCancel(t.Context())
	ask := func(context.Context) (client.Check, error) {
		cancel()
		return client.Check{Note: "not comparable"}, nil
	}
	a.benchCheck(ctx, ask, r, func() error { return nil })
	if r.Error == nil || r.Error.Code != exit.CodeInterrupted {
		t.Errorf("interrupted in the check: %v; want the code interrupted", r.Error)
	}
}
