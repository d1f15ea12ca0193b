package api

// ServerStatus is what one server reports about itself.
type ServerStatus struct {
	Server   int    `json:"server"`
	Addr     string `json:"addr"`
	Shard    int    `json:"shard"`
	Role     string `json:"role"`
	Leader   *int   `json:"leader"`
	Term     uint64 `json:"term"`
	Commit   uint64 `json:"commit"`
	Applied  uint64 `json:"applied"`
	Prepared int    `json:"prepared"`
	Hash     string `json:"hash"` // the state hash at Applied
	Up       bool   `json:"up"`
	Note     string `json:"note,omitempty"` // why it is not serving
	Version  string `json:"version,omitempty"`
	BackupNs int64  `json:"backup_ns,omitempty"` // the time of the last backup, by the clock of its client
	Level    uint32 `json:"level,omitempty"`     // the format level of the shard's log and checkpoints
	MaxLevel uint32 `json:"max_level,omitempty"` // the highest level that it supports; 0 for version 0.1
	// TimeAheadNs is how far the cluster's time is ahead of its servers' clocks, which happens after
	// a wrong clock was followed. Only leaders report it, and only above 5 s.
	TimeAheadNs int64 `json:"time_ahead_ns,omitempty"`
	// ClockJumpNs is how far the server's wall clock has jumped without being followed yet.
	ClockJumpNs int64 `json:"clock_jump_ns,omitempty"`
	// DecimalsRecorded says that the shard's log has a table of decimal places.
	DecimalsRecorded bool `json:"decimals_recorded,omitempty"`
	// Counters count events since the process started.
	Counters map[string]uint64 `json:"counters,omitempty"`

	// Cause says why the server is not Up: client.CauseNotServing if it runs but is not ready yet.
	Cause Cause `json:"-"`
	// Detail is Note for a list of servers. With client.CauseUnreachable it is the network error
	// alone; for a server that runs it is a sentence that names the server once.
	Detail string `json:"-"`
}

// Cause identifies why a request got no answer. The client determines it, so its values are
// constants of package client.
type Cause string

// HashAt is the hash of a replica's state, and of its history, at a log index.
type HashAt struct {
	Index uint64 `json:"index"`
	State string `json:"state"`
	Chain string `json:"chain"`
}

// ReplaceRequest asks a cluster's leader for the next step of replacing a server that has lost its
// data directory.
type ReplaceRequest struct {
	Server int `json:"server"`
	// Attempt is a random number that the caller draws once and repeats with every step. The
	// replacement is reported as done only if the new server has been alive since the first step.
	Attempt uint64 `json:"attempt"`
	// Force replaces a server even though it is alive.
	Force bool `json:"force"`
}

// ReplaceReply reports the progress of a replacement.
type ReplaceReply struct {
	Server int `json:"server"`
	// Leader is the cluster's leader, or 0 if it is not known. Other servers take no step and report
	// no phase.
	Leader int    `json:"leader"`
	Phase  string `json:"phase,omitempty"` // client.ReplaceWaiting to client.ReplacePromoted
	// Percent is how much of the checkpoint, or of the log, the new server has.
	Percent int `json:"percent"`
}
