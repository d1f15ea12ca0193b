//go:build !race

package store

// underRace says that the race detector looks.
const underRace = false
