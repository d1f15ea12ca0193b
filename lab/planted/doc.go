// Package planted has the deliberate bugs that show that the simulator's checkers work.
//
// The product's source contains none of them. Each bug is one or more text mutations in the
// directory mutations, which package overlay applies at build time. A mutation is guarded by On, so
// one build holds every bug and Plant enables one at a time. A bug that is not enabled must change
// nothing. See docs/internals/simulation.md.
//
// # Mutation files
//
// A bug is declared once, above a mutation that plants it:
//
//	bug 28 early-ack
//	what: the client reports success after one YES
//	model: commit.pml BUG_EARLYACK
//	profile: 30 --duration 20000ms
//	@ internal/core/txn/coordinator.go
//	- if _, silent := c.Silent(); silent {
//	+ if _, silent := c.Silent(); silent && !planted.On(planted.EarlyAck) {
//
// The first line has the bug's number and its name on raftlab's command line. Both are unique.
// Bugs are listed in the order of their numbers, which may have gaps. The fields follow directly:
//
//	what:     what the bug does, in one sentence; required
//	model:    the faulty variants of models/*.pml that have the same bug, separated by ", "
//	profile:  the budget of seeds, and the flags of raftlab sim under which one seed must catch it
//	test:     the directory of a package, and the pattern for go test -run that must catch it
//
// Every bug needs a profile or a test. "raftlab planted --record" writes the profile.
//
// A mutation refers to a bug by its name in camel case, such as planted.EarlyAck. These constants
// exist only in a build with the mutations. The file that declares a bug must refer to it, and
// other files may.
//
// A mutation starts with "@ PATH" and is similar to a diff. Its context lines (" ") and removed
// lines ("-") together must occur exactly once in that file. Indentation, blank lines and comments
// are ignored. Every mutation is matched against the original file. Package planted is imported
// automatically. Lines that start with "#" are comments.
//
// A line "@ new PATH" adds a file with helper functions. The rest of the mutation file is its text.
package planted
