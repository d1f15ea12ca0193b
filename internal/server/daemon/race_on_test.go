//go:build race

package daemon

// underRace reports whether the race detector is enabled.
const underRace = true
