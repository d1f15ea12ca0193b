// Package cli defines the commands of raftbank, one file per command. Its subpackages do the larger
// jobs, and none of them imports it:
//
//   - exit: exit codes, and the error that carries one
//   - output: tables and JSON in the format of -o
//   - bookstable: the company's chart and reports as tables
//   - shell: the interactive shell and scripts
//   - precheck: checks of a transfer that need no server
//   - payrun: running a payment file
//   - deploy: the files that init writes
//   - supervisor: starting and watching server processes
//   - sandbox: a throwaway bank with injected faults
//   - demo: the demo's tour
//
// A command queries the bank with ask, and passes the result to answer, which prints it in the
// App's format: as one JSON value, or as text and rows. Data goes to Out, and notes and progress go
// to Err. The shell and the demo run the same commands.
//
// To add a command, add its file, a line in newRootCmd and in the shell's list of commands, and its
// name in tasks. Help texts need no line breaks. TestCommandReference generates docs/reference/commands.md
// from them. Write advice as it is typed on the system's command line ("raftbank resolve ID");
// localCommands translates it for the shell.
//
// Invariants: an unknown outcome is always reported as unknown, with the id and the command that
// resolves it. With -o json, a run prints exactly one value on Out, even if it fails. No code here
// decides anything about money.
//
// Read first: App in app.go, answer in answer.go, and balance.go as an example.
package cli
