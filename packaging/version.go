//go:build ignore

// This program prints its version, for version.sh.
package main

import (
	"fmt"

	"raftbank/internal/support/buildinfo"
)

func main() { fmt.Println(buildinfo.Version()) }
