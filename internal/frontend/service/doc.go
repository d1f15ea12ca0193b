// Package service has what raftbank's long-running processes share: a log that never blocks, the
// metrics port, reloading at SIGHUP, and the renewal of their own token. It knows no command.
//
// Invariant: if a reload fails, the previous value stays in use.
//
// Read first: Hangups in hangup.go, and OwnToken in owntoken.go.
package service
