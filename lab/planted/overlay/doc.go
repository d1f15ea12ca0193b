// Package overlay applies the mutations of the planted bugs to copies of source files, for use with
// go build -overlay.
//
// A file in lab/planted/mutations is a list of mutations in a form similar to a diff:
//
//	@ internal/core/txn/coordinator.go
//	  case c.MayBeApplied():
//	- return c.decide(actions, DecidedUnknown)
//	+ return c.decide(actions, plantedDecision())
//
// The context lines (" ") and the removed lines ("-") together must occur exactly once in the named
// file. Indentation, blank lines and comments are ignored. Every mutation is matched against the
// original file. Package planted is imported automatically. Lines that start with "#" are comments.
//
// A line "@ new PATH" adds a file with helper functions. The rest of the mutation file is its text.
package overlay
