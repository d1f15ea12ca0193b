package main

import (
	"fmt"

	"raftbank/internal/support/buildinfo"
)

func main() { fmt.Println(buildinfo.Version()) }
