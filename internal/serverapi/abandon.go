package serverapi

import "raftbank/internal/core/shard"

// AbandonRequest asks a server without a leader to stop waiting for absent servers of its cluster.
type AbandonRequest struct {
	Servers []shard.ServerID `json:"servers"`
}

// AbandonReply answers an AbandonRequest.
type AbandonReply struct {
	// Removed says that the answering server leads, and that none of the servers is a voter any more.
	Removed bool `json:"removed"`
}
