package serverapi

// StatusReply is a server's answer to a request for its status.
type StatusReply struct {
	ServerStatus
	// RevocationList is for the client that compares the clusters, and is not shown to users. Only a
	// leader that has caught up sends it, and only in a bank of several clusters.
	RevocationList *RevocationList `json:"revocation_list,omitempty"`
}

// RevocationList describes a cluster's revocations without their ids and names. Times are in Unix
// seconds.
type RevocationList struct {
	Now      int64        `json:"now"`       // by the cluster's clocks
	FirstKey int64        `json:"first_key"` // the leader refuses the tokens of keys with lower ids
	Entries  []Revocation `json:"entries"`   // including those that have expired
}

// Revocation is a ledger.Revocation with a hash in place of its id or name.
type Revocation struct {
	Subject uint64 `json:"subject"`
	Request uint64 `json:"request,omitempty"` // 0 for an id
	Until   int64  `json:"until"`
	MadeAt  int64  `json:"made_at,omitempty"`
	LastKey int64  `json:"last_key,omitempty"`
}
