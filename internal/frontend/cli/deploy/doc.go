// Package deploy places the servers of a new bank, or of a new cluster, on machines, and writes the
// files that each machine needs. addservers.go decides which servers a cluster gains.
//
// # Where to find things
//
//   - Deciding which split a grow command means: Choose in split.go.
package deploy
