// Package exit defines the exit codes of the command line, and the error that carries one.
package exit
