package backuploop

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// script is a loop whose backups take a second, and fail when fails says so.
type script struct {
	*Loop
	log      strings.Builder
	attempts []string // when each began, and whether it listed the store
}

func newScript(fails func(at time.Duration) error) *script {
	s, began := &script{}, time.Now()
	s.Loop = New(Options{Every: time.Minute, Log: slog.New(slog.NewTextHandler(&s.log, nil)),
		Take: func(_ context.Context, skipListing bool) (opsapi.Backup, error) {
			now := time.Now()
			s.attempts = append(s.attempts, now.Sub(began).String()+map[bool]string{false: " listed"}[skipListing])
			<-time.After(time.Second)
			return opsapi.Backup{Time: now}, fails(now.Sub(began))
		}})
	return s
}

func (s *script) runFor(t *testing.T, d time.Duration) error {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	return s.Run(ctx)
}

func TestOutageIsRetriedAndLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := newScript(func(at time.Duration) error {
			if 2*time.Minute <= at && at < 5*time.Minute {
				return &client.Error{Code: client.CodeUnavailable, Message: fmt.Sprint("down at ", at)}
			}
			return nil
		})

		// The loop is ready after its first backup, and retries with growing pauses during the
		// outage.
		require.Error(t, s.Ready(), "ready before the first backup")
		require.NoError(t, s.runFor(t, 7*time.Minute))
		require.NoError(t, s.Ready())
		want := []string{"0s listed", "1m0s", "2m0s", "2m3s listed", "2m8s listed", "2m17s listed", "2m34s listed", "3m7s listed", "4m8s listed", "5m9s listed", "6m9s"}
		require.Equal(t, want, s.attempts, "attempts")

		// The log has only the first backup, the failure and the recovery.
		log := s.log.String()
		require.Equal(t, 3, strings.Count(log, "\n"), log)
		require.Contains(t, log, "down at 2m0s")
		require.Contains(t, log, "failed_attempts=7")

		// The metrics begin with the failures, the interval and the last success.
		registry := prometheus.NewRegistry()
		s.RegisterMetrics(registry)
		families, err := registry.Gather()
		require.NoError(t, err)
		var got []float64
		for _, f := range families {
			got = append(got, f.Metric[0].GetCounter().GetValue()+f.Metric[0].GetGauge().GetValue())
		}
		require.Equal(t, []float64{7, 60, float64(began.Unix() + 369), 0, 0}, got)
	})
}

func TestStoreIsListedEveryTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScript(func(time.Duration) error { return nil })
		err := s.runFor(t, 25*time.Minute+time.Second/2)
		listed := slices.DeleteFunc(s.attempts, func(a string) bool { return !strings.HasSuffix(a, "listed") })
		if want := []string{"0s listed", "10m0s listed", "20m0s listed"}; err != nil || !slices.Equal(listed, want) {
			t.Errorf("%q (%v), want %q", listed, err, want)
		}
	})
}

func TestWrongSettingsEndOnlyAServiceThatNeverWorked(t *testing.T) {
	wrong := &client.Error{Code: client.CodeUsage, Message: "access denied"}
	for from, want := range map[time.Duration]error{0: wrong, time.Minute: nil} {
		synctest.Test(t, func(t *testing.T) {
			s := newScript(func(at time.Duration) error { return map[bool]error{true: wrong}[at >= from] })
			if err := s.runFor(t, time.Hour); !errors.Is(err, want) || s.Ready() == nil {
				t.Errorf("failing from %v: ended with %v, want %v; ready: %v", from, err, want, s.Ready())
			}
		})
	}
}

func TestUnusableLocationEndsTheServiceButAnOutageDoesNot(t *testing.T) {
	for failure, ends := range map[*client.Error]bool{
		{Code: client.CodeInternal, Phase: "backup", Message: "read-only file system"}: true,
		{Code: client.CodeRefused, Phase: "backup", Message: "row 7 differs"}:          true,
		{Code: client.CodeUnavailable, Phase: "backup", Retryable: true}:               false,
	} {
		synctest.Test(t, func(t *testing.T) {
			if err := newScript(func(time.Duration) error { return failure }).runFor(t, time.Hour); (err != nil) != ends {
				t.Errorf("%v: ended with %v; want an error: %t", failure, err, ends)
			}
		})
	}
}

func TestServiceStopsDespiteABackupThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung, began := make(chan error), time.Now()
		defer close(hung)
		err := newScript(func(time.Duration) error { return <-hung }).runFor(t, time.Minute)
		if took := time.Since(began) - time.Minute; err != nil || took >= 10*time.Second {
			t.Errorf("ended with %v after %v; want no error within 10 s", err, took)
		}
	})
}

func TestRecopiedRowsAndChangedRecipientsAreMeasuredAndLogged(t *testing.T) {
	var log strings.Builder
	l, registry := newLocation(slog.New(slog.NewTextHandler(&log, nil))), prometheus.NewRegistry()
	registry.MustRegister(l.recipientSets, l.recopied)
	for i, c := range []struct {
		backup opsapi.Backup
		failed bool
		want   string // sets of recipients, recopied rows and lines of the log
	}{
		{opsapi.Backup{Rows: 10, New: 10}, false, "0 0 0"},
		{opsapi.Backup{Rows: 10, Recipients: [][]string{{}, {"a"}}}, false, "1 0 1"},
		{opsapi.Backup{Rows: 10, Recipients: [][]string{{"a"}, {"b"}}}, false, "2 0 2"},
		{opsapi.Backup{Rows: 10, Recipients: [][]string{{"a"}, {"b"}}}, false, "2 0 2"},
		{opsapi.Backup{Rows: 10, New: 3, Recopied: 3}, true, "2 3 3"},
		{opsapi.Backup{Rows: 12, New: 12, Recipients: [][]string{{"b"}}}, false, "1 13 4"},
	} {
		l.observe(c.backup, !c.failed)
		m, err := registry.Gather()
		got := fmt.Sprint(m[0].Metric[0].GetGauge().GetValue(), m[1].Metric[0].GetCounter().GetValue(), strings.Count(log.String(), "\n"))
		if err != nil || got != c.want {
			t.Errorf("attempt %d: got %s (%v), want %s", i, got, err, c.want)
		}
	}
}
