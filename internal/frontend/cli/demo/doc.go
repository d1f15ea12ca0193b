// Package demo runs the scripted tour of "raftbank demo", and gives the web console its fault
// buttons, its scenes and its background load.
package demo
