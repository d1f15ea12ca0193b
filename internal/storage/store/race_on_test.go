//go:build race

package store

// underRace reports whether the race detector is enabled. Tests with a single goroutine then do
// less work, because it slows them down many times and can find no race in them.
const underRace = true
