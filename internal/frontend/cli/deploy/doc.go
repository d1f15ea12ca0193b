// Package deploy places the servers of a new bank, or of a new cluster, on machines, and writes the
// files that each machine needs. split.go decides which split a grow command means, and addservers.go
// which servers a cluster gains.
package deploy
