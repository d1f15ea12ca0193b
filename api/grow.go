package api

// Split describes a new cluster, which takes over half of the accounts of an existing one.
type Split struct {
	Parent  int           `json:"parent"`  // the number of the cluster that is split
	Child   int           `json:"child"`   // the number of the new cluster; higher than all others
	Servers []SplitServer `json:"servers"` // of the new cluster: 1, 3 or 5
}

// SplitServer is a server of a new cluster.
type SplitServer struct {
	Server int    `json:"server"` // a number that no other server has
	Addr   string `json:"addr"`   // host:port
}

// GrowStage says how far a split is.
type GrowStage string

// Stages of a split, in their order. It can be cancelled until GrowHandover.
const (
	GrowNotStarted GrowStage = "not_started"
	GrowPlanned    GrowStage = "planned"    // the bank has recorded the plan
	GrowCopying    GrowStage = "copying"    // the new servers copy the parent's data
	GrowHandover   GrowStage = "handover"   // the accounts have moved, and the new cluster elects its leader
	GrowAnnouncing GrowStage = "announcing" // the new cluster serves, and the others get the new placement table
	GrowDone       GrowStage = "done"
	GrowCancelled  GrowStage = "cancelled"
)

// Growth is the state of a split.
type Growth struct {
	Split
	Stage GrowStage `json:"stage"` // not_started, planned, copying, handover, announcing, done or cancelled
	// Placement is the version of the placement table after the split; 0 before the split is
	// planned.
	Placement int `json:"placement_version,omitempty"`
	// Percent is how much of the parent's data the slowest new server has, while copying.
	Percent int `json:"percent,omitempty"`
	// Learners are the new servers, while copying and during the handover.
	Learners []LearnerStatus `json:"learners,omitempty"`
	// Waiting says what the split is waiting for, such as "servers 10, 11 to start".
	Waiting string `json:"waiting,omitempty"`
	// AlreadyDone says that the split was finished before the call.
	AlreadyDone bool `json:"already_done,omitempty"`
}

// LearnerStatus is the progress of a new cluster's server.
type LearnerStatus struct {
	Server int    `json:"server"`
	Addr   string `json:"addr"`
	// Phase is waiting, streaming, learner, caught_up or promoted. It is absent if it is not known:
	// only the parent's leader and the server itself know it.
	Phase   string `json:"phase,omitempty"`
	Percent int    `json:"percent"` // of the parent's checkpoint while streaming, then of its log
	Behind  uint64 `json:"behind"`  // log entries of the parent that the server lacks
	Note    string `json:"note,omitempty"`
}
