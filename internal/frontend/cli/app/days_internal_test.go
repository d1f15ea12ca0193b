package app

import (
	"testing"
	"time"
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
				t.Fatalf("%s: %s starts at %v; want the first instant of that day", name, date, start)
			}
		}
	}
}
