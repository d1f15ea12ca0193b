package loadtest

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// fakeSystem is a Target that answers every request after a fixed time, except during a stall.
type fakeSystem struct {
	took    time.Duration
	started time.Time
	// No request is answered between stallFrom and stallFrom+stall.
	stallFrom, stall time.Duration
	result           client.Result
	failAfter        int64 // the number of requests after which it fails; 0: never
	noReads          bool
	cancellable      bool                // a request ends with its context, with an unknown outcome
	usage            []map[string]uint64 // one result for each call of Usage

	requests, usageCalls atomic.Int64
}

var errBroken = errors.New("the system is broken")

func (f *fakeSystem) Connect(context.Context, int) (Session, error) {
	if f.started.IsZero() {
		f.started = time.Now()
	}
	return f, nil
}

func (f *fakeSystem) Usage(context.Context) (map[string]uint64, error) {
	n := int(f.usageCalls.Add(1)) - 1
	if n >= len(f.usage) {
		return nil, errBroken
	}
	return f.usage[n], nil
}

// wait blocks for the duration of a request. It returns false if the request was cancelled.
func (f *fakeSystem) wait(ctx context.Context) bool {
	d := f.took
	if at := time.Since(f.started); f.stall > 0 && at+d > f.stallFrom && at < f.stallFrom+f.stall {
		d += f.stallFrom + f.stall - at
	}
	if !f.cancellable {
		ctx = context.Background()
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

func (f *fakeSystem) Transfer(ctx context.Context, ts []client.Transfer) (client.Tally, error) {
	if n := f.requests.Add(1); f.failAfter > 0 && n > f.failAfter {
		return client.Tally{}, errBroken
	}
	began := time.Now()
	answered := f.wait(ctx)
	out := make([]client.Result, len(ts))
	for i := range out {
		out[i] = f.result
		if !answered {
			out[i] = client.Result{Kind: client.Intra, Outcome: client.Unknown}
		}
		out[i].Latency = time.Since(began)
	}
	return TallyOf(out), nil
}

func (f *fakeSystem) Read(ctx context.Context, _ client.Account) error {
	f.wait(ctx)
	if f.noReads {
		return errBroken
	}
	return nil
}

func (f *fakeSystem) Close() error { return nil }

// runFake runs a load with a sleep function that follows synctest's fake clock.
func runFake(ctx context.Context, f *fakeSystem, o Options, progress func(Progress)) (*Measured, error) {
	r := &run{o: o, target: f, progress: progress, sleep: func(d time.Duration) { <-time.After(d) }}
	return r.run(ctx, testTopology(1, 100))
}

var committed = client.Result{Kind: client.Intra, Outcome: client.Committed}

func TestClosedLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSystem{took: 10 * time.Millisecond, result: committed, usage: []map[string]uint64{
			{UsageCPU: 1000, UsageRSS: 5, UsageLog: 100}, {UsageCPU: 13_000, UsageRSS: 7, UsageLog: 100},
		}}
		seen := 0
		m, err := runFake(t.Context(), f, testOptions(func(o *Options) {
			o.Clients, o.InFlight, o.Batch = 2, 3, 2
			o.Warmup, o.Duration = time.Second, time.Second
		}), func(p Progress) {
			seen++
			assert.Equal(t, 2*time.Second, p.Whole)
			assert.NotZero(t, p.Committed)
		})
		require.NoError(t, err)
		require.NotZero(t, seen)
		r := m.Result()
		// 6 requests of 2 transfers, 100 times a second.
		require.GreaterOrEqual(t, r.Committed, 1180)
		require.LessOrEqual(t, r.Committed, 1212)
		require.Equal(t, float64(r.Committed), r.TPS)
		require.Len(t, r.Kinds, 1)
		require.Equal(t, "intra", r.Kinds[0].Kind)

		// Every request takes 10 ms.
		require.GreaterOrEqual(t, r.LatencyUs.P50, int64(9_990))
		require.LessOrEqual(t, r.LatencyUs.Max, int64(10_010))

		// The usage follows from the two samples. What was not measured has no value.
		require.Equal(t, 12_000/float64(r.Committed), *r.CPUUsPerTransfer.Servers)
		require.Equal(t, uint64(7), *r.RSSBytes)
		require.Zero(t, *r.LogBytesPerTransfer)
		require.Nil(t, r.SyncsPerTransfer)
		require.Nil(t, r.DiskBytesPerTransfer)

		// The timeline accounts for every transfer.
		sum := 0
		for _, s := range r.Timeline {
			sum += s.Committed
		}
		require.Len(t, r.Timeline, 10)
		require.Equal(t, r.Committed, sum)
	})
}

// TestOpenLoopShowsAStall checks that a stall shows in the latency of all requests that were due
// during it (no coordinated omission). A closed loop would see only one slow request.
func TestOpenLoopShowsAStall(t *testing.T) {
	stall := func(rate float64) (int64, int) {
		var p95 int64
		var committedTransfers int
		synctest.Test(t, func(t *testing.T) {
			f := &fakeSystem{took: time.Millisecond, result: committed, stallFrom: 2 * time.Second, stall: time.Second}
			m, err := runFake(t.Context(), f, testOptions(func(o *Options) {
				o.Clients, o.Rate = 4, rate
				o.Warmup, o.Duration = time.Second, 5*time.Second
			}), nil)
			if err != nil {
				t.Fatal(err)
			}
			if m.UsageError == nil {
				t.Error("UsageError is nil although the servers' usage is missing")
			}
			r := m.Result()
			p95, committedTransfers = r.LatencyUs.P95, r.Committed
			if r.CPUUsPerTransfer.Servers != nil {
				t.Error("the servers' CPU time is reported although it was not measured")
			}
		})
		return p95, committedTransfers
	}
	if p95, _ := stall(0); p95 > 2000 {
		t.Errorf("closed loop: p95 is %d us; the stall should not affect it", p95)
	}
	p95, n := stall(100)
	if n < 400 || n > 600 {
		t.Errorf("open loop: %d transfers in 5 s at 100/s; want 400 to 600", n)
	}
	if p95 < 500_000 {
		t.Errorf("open loop: p95 is %d us, though a fifth of the requests fell due in a stall of 1 s", p95)
	}
}

// The load is four times the system's capacity. The excess must count as unavailable, every due
// request must be accounted for, and the queue's length must bound the latency of the accepted
// ones.
func TestOpenLoopShedsRequestsBeyondItsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSystem{took: 10 * time.Millisecond, result: committed}
		m, err := runFake(t.Context(), f, testOptions(func(o *Options) {
			o.Clients, o.InFlight, o.Batch, o.Queue = 2, 2, 5, 4 // capacity: 400 requests a second
			o.Rate = 4 * 400 * 5
			o.Warmup, o.Duration = time.Second, 5*time.Second
		}), nil)
		require.NoError(t, err)
		r := m.Result()

		// About 10,000 transfers commit, and 30,000 are shed.
		require.InDelta(t, 10_000, r.Committed, 500)
		require.GreaterOrEqual(t, r.Shed, 28_000)
		require.Equal(t, r.Shed, r.Unavailable)

		// The queue is one request deep.
		require.LessOrEqual(t, r.LatencyUs.Max, int64(21_000))

		// All transfers are accounted for, in whole batches.
		due := r.Committed + r.Shed
		require.Zero(t, due%5)
		require.InDelta(t, 40_000, due, 1_000)
	})
}

// The load is ten times the system's capacity, and mostly or only reads. A read that is never sent,
// whether shed or late, counts as one failed read. An unsent batch counts as all its transfers.
func TestUnsentReadsAreNotCountedAsTransfers(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates long runs")
	}
	for _, reads := range []int{100, 90} {
		for _, queue := range []int{4, 0} {
			synctest.Test(t, func(t *testing.T) {
				m, err := runFake(t.Context(), &fakeSystem{took: 10 * time.Millisecond, result: committed}, testOptions(func(o *Options) {
					o.Batch, o.Reads, o.Queue, o.Rate = 5, reads, queue, 5*1000 // capacity: 100 requests a second
					o.Warmup, o.Duration, o.Drain = 0, 10*time.Second, time.Second
				}), nil)
				require.NoError(t, err)
				r := m.Result()
				k, failed := readsOf(&r), 0
				for _, s := range r.Timeline {
					failed += s.ReadsFailed
				}
				// A tenth of the 10,000 requests is sent, and in the drain another 100.
				share := float64(reads) / 100
				due := float64(k.Committed + k.Unavailable)
				require.GreaterOrEqual(t, due, 9_500*share, "%d %% reads", reads)
				require.LessOrEqual(t, due, 10_500*share, "%d %% reads", reads)
				require.GreaterOrEqual(t, k.Unavailable, int(8_500*share), "%d %% reads", reads)
				require.Equal(t, k.Unavailable, failed, "%d %% reads", reads)

				// Only the unsent batches count as transfers.
				unsent := r.Shed + r.Undrained
				want := 9_000 * 5 * (1 - share)
				require.GreaterOrEqual(t, float64(unsent), want*8/10, "%d %% reads", reads)
				require.LessOrEqual(t, float64(unsent), want*12/10, "%d %% reads", reads)
				require.Equal(t, r.Unavailable, unsent, "%d %% reads", reads)
			})
		}
	}
}

// TestDrainIsBounded overloads a slow system, and one that stops responding. The run must end at
// the drain's deadline, with every due request accounted for.
func TestDrainIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates long runs")
	}
	for _, test := range []struct {
		name  string
		f     *fakeSystem
		queue int
		secs  int
	}{
		{"slow", &fakeSystem{took: 10 * time.Millisecond, result: committed}, 0, 18}, // long enough to exceed dueBacklog
		{"stalled", &fakeSystem{took: 10 * time.Millisecond, result: committed, stallFrom: time.Second, stall: time.Hour, cancellable: true}, 0, 2},
		{"stalled, with a queue", &fakeSystem{took: 10 * time.Millisecond, result: committed, stallFrom: time.Second, stall: time.Hour, cancellable: true}, 4, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, draining := time.Now(), false
			m, err := runFake(t.Context(), test.f, testOptions(func(o *Options) {
				o.Clients, o.Batch, o.Rate, o.Queue = 2, 5, 20_000, test.queue // capacity: 1,000 transfers a second
				o.Warmup, o.Duration, o.Drain = 0, time.Duration(test.secs)*time.Second, 3*time.Second
			}), func(p Progress) { draining = draining || p.Phase == Draining })
			require.NoError(t, err)
			r := m.Result()
			want := 20_000 * test.secs

			// The drain is shown, and ends at its deadline.
			require.LessOrEqual(t, time.Since(began), time.Duration(test.secs)*time.Second+3100*time.Millisecond, test.name)
			require.True(t, draining, test.name)

			// The result and the timeline account for the transfers that were due.
			sum := 0
			for _, s := range r.Timeline {
				sum += s.Committed + s.Failed
			}
			due := r.Committed + r.Unavailable + r.Unknown
			require.GreaterOrEqual(t, due, want*95/100, test.name)
			require.LessOrEqual(t, due, want*105/100, test.name)
			require.NotZero(t, r.Undrained, test.name)
			require.Equal(t, r.Unavailable+r.Unknown-r.Shed, r.Undrained, test.name)
			if test.f.cancellable {
				require.NotZero(t, r.Unknown, test.name)
			}
			require.GreaterOrEqual(t, sum, want*9/10, test.name)
		})
	}
}

func TestOutcomesAndReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Transfers that do not commit are counted under their outcome.
		for _, test := range []struct {
			result client.Result
			check  func(unavailable, unknown, aborted int) bool
		}{
			{client.Result{Kind: client.Cross, Outcome: client.Aborted, Reason: client.ReasonInsufficientFunds},
				func(unavailable, unknown, aborted int) bool { return aborted > 80 && unavailable+unknown == 0 }},
			{client.Result{Kind: client.Cross, Outcome: client.Unavailable},
				func(unavailable, unknown, aborted int) bool { return unavailable > 80 && aborted+unknown == 0 }},
			{client.Result{Kind: client.Cross, Outcome: client.Unknown},
				func(unavailable, unknown, aborted int) bool { return unknown > 80 && aborted+unavailable == 0 }},
		} {
			m, err := runFake(t.Context(), &fakeSystem{took: 10 * time.Millisecond, result: test.result}, testOptions(nil), nil)
			require.NoError(t, err)
			r := m.Result()
			require.True(t, test.check(r.Unavailable, r.Unknown, r.Aborted["insufficient_funds"]), "%s", test.result.Outcome)
			require.Zero(t, r.Committed, "%s", test.result.Outcome)
			require.Zero(t, r.TPS, "%s", test.result.Outcome)
		}

		// Reads are counted apart from transfers, also in the timeline and the distribution.
		reads := testOptions(func(o *Options) { o.Reads = 100 })
		m, err := runFake(t.Context(), &fakeSystem{took: 10 * time.Millisecond}, reads, nil)
		require.NoError(t, err)
		r := m.Result()
		require.Zero(t, r.Committed)
		require.Len(t, r.Kinds, 1)
		require.Equal(t, "read", r.Kinds[0].Kind)
		require.GreaterOrEqual(t, r.Kinds[0].Committed, 90)
		s := r.Timeline[3]
		require.GreaterOrEqual(t, s.Reads, 9)
		require.GreaterOrEqual(t, s.ReadP50Us, int64(9_900))
		require.Zero(t, s.ReadsFailed)
		require.NotEmpty(t, r.ReadDistribution)
		require.Empty(t, r.Distribution)

		// Unanswered reads count as unavailable.
		m, err = runFake(t.Context(), &fakeSystem{took: 10 * time.Millisecond, noReads: true}, reads, nil)
		require.NoError(t, err)
		r = m.Result()
		require.GreaterOrEqual(t, r.Kinds[0].Unavailable, 90)
		require.Zero(t, r.Kinds[0].Committed)
		require.GreaterOrEqual(t, r.Timeline[3].ReadsFailed, 9)
	})
}

func TestRunFailsOnASessionErrorOrCancelledWarmUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeSystem{took: time.Millisecond, result: committed, failAfter: 10}
		if _, err := runFake(t.Context(), f, testOptions(nil), nil); !errors.Is(err, errBroken) {
			t.Errorf("got %v, want the session's error", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(100*time.Millisecond, cancel)
		f = &fakeSystem{took: time.Millisecond, result: committed}
		if _, err := runFake(ctx, f, testOptions(func(o *Options) { o.Warmup = time.Second }), nil); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the end of the context", err)
		}
	})
}

// Closed and open loops are interrupted after a quarter of the window. At the lowest rate, the
// pacer is then waiting for a request that is due much later.
func TestInterruptedRunReportsAPartialResult(t *testing.T) {
	for _, rate := range []float64{0, 1000, 0.01} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(1500*time.Millisecond, cancel)
			usage := map[string]uint64{UsageRSS: 7}
			f := &fakeSystem{took: time.Millisecond, result: committed, usage: []map[string]uint64{usage, usage}}
			m, err := runFake(ctx, f, testOptions(func(o *Options) {
				o.Warmup, o.Duration, o.Rate = time.Second, 2*time.Second, rate
			}), nil)
			require.NoError(t, err)
			r := m.Result()

			// The result covers the half second that was measured.
			require.True(t, r.Interrupted, "rate %g", rate)
			require.GreaterOrEqual(t, r.Seconds, 0.49, "rate %g", rate)
			require.LessOrEqual(t, r.Seconds, 0.61, "rate %g", rate)
			require.LessOrEqual(t, len(r.Timeline), 7, "rate %g", rate)
			require.NotNil(t, r.RSSBytes, "rate %g", rate)
			if rate != 0.01 {
				require.GreaterOrEqual(t, r.Committed, 400, "rate %g", rate)
				require.GreaterOrEqual(t, r.TPS, float64(800), "rate %g", rate)
				require.LessOrEqual(t, r.TPS, float64(1100), "rate %g", rate)
			}
		})
	}
}

func TestSumUsage(t *testing.T) {
	got := SumUsage([]map[string]uint64{{UsageCPU: 1, UsageRSS: 2}, {UsageCPU: 3}})
	if got[UsageCPU] != 4 || len(got) != 1 {
		t.Errorf("got %v, want the CPU time alone", got)
	}
	if got := SumUsage(nil); len(got) != 0 {
		t.Errorf("sum over no servers: %v", got)
	}
}

// readsOf returns the metrics of reads, or zeros if there were none.
func readsOf(b *report.Bench) *report.KindPerformance {
	for i := range b.Kinds {
		if b.Kinds[i].Kind == KindRead {
			return &b.Kinds[i]
		}
	}
	return &report.KindPerformance{}
}
