package opsapi

import (
	"fmt"

	"raftbank/api"
)

// StorageStatus is what a server knows about damage to its stored data, and the progress of its
// scrub, the slow background read that looks for damage.
type StorageStatus struct {
	RepairingBlocks int        `json:"repairing_blocks" doc:"Damaged blocks of the history that the server is trying to fetch from another replica."`
	LostBlocks      int        `json:"lost_blocks" doc:"Damaged blocks of the history of which no replica has an intact copy."`
	LostRows        []RowRange `json:"lost_rows,omitempty" doc:"The rows of the lost blocks, as up to 64 ranges."`
	RestartUnsafe   bool       `json:"restart_unsafe,omitempty" doc:"True if a start may need a lost block or a damaged file, so that the server may not serve again once it is stopped."`
	RepairedBlocks  uint64     `json:"repaired_blocks" doc:"Blocks of the history that were repaired since the process started."`
	HistoryDamage   string     `json:"history_damage,omitempty" doc:"Which rows are damaged, and what to do."`
	IndexDamage     string     `json:"index_damage,omitempty" doc:"A damaged file of the id index. The server must be replaced."`
	SearchRebuilds  uint64     `json:"search_rebuilds" doc:"How often the scrub has had a damaged search index rebuilt since the server loaded its data."`

	Scrubbed     bool   `json:"scrubbed" doc:"True if the scrub has completed a pass over the server's data."`
	ScrubAgeMs   int64  `json:"scrub_age_ms" doc:"The time since the last complete pass ended or, if there is none, since the scrub first ran, in milliseconds."`
	Scrubbing    bool   `json:"scrubbing" doc:"True if a pass is under way."`
	ScrubPercent int    `json:"scrub_percent" doc:"How much the pass under way has read."`
	ScrubFailure string `json:"scrub_failure,omitempty" doc:"Why the pass cannot continue at the moment."`

	LogDamage     string `json:"log_damage,omitempty" doc:"A damaged part of the Raft log, which the server is replacing with a checkpoint."`
	FileDamage    string `json:"file_damage,omitempty" doc:"Another file that a start needs and the server cannot repair, such as the key file, and what to do."`
	RepairedFiles uint64 `json:"repaired_files,omitempty" doc:"Repairs of the Raft log and of small files since the process started."`
}

// HasDamagedFiles reports whether there is damage outside the history that may prevent a restart.
func (s *StorageStatus) HasDamagedFiles() bool {
	return s.IndexDamage != "" || s.LogDamage != "" || s.FileDamage != ""
}

// RowRange is consecutive rows of a cluster's history.
type RowRange struct {
	First uint64 `json:"first" doc:"The position of the first row."`
	Last  uint64 `json:"last" doc:"The position of the last row."`
}

// String returns the range as messages name it.
func (s RowRange) String() string {
	if s.First == s.Last {
		return fmt.Sprintf("row %d", s.First)
	}
	return fmt.Sprintf("rows %d to %d", s.First, s.Last)
}

// AwaitingRepair returns the servers with damage that another replica may repair. That replica
// could have the only intact copy, so no server of the cluster should be stopped. The list is empty
// if the cluster has no other replica.
func (c ShardStatus) AwaitingRepair() (servers []int) {
	if len(c.Servers) < 2 {
		return nil
	}
	for i := range c.Servers {
		if s := &c.Servers[i]; s.Storage != nil && s.Storage.RepairingBlocks > 0 {
			servers = append(servers, s.Server)
		}
	}
	return servers
}

// UnsafeToRestart returns the servers whose next start may need a damaged file, or history that no
// replica has.
func (c ShardStatus) UnsafeToRestart() (servers []int) {
	for i := range c.Servers {
		if s := &c.Servers[i]; s.Storage != nil && s.Storage.RestartUnsafe {
			servers = append(servers, s.Server)
		}
	}
	return servers
}

// Problems describes the damage, and a scrub that cannot continue. server is the server's number.
func (s *StorageStatus) Problems(server int) (problems []string) {
	if s.HistoryDamage != "" {
		problems = append(problems, s.HistoryDamage)
	}
	if s.IndexDamage != "" {
		problems = append(problems, fmt.Sprintf("its id index is damaged (%s). If its cluster has other servers, keep them running: stop this one, "+
			"move its data directory aside, start it again, and run raftbank replace %d. "+
			"If it has none, run raftbank backup while the server still runs, and then raftbank restore", s.IndexDamage, server))
	}
	if s.LogDamage != "" {
		problems = append(problems, fmt.Sprintf("its Raft log is damaged (%s). Keep the server running until a checkpoint has replaced that part", s.LogDamage))
	}
	if s.FileDamage != "" {
		problems = append(problems, "it would not start again: "+s.FileDamage)
	}
	if s.ScrubFailure != "" {
		problems = append(problems, "its scrub cannot continue: "+s.ScrubFailure)
	}
	return problems
}

// StorageWarnings describes the storage problems of all servers. Health includes these descriptions.
func (s *Status) StorageWarnings() (warnings []string) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			v := &c.Servers[i]
			if v.Storage == nil {
				continue
			}
			for _, problem := range v.Storage.Problems(v.Server) {
				warnings = append(warnings, fmt.Sprintf("server %d of %s: %s", v.Server, c.Cluster, problem))
			}
		}
	}
	return warnings
}

// StorageCheck is the result of CheckStorage.
type StorageCheck struct {
	// OK says that every server has read all its data, and no damage remains.
	OK      bool                 `json:"ok"`
	Servers []ServerStorageCheck `json:"servers"`
	// Error has CodeViolation if damage remains, or else CodeUnavailable if a server was not checked.
	Error *api.Error `json:"error,omitempty"`
}

// ServerStorageCheck is one server's part of a StorageCheck.
type ServerStorageCheck struct {
	Server         int           `json:"server"`
	Cluster        string        `json:"cluster"`
	Result         StorageResult `json:"result"`          // intact, repaired, unchecked or damaged
	Percent        int           `json:"percent"`         // how much of its data the server has read
	RepairedBlocks uint64        `json:"repaired_blocks"` // history blocks that were repaired during the check
	DamagedBlocks  int           `json:"damaged_blocks"`  // history blocks that remain damaged
	SearchRebuilt  bool          `json:"search_rebuilt"`  // its search index was damaged
	Note           string        `json:"note,omitempty"`  // what is damaged, or why it was not checked
	// RepairedFiles counts the repairs of its Raft log and small files during the check.
	RepairedFiles uint64 `json:"repaired_files,omitempty"`
}

// StorageResult is the verdict on one server's data.
type StorageResult string

// Results of a ServerStorageCheck.
const (
	StorageChecking  StorageResult = "checking" // only in reports of progress
	StorageIntact    StorageResult = "intact"
	StorageRepaired  StorageResult = "repaired"  // damage was found, and none remains
	StorageDamaged   StorageResult = "damaged"   // damage remains
	StorageUnchecked StorageResult = "unchecked" // the server is down, or could not finish
)
