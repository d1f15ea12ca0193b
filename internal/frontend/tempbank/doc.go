// Package tempbank runs a throwaway bank inside this process, for package raftbanktest and "raftbank
// start --temporary". The servers are the real ones, one per cluster.
//
// Their files are in memory, so the end of the process leaves nothing behind, however it ends. Their
// ports are chosen by the system and stay open from then on, so no other program can take them. The
// package reads neither the environment nor a configuration file, and does not serve HTTP.
//
// Read first: Start.
package tempbank
