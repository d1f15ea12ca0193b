// Package cli is the command line of raftbank: a file for each command, the shell, and the demo.
//
// A command asks the bank (ask), and gives what it has found to answer, which prints it in the App's Format: all of it as one JSON
// value, or text for people and plain rows. Rows go through grid, which fits them to the terminal. Data goes to Out, notes and
// progress to Err. The shell and the demo run the same commands.
//
// A new operation is a file with its command, a line in newRootCmd and one in shellCommands, and its name in tasks. Help texts
// need no line breaks: help.go wraps them. TestCommandReference generates docs/COMMANDS.md from them.
//
// Advice is written as for the system's command line ("raftbank resolve ID"); localCommands gives it the form that works where it
// is read.
//
// Invariants: a command never hides an outcome that it does not know: unknown stays unknown, with the id and the command that
// settles it. With JSON output a run prints exactly one value on Out, failures too (jsonl: one value per line). Nothing here
// decides anything about money.
//
// Read first: App in app.go, answer in answer.go, then balance.go as an example.
package cli
