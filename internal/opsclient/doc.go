// Package opsclient is the client of raftbank's own programs: the public client, the operator's tools
// of internal/client, and the check of callers' tokens, as one value. The commands, the HTTP API and
// package bank use it through their own interfaces.
//
// A new tool is a method of one of the embedded types, and needs no change here.
//
// Read first: Wrap in client.go.
package opsclient
