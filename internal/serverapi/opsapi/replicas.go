package opsapi

import "raftbank/api"

// ReplicaBalance is an account as one replica has applied it.
type ReplicaBalance struct {
	Server     int    `json:"server"`
	Role       string `json:"role"` // leader, follower, candidate or unknown
	Term       uint64 `json:"term"`
	Applied    uint64 `json:"applied"`
	Behind     uint64 `json:"behind"` // log entries behind the most advanced replica that answered
	Balance    string `json:"balance"`
	Available  string `json:"available"`
	PendingIn  string `json:"pending_in"`
	PendingOut string `json:"pending_out"`
	Up         bool   `json:"up"`
}

// Balance is the result of Replicas: a strong read of an account, and each replica's copy of
// it.
type Balance struct {
	Account    string           `json:"account"`
	Name       string           `json:"name,omitempty"`
	Shard      int              `json:"shard"`
	Cluster    string           `json:"cluster"`
	Currency   string           `json:"currency,omitempty"`
	State      api.AccountState `json:"state,omitempty"`
	Version    uint32           `json:"version,omitempty"`
	Balance    string           `json:"balance"`
	Available  string           `json:"available"`
	Held       string           `json:"held,omitempty"`
	CreditLine string           `json:"credit_line,omitempty"`
	PendingIn  string           `json:"pending_in"`
	PendingOut string           `json:"pending_out"`
	Strong     bool             `json:"strong"` // if false, the strong read failed, and the amounts are the most advanced replica's
	Replicas   []ReplicaBalance `json:"replicas"`
	Error      *api.Error       `json:"error,omitempty"`
	// Shortfall and MaxBalance are as in client.AccountBalance.
	Shortfall  api.Amount `json:"shortfall,omitzero"`
	MaxBalance string     `json:"max_balance,omitempty"`
}
