// Package cli builds the tree of raftbank's commands, and runs a command line on it. It also has the
// help, completion and suggestions.
//
// The commands are in the subpackages whose names end in cmd, and app has what they share.
// docs/internals/architecture.md lists them. The other subpackages need no App:
//
//   - exit: exit codes, and the error that carries one
//   - output: tables and JSON in the format of -o
//   - bookstable: the company's chart and reports as tables
//   - shell: the interactive shell and scripts
//   - precheck: checks of a transfer that need no server
//   - deploy: the files that init writes, and the paths and ports of a local bank
//   - supervisor: starting and watching server processes
//   - sandbox: a throwaway bank with injected faults
//   - demo and scenes: the demo's tour, and its replay in the console
//
// To add a command, add its file to the package of its task, a line in NewRootCmd and in the shell's
// list of commands, and its name in tasks. Help texts need no line breaks. TestCommandReference
// generates docs/reference/commands.md from them.
//
// Read first: Run in root.go, and then package app.
package cli
