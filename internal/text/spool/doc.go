// Package spool keeps a sequence of records that may be too large for memory, so that a command can
// read its input several times, even if that came from a pipe or has changed since.
//
// A small spool stays in memory. A large one moves to a compressed temporary file that only its
// owner can read. Where the system allows it, the file has no name, so it disappears even if the
// process is killed.
package spool
