// Package scrub reads a server's stored data in the background, so that damage is found while other
// replicas still have a good copy.
//
// A pass reads everything that a start reads, the whole history and the tables of the search index,
// as far as they existed when it began. It consists of short steps that run outside the event loop.
// The package reads no clock and starts no goroutine, so the simulator runs it too.
//
// # Invariants
//
//   - A pass counts as complete only if it has read everything. A step that fails is repeated.
//   - The scrub never ends the server, and it repairs nothing. Each Source handles its own damage.
//   - Its file is only a hint, and is never synced. If it is missing or damaged, a new pass begins.
//
// Read first: Scrubber in scrubber.go, then Step.Run in step.go.
package scrub
