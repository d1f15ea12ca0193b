package serverapi

// Stages of a SplitStatus.
const (
	SplitPlanned   = "planned"   // the first cluster has opened the plan
	SplitCopying   = "copying"   // the parent has accepted it, and the learners copy its state
	SplitHandover  = "handover"  // the split is logged, and the new cluster has no leader yet
	SplitCancelled = "cancelled" // the parent removes the learners
)

// The first phases of a LearnerStatus, in their order. Package raftgroup names the later ones.
const (
	LearnerWaiting   = "waiting"   // the parent's leader has no contact with it
	LearnerStreaming = "streaming" // it fetches a checkpoint
	LearnerFollowing = "learner"   // it gets the log
)
