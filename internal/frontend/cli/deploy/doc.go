// Package deploy places the servers of a new bank on machines, and writes the files that each
// machine needs.
package deploy
