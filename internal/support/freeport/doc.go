// Package freeport finds free local ports for the banks that tests and benchmarks start.
//
// A port counts as free if it could be listened on a moment ago. It is then reserved against other
// callers of this package, in any process, but not against other programs. Start with Take.
package freeport
