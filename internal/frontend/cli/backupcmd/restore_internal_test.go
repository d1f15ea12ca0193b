package backupcmd

import (
	"slices"
	"testing"
	"time"

	"raftbank/internal/storage/backup"
)

func TestPointAcceptsOrdinaryTimes(t *testing.T) {
	p := &backup.Point{Time: time.Date(2026, 12, 26, 13, 9, 50, 123e6, time.UTC)}
	selecting := []string{
		"2026-12-26", "2026-12-26T13", "2026-12-26T13-09", p.Name(), "2026-12-26T13:09", "2026-12-26 13:09", "2026-12-26T13:09:50",
		"2026-12-26T13:09Z", "2026-12-26T13:09:50Z", "2026-12-26T13:09:50.123Z", "2026-12-26T08:09-05:00", "2026-12-26T14:09",
	}
	others := []string{"2026-12-27", "2026-12-26T13:10", "2026-12-26T13:09:51", "2026-12-26T13:09:50.124Z", "2026-12-26T14:09Z", "2026-12-26T13:09+01:00", "13:09"}
	for _, text := range slices.Concat(selecting, others) {
		if got := selectsPoint(text, p, time.FixedZone("CET", 3600)); got != slices.Contains(selecting, text) {
			t.Errorf("%s selects the backup: %t; want %t", text, got, !got)
		}
	}
}
