package api

import public "raftbank/api"

// Types that the client returns as the servers send them.
type (
	Account         = public.AccountInfo
	Part            = public.Part
	DatastoreQuery  = public.DatastoreQuery
	Entry           = public.Entry
	Freshness       = public.Freshness
	HashAt          = public.HashAt
	HistoryLine     = public.HistoryLine
	InDoubtTransfer = public.InDoubtTransfer
	BrokenLink      = public.BrokenLink
	LearnerStatus   = public.LearnerStatus
	ReplaceReply    = public.ReplaceReply
	ReplaceRequest  = public.ReplaceRequest
	ServerDatastore = public.ServerDatastore
	ServerStatus    = public.ServerStatus
	ShardTransfer   = public.ShardTransfer
	SplitStatus     = public.SplitStatus
	Total           = public.Total
	Hold            = public.HoldInfo
)

// Results of a HistoryLine.
const (
	LineOpening   = public.LineOpening
	LinePosted    = public.LinePosted
	LineReserved  = public.LineReserved
	LineAnnounced = public.LineAnnounced
	LineReleased  = public.LineReleased
	LineHeld      = public.LineHeld
	LineHoldEnded = public.LineHoldEnded
)
