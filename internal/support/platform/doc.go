// Package platform hides the differences between Linux, macOS and Windows that affect behaviour:
// error numbers, control of processes, open files, terminals, and the clock of a sleeping machine.
//
// Other packages call it and need no build tags. Code that only speeds up Linux, or reads its /proc,
// stays beside its caller. lab/tidy keeps Unix error numbers out of portable files, where they
// compile for Windows but never match.
//
// It imports nothing of this module and no large library, because the public client links it.
package platform
