// Package cli is the command line of raftlab, with one file per command. The commands call the
// other packages under lab to do their work.
//
// Read first: commands in main.go.
package cli
