// Package demo runs the scripted tour of "raftbank demo", and gives the web console its fault
// buttons and background load.
package demo
