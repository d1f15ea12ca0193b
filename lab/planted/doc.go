// Package planted lists the deliberate bugs that show that the simulator's checkers work.
//
// The product's source contains none of them. Each bug is one or more text mutations in the
// directory mutations, which package overlay applies at build time. A mutation is guarded by On, so
// one build holds every bug and Plant enables one at a time. A bug that is not enabled must change
// nothing. See docs/internals/testing.md.
package planted
