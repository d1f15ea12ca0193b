// Package checkcmd has the commands that inspect what the servers store: check, audit, datastore and
// in-doubt. None of them moves money.
//
// Read first: check.go.
package checkcmd
