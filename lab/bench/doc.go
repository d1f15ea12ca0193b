// Package bench runs the command "raftbank bench", and formats the tables of the labs.
package bench
