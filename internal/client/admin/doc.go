// Package admin changes a running bank for its operator: it adds a cluster, replaces or abandons a
// server, finishes an upgrade and revokes a token. The progress of each change is in the clusters'
// logs, so every method may be repeated after an interruption, also by another client.
//
// Read first: Operator and Grow in grow.go.
//
// # Where to find things
//
//   - Finishing an upgrade: raiseLevel in upgrade.go.
package admin
