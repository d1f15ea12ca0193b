package daemon

import (
	"raftbank/internal/network/transport"
	"raftbank/internal/server/raftgroup"
)

// EventKey is the log attribute that identifies an event, whatever its message says.
const EventKey = raftgroup.EventKey

// Values of EventKey in a server's log.
const (
	EventWaiting        = raftgroup.EventWaiting
	EventWaitingForPeer = raftgroup.EventWaitingForPeer
	EventJoined         = raftgroup.EventJoined
	EventElected        = raftgroup.EventElected
	EventFollowing      = raftgroup.EventFollowing
	EventDeposed        = raftgroup.EventDeposed
	EventFetching       = raftgroup.EventFetching
	EventPeerUp         = transport.EventPeerUp
	EventPeerDown       = transport.EventPeerDown
	EventContradiction  = "configuration_contradicts_log"
	EventPossibleLoss   = "possible_loss"
	EventSplitStage     = "split_stage"
	EventStopping       = "stopping"
)
