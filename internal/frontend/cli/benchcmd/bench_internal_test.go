package benchcmd

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
)

func TestBenchTopology(t *testing.T) {
	got, err := benchTopology(benchBankArgs{Shards: 3, Replicas: 3, Accounts: 10})
	require.NoError(t, err)
	require.NoError(t, got.Validate())
	require.Equal(t, "1-10", got.Accounts())
	require.Len(t, got.Servers(), 9)
	require.Equal(t, uint64(4), got.Clusters[0].Range.Len())

	// Each of 3,000 servers gets one thread, unless more are asked for.
	require.Equal(t, 1, serverProcs(benchBankArgs{Shards: 1000, Replicas: 3}))
	require.Equal(t, 4, serverProcs(benchBankArgs{Shards: 1000, Replicas: 3, ServerProcs: 4}))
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
	a := app.New(nil, &out, &out)
	a.Format, a.NoColor = output.Table, true
	benchTables(a, &out, benchSample())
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
	whole := opsapi.Check{OK: &ok, Shards: []opsapi.ShardCheck{{HashesOK: &ok}}}
	var errs strings.Builder
	a := app.New(nil, io.Discard, &errs)
	looks := 0
	ask := func(context.Context) (opsapi.Check, error) {
		if looks++; looks < 2 {
			return opsapi.Check{OK: &ok, Note: "1 servers do not answer and were not checked", Shards: whole.Shards}, nil
		}
		return whole, nil
	}
	r := &report.Bench{Config: report.BenchConfig{Spawned: true, Replicas: 3}}

	// The first check is incomplete, and the second succeeds.
	benchCheck(t.Context(), a, ask, r, func() error { return nil })
	require.Equal(t, 2, looks)
	require.Nil(t, r.Error)
	require.True(t, *r.HashesOK)
	require.Contains(t, errs.String(), "checking that no money was lost")

	// With a dead server, there is no second check.
	looks = 0
	benchCheck(t.Context(), a, ask, r, func() error { return errors.New("server 3 ended") })
	require.Equal(t, 1, looks)
	require.NotNil(t, r.Error)

	// If the check fails, the note has the cause.
	ask = func(context.Context) (opsapi.Check, error) { return opsapi.Check{}, errors.New("closed") }
	benchCheck(t.Context(), a, ask, r, func() error { return nil })
	require.NotNil(t, r.Error)
	require.Contains(t, r.CheckNote, "closed")
}

// TestBenchCheckKeepsFindingsAfterATimeout has two attempts confirm the total without comparing the
// replicas. The third times out, which must not discard the confirmed total.
func TestBenchCheckKeepsFindingsAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ok, looks := true, 0
		ask := func(ctx context.Context) (opsapi.Check, error) {
			if looks++; looks < 3 {
				return opsapi.Check{OK: &ok, Shards: []opsapi.ShardCheck{{}}}, nil
			}
			<-ctx.Done()
			return opsapi.Check{}, ctx.Err()
		}
		r := &report.Bench{Config: report.BenchConfig{Spawned: true, Replicas: 3}}
		benchCheck(t.Context(), app.New(nil, io.Discard, io.Discard), ask, r, func() error { return nil })

		// The total stays confirmed.
		require.Equal(t, 3, looks)
		require.NotNil(t, r.ConservationOK)
		require.True(t, *r.ConservationOK)
		require.Empty(t, r.CheckNote)

		// The error is only about the replicas.
		require.NotNil(t, r.Error)
		require.Equal(t, client.CodeUnavailable, r.Error.Code)
		require.Contains(t, r.Error.Message, "not all replicas could be compared")
	})
}

func TestInterruptedBench(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	a := app.New(nil, io.Discard, io.Discard)
	r := &report.Bench{Seconds: 1.25, Config: report.BenchConfig{Spawned: true, DurationMs: 10_000}}

	// An interruption of the load leaves a partial result.
	benchCheck(ctx, a, nil, r, func() error { return nil })
	require.NotNil(t, r.Error)
	require.Equal(t, exit.Interrupted, exit.Wrap(r.Error).Code)
	require.Contains(t, r.Error.Message, "after 1.2 s of 10.0 s; the result is partial")

	// An interruption of the check is reported too.
	ctx, cancel = context.WithCancel(t.Context())
	ask := func(context.Context) (opsapi.Check, error) {
		cancel()
		return opsapi.Check{Note: "not comparable"}, nil
	}
	benchCheck(ctx, a, ask, r, func() error { return nil })
	require.NotNil(t, r.Error)
	require.Equal(t, exit.CodeInterrupted, r.Error.Code)
}
