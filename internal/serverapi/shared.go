package serverapi

import "raftbank/api"

// Types that the client returns as the servers send them.
type (
	Account         = api.AccountInfo
	Part            = api.Part
	DatastoreQuery  = api.DatastoreQuery
	Entry           = api.Entry
	Freshness       = api.Freshness
	HashAt          = api.HashAt
	ServerCheck     = api.ServerCheck
	HistoryLine     = api.HistoryLine
	InDoubtTransfer = api.InDoubtTransfer
	BrokenLink      = api.BrokenLink
	LearnerStatus   = api.LearnerStatus
	ReplaceReply    = api.ReplaceReply
	ReplaceRequest  = api.ReplaceRequest
	ServerDatastore = api.ServerDatastore
	ServerStatus    = api.ServerStatus
	ShardTransfer   = api.ShardTransfer
	SplitStatus     = api.SplitStatus
	Total           = api.Total
	Hold            = api.HoldInfo
)

// Results of a HistoryLine.
const (
	LineOpening   = api.LineOpening
	LinePosted    = api.LinePosted
	LineReserved  = api.LineReserved
	LineAnnounced = api.LineAnnounced
	LineReleased  = api.LineReleased
	LineHeld      = api.LineHeld
	LineHoldEnded = api.LineHoldEnded
)
