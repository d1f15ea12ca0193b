// Package supervisor starts server processes and watches them.
//
// Supervisor starts, kills and pauses single processes. Bank uses one to keep all servers of a bank
// running, for "raftbank start", and starts those that "raftbank grow" adds to the configuration.
// No child process outlives its parent.
package supervisor
