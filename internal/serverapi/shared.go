package serverapi

import (
	"raftbank/api"
	"raftbank/internal/serverapi/opsapi"
)

// Types that the client returns as the servers send them.
type (
	Account         = api.AccountInfo
	Part            = api.Part
	ShardAudit      = api.ShardAudit
	DatastoreQuery  = opsapi.DatastoreQuery
	Entry           = api.Entry
	Freshness       = api.Freshness
	HashAt          = opsapi.HashAt
	ServerCheck     = opsapi.ServerCheck
	HistoryLine     = api.HistoryLine
	InDoubtTransfer = opsapi.InDoubtTransfer
	BrokenLink      = opsapi.BrokenLink
	LearnerStatus   = api.LearnerStatus
	ReplaceReply    = opsapi.ReplaceReply
	ReplaceRequest  = opsapi.ReplaceRequest
	ServerDatastore = opsapi.ServerDatastore
	ServerStatus    = opsapi.ServerStatus
	ShardTransfer   = api.ShardTransfer
	SplitStatus     = opsapi.SplitStatus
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
