package opsapi

import (
	"time"

	"raftbank/api"
)

// DatastoreQuery selects rows of a server's history. The result has the newest Limit rows that
// match. A server returns at most 2048 rows per request, and searches at most 16,384 for an
// account; the client requests further pages as needed.
type DatastoreQuery struct {
	Limit   int    `json:"limit"`             // 0 means no limit
	From    uint64 `json:"from,omitempty"`    // the lowest log index
	Before  uint64 `json:"before,omitempty"`  // only rows below this position, for paging; 0 means all
	ID      string `json:"id,omitempty"`      // only the rows of this transfer
	Account string `json:"account,omitempty"` // only the transfers that involve this account
}

// ServerDatastore has the rows that one server has applied and that match a DatastoreQuery.
type ServerDatastore struct {
	Server     int         `json:"server"`
	Shard      int         `json:"shard"`
	Cluster    string      `json:"cluster"`
	Up         bool        `json:"up"`
	Note       string      `json:"note,omitempty"` // why rows are missing
	FirstIndex uint64      `json:"first_index"`    // the log index of the oldest match; with an account, of the oldest one found
	Total      uint64      `json:"total"`          // the number of matching rows; with an account, of those found
	Truncated  uint64      `json:"truncated"`      // the number of rows that are known to match but were left out
	Next       uint64      `json:"next,omitempty"` // if not 0, rows below this one were not searched; pass it as Before to continue
	Entries    []api.Entry `json:"entries"`        // oldest first
}

// Datastore has the rows that the servers have applied.
type Datastore struct {
	Servers []ServerDatastore `json:"servers"`
	Error   *api.Error        `json:"error,omitempty"`
}

// InDoubtTransfer is a prepared transfer that is not finished at a shard.
type InDoubtTransfer struct {
	ID           string `json:"id" doc:"The transfer's key."`
	Shard        int    `json:"shard"`
	Cluster      string `json:"cluster"`
	From         string `json:"from"`
	To           string `json:"to"`
	Amount       string `json:"amount" doc:"The amount of its first part, in minor units."`
	Currency     string `json:"currency,omitempty"`
	Index        uint64 `json:"index"`
	AgeMs        int64  `json:"age_ms" doc:"How long the cluster's leader has known it, in milliseconds."`
	Participants []int  `json:"participants" doc:"The numbers of the clusters that take part."`
}

// InDoubtShard says which server supplied one cluster's part of an InDoubt list. Only a leader's
// list is up to date.
type InDoubtShard struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Leader  *int   `json:"leader"` // the server, if it is the leader; nil if no leader answered
	Server  *int   `json:"server"` // the server that supplied the list; nil if none answered
	Total   int    `json:"total"`  // the cluster's unfinished transfers; the list may have fewer
}

// InDoubt lists the bank's unfinished cross-shard transfers.
type InDoubt struct {
	Transfers []InDoubtTransfer `json:"transfers"`
	Shards    []InDoubtShard    `json:"shards"`
	Error     *api.Error        `json:"error,omitempty"`
}

// ServerExplain is what one server has recorded about a transfer.
type ServerExplain struct {
	Server  int         `json:"server"`
	Shard   int         `json:"shard"`
	Cluster string      `json:"cluster"`
	Role    string      `json:"role"`
	Up      bool        `json:"up"`
	State   string      `json:"state"` // none, prepared, committed, aborted, moved
	Reason  string      `json:"reason,omitempty"`
	Entries []api.Entry `json:"entries"`
}

// ExplainEvent is one line of a transfer's timeline.
type ExplainEvent struct {
	TimeNs  int64  `json:"time_ns"`
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Kind    string `json:"kind"`
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	Servers []int  `json:"servers"` // the servers that have applied the row
}

// Explain is the timeline of one transfer, merged from the histories of all servers.
type Explain struct {
	Events  []ExplainEvent  `json:"events"`
	Servers []ServerExplain `json:"servers"`
	// Obstacles has, by server, the reasons of those that said why they cannot answer.
	Obstacles map[int]string `json:"-"`
}

// ReplaceRequest asks for the next step of replacing a server that has lost its data directory.
type ReplaceRequest struct {
	Server int `json:"server"`
	// Attempt identifies one run of the replacement. Choose a random number, and send it with every
	// step. The leader reports ReplacePromoted only for a member that has been alive since the
	// first request with this number.
	Attempt uint64 `json:"attempt"`
	// Force replaces the server even if it is still running.
	Force bool `json:"force"`
}

// ReplaceReply reports the progress of a replacement.
type ReplaceReply struct {
	Server int `json:"server"`
	// Leader is the cluster's leader, or 0 if it is not known. Only the leader takes a step, so the
	// reply of another server has no Phase.
	Leader int    `json:"leader"`
	Phase  string `json:"phase,omitempty"` // waiting, removed, learner, streaming or promoted
	// Percent is how much of the checkpoint, or of the log, the new process has received.
	Percent int `json:"percent"`
	// Obstacle says, for people, why the leader cannot reach the server: its address differs from this
	// client's, or the server is running and does not answer there.
	Obstacle string `json:"obstacle,omitempty"`
}

// Phases of a replacement, in their order.
const (
	ReplaceWaiting   = "waiting"   // the leader waits for the server's new process
	ReplaceRemoved   = "removed"   // the server with the lost data directory is no longer a member
	ReplaceLearner   = "learner"   // the new process receives the log, and does not vote
	ReplaceStreaming = "streaming" // it fetches a checkpoint
	ReplacePromoted  = "promoted"  // it is a voter, and the replacement is complete
)

// BackupOptions say how a backup is taken.
type BackupOptions struct {
	Version string // the version of the calling program, which the backup records
	// Progress, if not nil, is called periodically with the number of rows copied so far and the
	// number to copy.
	Progress func(done, of uint64)
	// SkipListing relies on the store's record of its last backup instead of listing its files, so
	// that the cost does not grow with their number. The backup then does not notice or replace
	// files that have been deleted. Leave it off for the first backup of a series, and occasionally
	// afterwards.
	SkipListing bool
	// SigningKeyFile and CheckpointDir are both set or both empty. With them, the backup writes a
	// signed checkpoint of each cluster's history to that directory, for an auditor. The command
	// "raftbank backup keygen" creates the key.
	SigningKeyFile, CheckpointDir string
}

// Backup describes a completed backup.
type Backup struct {
	Dir    string      `json:"dir"`
	Point  string      `json:"point"` // the backup's name, which is the time of the cut
	Time   time.Time   `json:"time"`
	Bank   string      `json:"bank"`
	Cut    uint32      `json:"cut"`      // the number of the audit that took the cut
	Rows   uint64      `json:"rows"`     // the rows of history that it covers, over all clusters
	New    uint64      `json:"new_rows"` // the rows that this call copied; earlier backups had the others
	Bytes  int64       `json:"bytes"`    // the bytes that this call wrote
	Totals []api.Total `json:"totals"`   // the bank's totals at the cut
	// Noted reports whether every cluster has recorded the backup's time in its log, for status and
	// metrics. The backup is valid either way.
	Noted bool `json:"noted"`
	// Checkpoints are the names of the files that were written to BackupOptions.CheckpointDir.
	Checkpoints []string `json:"checkpoint_files,omitempty"`
	// Recopied counts the rows of New that an earlier backup had stored, but whose files were gone.
	Recopied uint64 `json:"recopied_rows,omitempty"`
	// Recipients is set for an encrypted location. It lists each set of public keys for which files
	// there were encrypted. A restore needs one secret key from every set. An empty set stands for
	// unknown keys.
	Recipients [][]string `json:"recipients,omitempty"` // sets of public keys; a restore needs one key of each, and an empty set is unknown
}
