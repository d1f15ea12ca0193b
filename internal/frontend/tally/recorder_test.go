package tally

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
)

func TestRecorderCountsByKindAndOutcome(t *testing.T) {
	now := time.UnixMilli(1000)
	r := &Recorder{Now: func() time.Time { return now }}
	r.Reset()
	var told int
	r.Also = func(client.Result, bank.Part) { told++ }

	// Record ten commits of 1 to 10 ms, and one result of each other outcome.
	for i := range 10 {
		now = now.Add(10 * time.Millisecond)
		r.Observe(client.Result{Kind: client.Intra, Outcome: client.Committed, Latency: time.Duration(i+1) * time.Millisecond})
	}
	r.Observe(client.Result{Kind: client.Cross, Outcome: client.Unknown, Latency: 3 * time.Second})
	r.Observe(client.Result{Kind: client.Intra, Outcome: client.Unavailable, Latency: time.Second})
	r.Observe(client.Result{Outcome: client.Aborted, Reason: client.ReasonNoAccount}) // asked no server
	p := r.Performance()

	// Each result counts under its kind, and in the total.
	refused := p.Kinds[2]
	require.Equal(t, KindRefused, refused.Kind)
	require.Equal(t, 1, refused.Aborted["no_account"])
	require.Equal(t, 1, p.Total.Aborted["no_account"])
	intra, cross := p.Kinds[0], p.Kinds[1]
	require.Equal(t, 10, intra.Committed)
	require.Equal(t, 1, intra.Unavailable)
	require.Equal(t, 1, cross.Unknown)
	require.Equal(t, 10, p.Total.Committed)

	// The histogram rounds the longest latency, 10 ms, up by a few microseconds.
	require.GreaterOrEqual(t, intra.LatencyUs.Max, int64(10_000))
	require.Less(t, intra.LatencyUs.Max, int64(10_010))

	// Time before the previous answer is not added to the busy time.
	require.Equal(t, int64(55), p.BusyMs)

	// Also has received every result.
	require.Equal(t, 13, told)

	// Reset clears the counts and the busy time.
	r.Reset()
	p = r.Performance()
	require.Zero(t, p.Total.Committed)
	require.Zero(t, p.BusyMs)
}

func TestUnansweredTransfersDoNotLowerTheThroughput(t *testing.T) {
	now := time.UnixMilli(1000)
	r := &Recorder{Now: func() time.Time { return now }}
	r.Reset()
	observe := func(outcome client.Outcome, latency time.Duration) {
		now = now.Add(latency)
		r.Observe(client.Result{Kind: client.Cross, Outcome: outcome, Latency: latency})
	}

	// Two transfers wait for servers that do not run yet. Two later ones take 10 ms each.
	observe(client.Unavailable, 3*time.Second)
	observe(client.Unknown, 4*time.Second)
	observe(client.Committed, 10*time.Millisecond)
	observe(client.Aborted, 10*time.Millisecond)

	p := r.Performance()
	require.Equal(t, int64(20), p.BusyMs)
	require.InDelta(t, 100, p.Total.TPS, 0.001)
}
