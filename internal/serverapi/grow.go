package serverapi

// Steps of a GrowRequest. Each may be repeated, and each is answered by a cluster's leader.
const (
	// GrowStatus changes nothing. Its Plan is optional.
	GrowStatus = "status"
	// GrowOpen asks the first cluster to open a plan for Plan's version, parent, child and servers.
	GrowOpen = "open"
	// GrowAccept gives the parent the plan that the first cluster has opened, with its certificate.
	GrowAccept = "accept"
	// GrowCancel asks the parent never to carry out that plan. It is refused after the split.
	GrowCancel = "cancel"
	// GrowClose gives the first cluster the plan that the parent has cancelled, with its certificate.
	GrowClose = "close"
)

// Phases of a plan on its parent.
const (
	GrowLearning  = "learning"  // the new servers copy the parent's state as learners
	GrowHandover  = "handover"  // the split is logged; the parent feeds the new servers until they have a leader
	GrowDone      = "done"      // the parent has removed the learners
	GrowCancelled = "cancelled" // the split will never happen under this number
)

// GrowRequest is one step of adding a cluster (docs/internals/protocol/splits.md).
type GrowRequest struct {
	Step string `json:"step"`
	Plan Plan   `json:"plan"`
}

// Plan is a split that the first cluster has numbered.
type Plan struct {
	Number  uint32       `json:"number"`
	Version uint32       `json:"version"` // of the placement table after the split
	Parent  int          `json:"parent"`
	Child   int          `json:"child"`
	Servers []PlanServer `json:"servers"` // of the child, sorted by id
	// Certificate proves that the plan was opened or, from its parent, that it was cancelled.
	Certificate []byte `json:"certificate,omitempty"`
}

// PlanServer is a server of the new cluster.
type PlanServer struct {
	ID   int    `json:"id"`
	Addr string `json:"addr"`
}

// GrowReply is a cluster's state after a step, read linearizably.
type GrowReply struct {
	Version uint32 `json:"version,omitempty"` // of the cluster's placement table
	// Open is the open plan, with its certificate. Only the first cluster has one.
	Open *Plan `json:"open,omitempty"`
	// Plan and Phase describe the plan in the request. If the request has none, they describe the
	// plan that the cluster is working on. They are absent unless the cluster is the plan's parent
	// and has seen it. Plan has a certificate if Phase is GrowCancelled.
	Plan  *Plan  `json:"plan,omitempty"`
	Phase string `json:"phase,omitempty"`
}
