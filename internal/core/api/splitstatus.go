package api

// Stages of a SplitStatus.
const (
	SplitPlanned   = "planned"   // the first cluster has opened the plan
	SplitCopying   = "copying"   // the parent has accepted it, and the learners copy its state
	SplitHandover  = "handover"  // the split is logged, and the new cluster has no leader yet
	SplitCancelled = "cancelled" // the parent removes the learners
)

// Phases of a LearnerStatus, in their order.
const (
	LearnerWaiting   = "waiting"   // the parent's leader does not hear from it
	LearnerStreaming = "streaming" // it fetches a checkpoint
	LearnerFollowing = "learner"   // it gets the log
	LearnerCaughtUp  = "caught_up" // it is ready for the split
	LearnerPromoted  = "promoted"  // it has applied the split, and is a voter of the new cluster
)

// SplitStatus is a split that has been planned and is not finished.
type SplitStatus struct {
	Parent int `json:"parent"` // the cluster that is split
	Child  int `json:"child"`  // the new cluster
	// Stage is planned, copying, handover or cancelled.
	Stage string `json:"stage"`
	// Learners are the servers of the new cluster.
	Learners []LearnerStatus `json:"learners"`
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
