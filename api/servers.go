package api

import "time"

// DatastoreQuery selects rows; the newest Limit of those that match are returned, all with 0.
// A server returns at most 2048 rows for one request, and looks for an account in at most 16,384;
// the client asks for further pages.
type DatastoreQuery struct {
	Limit   int    `json:"limit"`             // 0: no limit
	From    uint64 `json:"from,omitempty"`    // lowest index
	Before  uint64 `json:"before,omitempty"`  // rows below this row number only, for paging; 0: all
	ID      string `json:"id,omitempty"`      // one transfer
	Account string `json:"account,omitempty"` // transfers that touch it
}

// ServerDatastore is what one server has committed and applied.
type ServerDatastore struct {
	Server     int     `json:"server"`
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Up         bool    `json:"up"`
	Note       string  `json:"note,omitempty"` // why rows are missing
	FirstIndex uint64  `json:"first_index"`    // of the oldest matching row; with an account: of the oldest one found
	Total      uint64  `json:"total"`          // rows that match; with an account: those found
	Truncated  uint64  `json:"truncated"`      // rows known to match and left out
	Next       uint64  `json:"next,omitempty"` // rows below this one were not looked at: ask for Before of it; absent: all were
	Entries    []Entry `json:"entries"`        // oldest first
}

// Datastore is what every server has committed.
type Datastore struct {
	Servers []ServerDatastore `json:"servers"`
	Error   *Error            `json:"error,omitempty"`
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

// InDoubtShard says how far one cluster's part of the list can be relied on.
type InDoubtShard struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Leader  *int   `json:"leader"` // the leader whose list it is; null: no leader answered
	Server  *int   `json:"server"` // whose list it is; null: no server answered
	Total   int    `json:"total"`  // unfinished transfers there; the list may hold fewer
}

// InDoubt is every unfinished cross-shard transfer of the bank.
type InDoubt struct {
	Transfers []InDoubtTransfer `json:"transfers"`
	Shards    []InDoubtShard    `json:"shards"`
	Error     *Error            `json:"error,omitempty"`
}

// ServerExplain is what one server knows of a transfer.
type ServerExplain struct {
	Server  int     `json:"server"`
	Shard   int     `json:"shard"`
	Cluster string  `json:"cluster"`
	Role    string  `json:"role"`
	Up      bool    `json:"up"`
	State   string  `json:"state"` // none, prepared, committed, aborted, moved
	Reason  string  `json:"reason,omitempty"`
	Entries []Entry `json:"entries"`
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
	Servers []int  `json:"servers"` // that have applied it
}

// Explain is a transfer's way through all servers.
type Explain struct {
	Events  []ExplainEvent  `json:"events"`
	Servers []ServerExplain `json:"servers"`
}

// ReplaceRequest asks for the next step of replacing a server whose directory is lost.
type ReplaceRequest struct {
	Server int `json:"server"`
	// Attempt is a number that whoever asks draws once, and repeats with every step: done is then said only of a member
	// that has been alive since the first of them.
	Attempt uint64 `json:"attempt"`
	// Force replaces a server that is alive.
	Force bool `json:"force"`
}

// ReplaceReply says how far a replacement is.
type ReplaceReply struct {
	Server int `json:"server"`
	// Leader is the server that leads, 0 if it is not known. The others take no step, and name no phase.
	Leader int    `json:"leader"`
	Phase  string `json:"phase,omitempty"` // of raftgroup.Replacement
	// Percent of the checkpoint, or of the log, that the new incarnation has.
	Percent int `json:"percent"`
	// Obstacle says, for people, why the leader cannot reach the server: its address differs from this
	// client's, or the server is running and does not answer there.
	Obstacle string `json:"obstacle,omitempty"`
}

// Phases of a replacement, in their order.
const (
	ReplaceWaiting   = "waiting"   // for the server's new process
	ReplaceRemoved   = "removed"   // the old incarnation is no member any more
	ReplaceLearner   = "learner"   // the new incarnation gets the log, and does not vote
	ReplaceStreaming = "streaming" // it fetches a checkpoint
	ReplacePromoted  = "promoted"  // it votes: done
)

// BackupOptions say how a backup is taken.
type BackupOptions struct {
	Version string // of this program, for the record
	// Progress is called now and then with the rows that are copied, and how many there are to copy. May be nil.
	Progress func(done, of uint64)
	// SkipListing relies on the store's record of its last backup instead of listing its files, so
	// that the cost does not grow with their number. The backup then does not notice and replace
	// files that have been deleted: leave it off for the first of a series, and now and then.
	SkipListing bool
	// SigningKeyFile and CheckpointDir are both set or both empty. With them, the backup writes a
	// signed checkpoint of each cluster's history to that directory, for an auditor. The command
	// "raftbank backup keygen" creates the key.
	SigningKeyFile, CheckpointDir string
}

// Backup is a backup that was taken.
type Backup struct {
	Dir    string    `json:"dir"`
	Point  string    `json:"point"` // its name: the time of the cut
	Time   time.Time `json:"time"`
	Bank   string    `json:"bank"`
	Cut    uint32    `json:"cut"`      // the audit's number
	Rows   uint64    `json:"rows"`     // of history, in all clusters
	New    uint64    `json:"new_rows"` // copied now; the others were there
	Bytes  int64     `json:"bytes"`    // written now
	Totals []Total   `json:"totals"`   // what customers and bank held
	// Noted says that the clusters keep the time in their logs, for status and metrics.
	Noted bool `json:"noted"`
	// Checkpoints are the names of the files that were written to BackupOptions.CheckpointDir.
	Checkpoints []string `json:"checkpoint_files,omitempty"`
	// Recopied counts the rows of New that an earlier backup had stored, but whose files were gone.
	Recopied uint64 `json:"recopied_rows,omitempty"`
	// Recipients has each set of public keys for which files of an encrypted location were written.
	// A restore needs one secret key of every set. An empty set stands for unknown keys.
	Recipients [][]string `json:"recipients,omitempty"`
}
