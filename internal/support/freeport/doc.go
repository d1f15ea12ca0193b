// Package freeport finds ports of this machine for banks that are started for a test or a measurement.
//
// A port counts as free if it could be listened on a moment ago. It is then reserved against other
// callers of this package, in any process, but not against other programs. Start with Take.
package freeport
