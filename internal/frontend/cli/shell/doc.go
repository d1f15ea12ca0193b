// Package shell reads the lines of the interactive shell or of a script, and translates them into
// raftbank commands. The caller runs the commands.
package shell
