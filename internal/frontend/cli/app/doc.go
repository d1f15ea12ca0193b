// Package app has what several packages of commands share. It defines no command.
//
// A command is a function that takes the App. It queries the bank with Ask, and passes the result to
// Answer, which prints it in the App's format: as one JSON value, or as text and rows. Data goes to
// Out, and notes and progress go to Err. The shell and the demo run the same commands. Write advice
// as it is typed on the system's command line ("raftbank resolve ID"); localCommands translates it
// for the shell.
//
// Invariants: an unknown outcome is always reported as unknown, with the id and the command that
// resolves it. With -o json, a run prints exactly one value on Out, even if it fails. No command
// decides anything about money.
//
// Read first: App in app.go, Answer in answer.go, and accountcmd/balance.go as an example.
package app
