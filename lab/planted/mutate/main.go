// Command mutate writes the build overlay with the planted bugs to a directory and prints its path.
//
// Run it in the root of the repository:
//
//	go vet -overlay "$(go run ./lab/planted/mutate /tmp/planted)" ./cmd/raftlab
package main

import (
	"fmt"
	"os"

	"raftbank/lab/planted/overlay"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./lab/planted/mutate DIRECTORY")
		os.Exit(2)
	}
	path, err := overlay.Write(".", os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(path)
}
