// Package sandbox runs a throwaway bank as child processes, and injects faults into it. The demo
// and "raftbank bench --spawn" use it.
package sandbox
