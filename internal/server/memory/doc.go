// Package memory finds out how much memory a process has, and derives a server's limits and the
// garbage collector's settings from that.
//
// Invariant: GOGC and GOMEMLIMIT, if the user sets them, are never overridden.
//
// Read first: ConfigureServer in limits.go.
package memory
