package supervisor

import "runtime"

// ServerProcs returns the GOMAXPROCS for each of a number of servers that share this machine, or 0
// to leave it to Go. If they outnumber the cores, more threads per server only take turns. A
// GOMAXPROCS that the user has set takes precedence, which the caller checks.
func ServerProcs(servers int) int {
	if servers > runtime.NumCPU() {
		return 1
	}
	return 0
}
