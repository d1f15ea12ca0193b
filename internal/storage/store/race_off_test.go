//go:build !race

package store

// underRace reports whether the race detector is enabled.
const underRace = false
