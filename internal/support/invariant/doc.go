// Package invariant provides assertions that stay on in release builds, and records which rare code
// paths have run, so that tests and the simulator can require that they are reached.
//
// A failed Check is always a bug in this program, never the result of bad input or a failing
// machine. It panics, so that a replica with incorrect state stops instead of spreading that state.
//
// The package is pure: it uses no I/O, clock, goroutines or locks. The reached paths are an
// immutable set behind an atomic pointer, so passing a path again costs one map lookup.
package invariant
