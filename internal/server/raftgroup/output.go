package raftgroup

import (
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Send is a message that leaves. Server is a peer; if it is 0, Conn is a client's connection.
type Send struct {
	Server  shard.ServerID
	Conn    uint64
	Message wire.Message
}

// Event levels, equal to those of log/slog.
const (
	LevelDebug = -4
	LevelInfo  = 0
	LevelWarn  = 4
	LevelError = 8
)

// EventKey is the log attribute that identifies an event, whatever its message says.
const EventKey = "event"

// Values of EventKey.
const (
	EventWaiting        = "waiting"           // a starting server cannot join its cluster yet
	EventWaitingForPeer = "waiting_for_peers" // the same, because some of its peers have not answered
	EventLostMajority   = "lost_majority"
	EventInDoubt        = "log_in_doubt" // the log may lack entries that the server has acknowledged
	EventJoined         = "joined"
	EventElected        = "elected"
	EventFollowing      = "following"
	EventDeposed        = "deposed"
	EventFetching       = "fetching_checkpoint"
	EventSplit          = "split"           // a new server has applied the SPLIT that makes its cluster
	EventUnplanned      = "split_cancelled" // the parent has no plan for this new server any more
)

// Event is something that a log should tell. Attrs alternate keys and values.
type Event struct {
	Level int
	Text  string
	Attrs []any
}

// Output is what a turn wants done.
type Output struct {
	Sends     []Send
	HardState *raftpb.HardState // nil: unchanged
	Entries   []*raftpb.Entry
	Sync      bool // the write must be durable before Persisted is called
	Events    []Event
	Fatal     error // the process must stop: cause and remedy
	// Mark says that a synced mark block must follow the log's last block before Sends leave. A term
	// or vote that others rely on is then never in the last block, which a start may discard.
	Mark bool
	// DoubtEnded says that later starts need no Options.DoubtTerm.
	DoubtEnded bool
	// Pause names clients' connections, some more than once, whose questions were refused: nothing more should be read from them
	// before the next tick.
	Pause []uint64
	// Install says that Options.Intake is complete and goes on disk now: see Group.StillBehind.
	Install bool
	// Revoked, if not nil, has the ledger.Revocation.Text of every revocation.
	Revoked []string
	// Placement, if not nil, replaces the last one. The first output of a replica has it.
	Placement *Placement
	// Alarm, if not "", is to be kept on disk and given to every later start: data was lost.
	Alarm string
}

// Placement is the applied placement table, and the new servers of the plan that the shard is working on.
type Placement struct {
	Table   txn.Table
	Planned []shard.Server
}

// Send adds a message to another server.
func (o *Output) Send(to shard.ServerID, m wire.Message) {
	o.Sends = append(o.Sends, Send{Server: to, Message: m})
}

// Event adds something for the log.
func (o *Output) Event(level int, text string, attrs ...any) {
	o.Events = append(o.Events, Event{Level: level, Text: text, Attrs: attrs})
}

// Fail stops the process; the first cause counts.
func (o *Output) Fail(err error) {
	if err != nil && o.Fatal == nil {
		o.Fatal = err
	}
}

// Take returns the output and begins a new one.
func (o *Output) Take() Output {
	taken := *o
	*o = Output{}
	return taken
}

// Empty reports whether there is nothing to do.
func (o *Output) Empty() bool {
	return len(o.Sends) == 0 && len(o.Events) == 0 && o.Fatal == nil && !o.Install && o.Revoked == nil
}
