package loadtest

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// fakeIssuer answers authorizations with its result, and commits all other requests. It serves one slot.
type fakeIssuer struct {
	fakeSystem
	adjustments, captures int
}

func (f *fakeIssuer) Connect(context.Context, int) (Session, error) { return f, nil }

func (f *fakeIssuer) authorize(ctx context.Context, _ *purchase) (client.Result, error) {
	f.wait(ctx)
	return f.result, nil
}

func (f *fakeIssuer) adjust(ctx context.Context, _ *purchase) (client.Result, error) {
	f.wait(ctx)
	f.adjustments++
	return committed, nil
}

func (f *fakeIssuer) capture(ctx context.Context, _ *purchase) (client.Result, error) {
	f.wait(ctx)
	f.captures++
	return committed, nil
}

// runCards runs two seconds of purchases whose requests take 1 ms each.
func runCards(t *testing.T, f *fakeIssuer, rate float64) (all report.Bench, authorizations report.KindPerformance) {
	synctest.Test(t, func(t *testing.T) {
		f.took, f.started = time.Millisecond, time.Now()
		o := Options{Workload: Cards, Clients: 1, Batch: 1, InFlight: 1, Duration: 2 * time.Second, Rate: rate, Seed: 1}
		r := &run{o: o, target: f, sleep: func(d time.Duration) { <-time.After(d) }}
		m, err := r.run(t.Context(), testTopology(1, 100))
		if err != nil {
			t.Fatal(err)
		}
		all = m.Result()
	})
	if len(all.Kinds) != 2 || all.Kinds[1].Kind != "authorization" {
		t.Fatalf("kinds: %+v; want two kinds, the second being authorization", all.Kinds)
	}
	return all, all.Kinds[1]
}

func TestAPurchaseCountsOnceAndItsAuthorizationSeparately(t *testing.T) {
	f := &fakeIssuer{result: committed}
	all, authorizations := runCards(t, f, 0)
	if all.Committed != f.captures-1 { // the last purchase ends after the window
		t.Errorf("%d transfers for %d captures; want one transfer fewer than captures", all.Committed, f.captures)
	}
	if authorizations.LatencyUs.P99 != 1000 || all.LatencyUs.P50 != 2000 {
		t.Errorf("authorizations took %+v, and purchases %+v; want a p99 of 1000 us and a p50 of 2000 us respectively", authorizations.LatencyUs, all.LatencyUs)
	}
	if percent := 100 * f.adjustments / f.captures; percent < 15 || percent > 25 {
		t.Errorf("%d%% of the purchases were adjusted, want about 20%%", percent)
	}
}

func TestAnAuthorizationsLatencyBeginsWhenItWasDue(t *testing.T) {
	f := &fakeIssuer{result: committed, stall: time.Second}
	_, authorizations := runCards(t, f, 100)
	if authorizations.LatencyUs.P95 < 500_000 {
		t.Errorf("a stall of half the run is hidden: %+v", authorizations.LatencyUs)
	}
}

func TestADeclinedPurchaseIsNotCaptured(t *testing.T) {
	f := &fakeIssuer{result: client.Result{Outcome: client.Aborted, Reason: "no_debits"}}
	all, authorizations := runCards(t, f, 0)
	require.Zero(t, f.adjustments)
	require.Zero(t, f.captures)
	require.Zero(t, all.Committed)
	require.Equal(t, 1999, all.Aborted["no_debits"])
	require.Equal(t, 1999, authorizations.Aborted["no_debits"])
}

func TestPurchasesCannotBeBatched(t *testing.T) {
	o := Options{Workload: Cards, Batch: 2, Cross: AsPairsFall}
	if err := o.validateWorkload(); err == nil || !strings.Contains(err.Error(), "one message per request") {
		t.Error(err)
	}
}
