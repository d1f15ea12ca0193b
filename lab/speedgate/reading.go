package main

import "runtime"

// A reading has a process's totals at one moment.
type reading struct {
	// Fork is the id of the process under which cachegrind has saved the instructions so far.
	Fork           int
	Allocations    uint64
	AllocatedBytes uint64
	WrittenBytes   uint64 // written by the replica to its disk and its request log
	ReceivedBytes  uint64 // received by the replica from the client
	Deliveries     uint64 // pieces in which those bytes have arrived
	FileReads      uint64 // by the replica
}

// A report is what a counted process prints when it ends.
type report struct {
	Begin, End reading
	Digest     string // identifies the workload; only the client has it
}

func (m *reading) take() (err error) {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	m.Allocations, m.AllocatedBytes = stats.Mallocs, stats.TotalAlloc
	m.Fork, err = saveInstructions()
	return err
}
