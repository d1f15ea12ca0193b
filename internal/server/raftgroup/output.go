package raftgroup

import (
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Send is an outgoing message. It goes to the peer Server or, if Server is 0, to the client
// connection Conn.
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
	EventSplit          = "split"           // a new server has applied the SPLIT that creates its cluster
	EventUnplanned      = "split_cancelled" // the parent's plan no longer includes this new server
)

// Event is a line for the server's log. Attrs alternates keys and values, as in log/slog.
type Event struct {
	Level int
	Text  string
	Attrs []any
}

// Output collects the effects of a turn, which the caller carries out. Package replica adds to the
// same Output.
type Output struct {
	Sends     []Send
	HardState *raftpb.HardState // nil if unchanged
	Entries   []*raftpb.Entry
	Sync      bool // the write must be durable before Persisted is called
	Events    []Event
	Fatal     error // if set, the process must stop; the text gives the cause and the remedy
	// Mark requires the caller to append and sync a mark block, a log block without entries, before
	// it sends Sends. A term or vote that other servers rely on is then never in the log's last
	// block, which a restart may discard.
	Mark bool
	// DoubtEnded is set when the server is no longer in doubt (see doubt.go). Later starts need no
	// Options.DoubtTerm.
	DoubtEnded bool
	// PossibleLoss, if not nil, is newly raised. The caller must tell the operator.
	PossibleLoss *PossibleLoss
	// Pause lists the client connections whose queries were refused, possibly with duplicates. The
	// caller should stop reading from them until the next tick.
	Pause []uint64
	// Install is set when Options.Intake has a complete checkpoint, which the caller should now
	// install (see Group.StillBehind).
	Install bool
	// Revoked, if not nil, has the ledger.Revocation.Text of every revocation.
	Revoked []string
	// Placement, if not nil, replaces the previous one. It is set in a replica's first output.
	Placement *Placement
	// Alarm, if not "", is a newly raised lost data alarm. The caller must store it on disk, and
	// pass it to every later start as Options.Alarm.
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

// Event adds a line for the server's log.
func (o *Output) Event(level int, text string, attrs ...any) {
	o.Events = append(o.Events, Event{Level: level, Text: text, Attrs: attrs})
}

// Fail records an error that stops the process. It ignores nil, and keeps only the first error.
func (o *Output) Fail(err error) {
	if err != nil && o.Fatal == nil {
		o.Fatal = err
	}
}

// Take returns the collected output and resets o.
func (o *Output) Take() Output {
	taken := *o
	*o = Output{}
	return taken
}

// Empty reports whether there is nothing to do.
func (o *Output) Empty() bool {
	return len(o.Sends) == 0 && len(o.Events) == 0 && o.Fatal == nil && !o.Install && o.Revoked == nil && o.PossibleLoss == nil
}
