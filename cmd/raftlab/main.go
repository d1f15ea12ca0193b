// Command raftlab tests and measures raftbank. It runs simulations, searches for planted bugs,
// checks linearizability, and benchmarks raftbank against other systems.
package main

import (
	"os"

	"raftbank/lab/cli"
)

func main() {
	os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
