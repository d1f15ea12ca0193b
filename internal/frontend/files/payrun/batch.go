package payrun

import (
	"crypto/rand"
	"time"

	"raftbank/internal/bank"
)

// BatchName returns the canonical form of a batch name.
func BatchName(name string) string { return bank.NewFileBatch(name).Name }

// UniqueName returns a batch name that no other run has, even one that starts at the same time.
func UniqueName(file string, now time.Time) string {
	return datedName(file, now) + "-" + rand.Text()[:8]
}

func datedName(name string, now time.Time) string {
	return name + "@" + now.UTC().Format("2006-01-02T15:04:05")
}
