package cli

import (
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

func TestRecorderCountsByKindAndOutcome(t *testing.T) {
	now := time.UnixMilli(1000)
	r := &Recorder{Now: func() time.Time { return now }}
	r.Reset()
	var told int
	r.Also = func(client.Result, bank.Part) { told++ }
	for i := range 10 {
		now = now.Add(10 * time.Millisecond)
		r.Observe(client.Result{Kind: client.Intra, Outcome: client.Committed, Latency: time.Duration(i+1) * time.Millisecond})
	}
	r.Observe(client.Result{Kind: client.Cross, Outcome: client.Unknown, Latency: 3 * time.Second})
	r.Observe(client.Result{Kind: client.Intra, Outcome: client.Unavailable, Latency: time.Second})
	r.Observe(client.Result{Outcome: client.Aborted, Reason: client.ReasonNoAccount}) // asked no server
	p := r.Performance()
	if r := p.Kinds[2]; r.Kind != kindRefused || r.Aborted["no_account"] != 1 || p.Total.Aborted["no_account"] != 1 {
		t.Errorf("refused: %+v, total %+v; want one no_account in each", r, p.Total)
	}
	intra, cross := p.Kinds[0], p.Kinds[1]
	if intra.Committed != 10 || intra.Unavailable != 1 || cross.Unknown != 1 || p.Total.Committed != 10 {
		t.Errorf("counts: %+v; want 10 committed and 1 unavailable within a shard, and 1 unknown across shards", p)
	}
	if intra.LatencyUs.Max != 10_000+7 && intra.LatencyUs.Max/10 != 1000 {
		t.Errorf("max latency %d us, want about 10,000", intra.LatencyUs.Max)
	}
	if p.BusyMs != 55 { // time before the previous answer is not added
		t.Errorf("busy %d ms, want 55", p.BusyMs)
	}
	if told != 13 {
		t.Errorf("Also received %d results, want 13", told)
	}
	r.Reset()
	if p := r.Performance(); p.Total.Committed != 0 || p.BusyMs != 0 {
		t.Errorf("after Reset: %+v; want no commits and no busy time", p)
	}
}
