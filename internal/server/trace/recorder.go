package trace

import (
	"math"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
)

// maxRequests bounds the requests that are remembered in order to describe their replies.
const maxRequests = 4096

// Recorder records the events of one server. Only the event loop may use it, except for Read. All
// its other methods do nothing on a nil Recorder.
type Recorder struct {
	server int
	ring   ring

	replica *replica.Replica // nil while none is serving
	state   State
	rows    uint64 // history rows that were examined
	// requests has the recent requests in both directions. A request can get several replies, so
	// they are all forgotten together when there are too many.
	requests map[requestKey]Event
	clients  map[uint64]bool // open connections that have sent a recorded request
}

// requestKey identifies a request. Its kind is Sent or Received.
type requestKey struct {
	kind         Kind
	peer         int
	conn, number uint64
}

// NewRecorder returns an empty Recorder.
func NewRecorder(server shard.ServerID) *Recorder {
	return &Recorder{
		server: int(server), ring: ring{process: time.Now().UnixNano()},
		requests: map[requestKey]Event{}, clients: map[uint64]bool{},
	}
}

// Read returns the next events after a cursor. Any goroutine may call it.
func (r *Recorder) Read(from Cursor) Page { return r.ring.read(from) }

func (r *Recorder) add(e Event) {
	e.TimeNs = time.Now().UnixNano()
	e.Server = r.server
	e.State = r.state
	r.ring.add(e)
}

// Observe records how the server's state has changed since the last call. Call it before each step
// of the event loop, so that a change precedes the messages that it causes.
func (r *Recorder) Observe(s *eventloop.Server) {
	if r == nil {
		return
	}
	started := s.Replica() != r.replica
	r.replica = s.Replica()
	if r.replica == nil {
		return
	}
	group := r.replica.Group
	status := group.Status()
	applied, _ := r.replica.State().Applied()
	commit := max(applied, group.ReplaysTo())

	before := r.state
	r.state.Role = status.RoleText()
	if status.Role == raft.StatePreCandidate {
		r.state.Role = "pre-candidate"
	}
	r.state.Term = status.Term
	r.state.WholeTerm = group.Term()
	r.state.Leader = int(status.Leader)
	switch {
	case started:
		r.state.Commit = commit
		r.add(Event{Kind: Started, Entries: r.describeEntries(logTail(s))})
	case r.state.Role != before.Role || r.state.Leader != before.Leader:
		r.add(Event{Kind: Changed, TermRose: r.state.WholeTerm > before.WholeTerm})
	}

	if commit > r.state.Commit {
		e := Event{Kind: Committed, Index: r.state.Commit}
		describeRows(&e, r.replica.State(), r.rows)
		r.state.Commit = commit
		r.add(e)
	}
	r.rows = r.replica.State().RowCount()
}

// logTail returns the last entries of a server's log, or none if they cannot be read.
func logTail(s *eventloop.Server) []*raftpb.Entry {
	first, _ := s.Log().FirstIndex()
	last, _ := s.Log().LastIndex()
	if last < first {
		return nil
	}
	count := min(TailEntries, last-first+1)
	entries, _ := s.Log().Entries(last+1-count, last+1, math.MaxUint64)
	return entries
}

// Wrote records entries that were appended to the log.
func (r *Recorder) Wrote(entries []*raftpb.Entry) {
	if r == nil || r.replica == nil || len(entries) == 0 {
		return
	}
	r.add(Event{Kind: Wrote, Index: entries[0].GetIndex(), Entries: r.describeEntries(entries)})
}

// Receiving records input before the server processes it.
func (r *Recorder) Receiving(inputs []eventloop.Input) {
	if r == nil || r.replica == nil {
		return
	}
	for _, in := range inputs {
		from := Envelope{Peer: int(in.Peer), Conn: in.Conn}
		switch {
		case in.Message != nil:
			r.message(Event{Kind: Received, Envelope: from}, in.Message)
		case r.clients[in.Conn]:
			delete(r.clients, in.Conn)
			r.add(Event{Kind: Closed, Envelope: from})
		}
	}
}

// Sending records messages before they leave. On one machine, a message is therefore always
// recorded as sent before it is recorded as received.
func (r *Recorder) Sending(sends []raftgroup.Send) {
	if r == nil || r.replica == nil {
		return
	}
	for _, s := range sends {
		r.message(Event{Kind: Sent, Peer: int(s.Server), Conn: s.Conn}, s.Message)
	}
}

// message completes and adds e, which has a direction and a peer, if m is a recorded message.
func (r *Recorder) message(e Event, m wire.Message) {
	switch m := m.(type) {
	case *wire.Raft:
		for _, one := range raftgroup.Unpack(m) {
			r.raftMessage(e, one)
		}
	case *wire.Reply:
		key := requestKey{Sent, e.Peer, e.Conn, m.Request}
		if e.Kind == Sent {
			key.kind = Received
		}
		request, known := r.requests[key]
		if known && describeReply(&e, &request, m) {
			r.add(e)
		}
	default:
		if !describeRequest(&e, m, r.replica.State()) {
			return
		}
		if len(r.requests) == maxRequests {
			clear(r.requests)
		}
		r.requests[requestKey{e.Kind, e.Peer, e.Conn, wire.HeaderOf(m).Request}] = e
		if e.Peer == 0 {
			r.clients[e.Conn] = true
		}
		r.add(e)
	}
}

func (r *Recorder) raftMessage(e Event, m *raftpb.Message) {
	if m.GetType() == raftpb.MsgHeartbeat && e.Kind == Sent {
		r.state.Heartbeats++
	}
	if !describeRaft(&e, m) {
		return
	}
	if e.Message == AppendEntries && !e.Reply {
		e.LeaderCommit = m.GetCommit()
		e.Entries = r.describeEntries(m.GetEntries())
	}
	r.add(e)
}

func (r *Recorder) describeEntries(entries []*raftpb.Entry) (list []Entry) {
	var decoded ledger.Entry
	for _, e := range entries[max(0, len(entries)-TailEntries):] {
		entry := Entry{Index: e.GetIndex(), Term: raftgroup.Elections(e.GetTerm()), Kind: OtherEntry}
		switch {
		case len(e.GetData()) == 0:
			entry.Kind = EmptyEntry
		case e.GetType() == raftpb.EntryNormal && decoded.Decode(e.GetData()) == nil:
			describeCommands(&entry, decoded.Commands, r.replica.State())
		}
		list = append(list, entry)
	}
	return list
}
