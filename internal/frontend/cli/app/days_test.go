package app_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestDaysInSantiago runs in a process of its own, because the local zone is global.
func TestDaysInSantiago(t *testing.T) {
	const zone = "America/Santiago"
	if os.Getenv("TEST_ZONE") != zone {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestDaysInSantiago$")
		child.Env = append(os.Environ(), "TEST_ZONE="+zone)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("the child process failed: %v\n%s", err, out)
		}
		return
	}
	local, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	time.Local = local // TestMain has set it to UTC
	a := &app.App{Getenv: func(string) string { return zone }}
	for _, x := range []struct{ day, next, boundary string }{
		{"2025-09-06", "2025-09-07", "2025-09-07T01:00:00-03:00"}, // there is no midnight
		{"2025-09-07", "2025-09-08", "2025-09-08T00:00:00-03:00"},
		{"2025-04-05", "2025-04-06", "2025-04-06T00:00:00-04:00"}, // the day has 25 hours
	} {
		end, _ := a.ParseEnd(x.day)
		start, _ := a.ParseStart(x.next)
		if end.Format(time.RFC3339) != x.boundary || !start.Equal(end) {
			t.Errorf("%s ends at %v and %s starts at %v, want %s", x.day, end, x.next, start, x.boundary)
		}
	}
}

func TestSpellingsOfATime(t *testing.T) {
	a := &app.App{Getenv: func(string) string { return "" }}
	for clock, want := range map[string]string{
		"07:18": "07:18:00Z", "07:18:05": "07:18:05Z", "07:18:05.25": "07:18:05.25Z",
		"07:18Z": "07:18:00Z", "07:18+01:00": "06:18:00Z", "07:18:05.25-01:00": "08:18:05.25Z",
	} {
		for _, text := range []string{"2026-12-26T" + clock, "2026-12-26 " + clock} {
			if got, err := a.ParseMoment(text); err != nil || got.UTC().Format(time.RFC3339Nano) != "2026-12-26T"+want {
				t.Errorf("%s: got %v, %v, want %s", text, got, err, want)
			}
		}
	}
	for _, text := range []string{"2026-12-26T", "2026-12-26T07", "2026-12-26T07:18.5", "2026-12-26T07:18:61"} {
		if got, err := a.ParseMoment(text); err == nil {
			t.Errorf("%s was accepted as %v", text, got)
		}
	}
}

func TestUnknownLocalZone(t *testing.T) {
	for tz, valid := range map[string]bool{
		"": true, ":": true, "UTC": true, ":UTC": true, "UTC0": true, ":/etc/localtime": true,
		"Europe/Berln": false, ":/no/such/zone": false, "CET-1CEST": false,
	} {
		if err := app.CheckLocalZone(tz, time.UTC); (err == nil) != valid {
			t.Errorf("TZ=%s: got %v; want valid = %v", tz, err, valid)
		}
	}
	if err := app.CheckLocalZone("Etc/UTC", time.FixedZone("Etc/UTC", 0)); err != nil {
		t.Errorf("a zone that was loaded: %v; want no error", err)
	}
	c := clitest.NewBank(t)
	for line, refused := range map[string]bool{
		"balance 1 --at 2026-01-01": true, "audit --at 2026-01-01T10:00": true, "account list --at 2026-01-01": true,
		"history 1 --to 2026-01-01": true, "find --from 2026-01-01": true, "totals": true, "hold 1 2 1 --until 2099-01-01": true,
		"balance 1 --at 2026-01-01T10:00:00Z": false, "history 1": false, "totals --time-zone UTC": false,
	} {
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", map[string]string{"TZ": "Europe/Berln"}, strings.Fields(line)...)
		if (code == exit.Usage && strings.Contains(errs, "variable TZ")) != refused {
			t.Errorf("%s: exit %d, want a refusal: %t\n%s%s", line, code, refused, out, errs)
		}
	}
}
