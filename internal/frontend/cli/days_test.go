package cli

import (
	"os"
	"os/exec"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones
)

func TestStartOfDay(t *testing.T) {
	for _, name := range []string{"Africa/Cairo", "America/Santiago", "America/Havana", "Asia/Beirut", "Pacific/Apia", "Europe/Berlin", "UTC"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for day := time.Date(2011, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() < 2042; day = day.AddDate(0, 0, 1) {
			start, date := startOfDay(day, zone), day.Format(time.DateOnly)
			if start.Format(time.DateOnly) < date || start.Add(-1).Format(time.DateOnly) >= date {
				t.Fatalf("%s: %s starts at %v", name, date, start)
			}
		}
	}
}

// TestDaysInSantiago runs in a process of its own, because the local zone is global.
func TestDaysInSantiago(t *testing.T) {
	const zone = "America/Santiago"
	if os.Getenv("TEST_ZONE") != zone {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestDaysInSantiago$")
		child.Env = append(os.Environ(), "TEST_ZONE="+zone)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	local, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	time.Local = local // TestMain has set it to UTC
	for _, x := range []struct{ day, next, boundary string }{
		{"2025-09-06", "2025-09-07", "2025-09-07T01:00:00-03:00"}, // there is no midnight
		{"2025-09-07", "2025-09-08", "2025-09-08T00:00:00-03:00"},
		{"2025-04-05", "2025-04-06", "2025-04-06T00:00:00-04:00"}, // the day has 25 hours
	} {
		end, _ := parseEnd(x.day)
		start, _ := parseStart(x.next)
		if end.Format(time.RFC3339) != x.boundary || !start.Equal(end) {
			t.Errorf("%s ends at %v and %s starts at %v, want %s", x.day, end, x.next, start, x.boundary)
		}
	}
}
