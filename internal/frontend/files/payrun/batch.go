package payrun

import (
	"crypto/rand"
	"strconv"
	"strings"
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

// NextAttempt returns the batch name for retrying a batch's refused lines: may, may-again,
// may-again-2 and so on. The name is deterministic, so even lines without retry ids get the same ids
// whenever they are run.
func NextAttempt(name string) string {
	stem, number, found := strings.Cut(name, "-again")
	switch n, err := strconv.Atoi(strings.TrimPrefix(number, "-")); {
	case found && number == "":
		return name + "-2"
	case found && err == nil && n > 0:
		return stem + "-again-" + strconv.Itoa(n+1)
	}
	return name + "-again"
}
