//go:build !race

package daemon

// underRace says that the race detector looks.
const underRace = false
