package daemon

import (
	"encoding/json"
	"fmt"
	"sync/atomic"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/trace"
)

// network is the part of transport.Server that front uses.
type network interface {
	Send(es ...transport.Envelope)
	SetFaults(transport.Faults) error
	Addresses() shard.Addresses
}

// front is the server's transport.Handler, so it runs on the connections' goroutines. It answers
// the requests that do not need the replica, and puts all other messages into the inbox.
type front struct {
	inbox *inbox
	net   network
	trace *trace.Recorder // may be nil
	// closed is the reason for refusing requests during startup. It is nil once open has been
	// called.
	closed atomic.Pointer[wire.Notice]
}

// newFront returns a front that refuses requests, with the notice as the reason, until open is called.
func newFront(net network, notice wire.Notice) *front {
	f := &front{inbox: newInbox(), net: net}
	f.closed.Store(&notice)
	return f
}

// open lets requests through to the server.
func (f *front) open() { f.closed.Store(nil) }

// Peer implements transport.Handler.
func (f *front) Peer(from shard.ServerID, m wire.Message) { f.inbox.putPeer(from, m) }

// ClientClosed implements transport.Handler.
func (f *front) ClientClosed(conn uint64) { f.inbox.putClosed(conn) }

// Client implements transport.Handler.
func (f *front) Client(conn uint64, token string, m wire.Message) {
	reply := wire.Reply{Request: wire.HeaderOf(m).Request}
	if a, ok := m.(*wire.AdminRequest); ok && a.Kind == wire.AdminFault {
		f.fault(a, &reply)
	} else if ok && a.Kind == wire.AdminAddresses {
		reply.Status = wire.StatusOK
		reply.Body, _ = json.Marshal(f.net.Addresses()) // a map of strings
	} else if ok && a.Kind == wire.AdminTrace {
		f.readTrace(a, &reply)
	} else if notice := f.closed.Load(); notice != nil {
		reply = *notice.Reply(reply.Request)
	} else if f.inbox.putClient(conn, token, m) {
		return
	} else {
		reply.Status, reply.Text = wire.StatusBusy, "too many requests are waiting"
	}
	f.net.Send(transport.Envelope{Conn: conn, Message: &reply})
}

// fault handles a wire.AdminFault request, which replaces the faults that the transport injects.
func (f *front) fault(m *wire.AdminRequest, reply *wire.Reply) {
	reply.Status = wire.StatusBadRequest
	var faults transport.Faults
	if err := json.Unmarshal(m.Body, &faults); err != nil {
		reply.Text = fmt.Sprintf("fault request: %v", err)
		return
	}
	if err := f.net.SetFaults(faults); err != nil {
		reply.Text = err.Error()
		return
	}
	reply.Status, reply.Body = wire.StatusOK, m.Body
}

// readTrace handles a wire.AdminTrace request.
func (f *front) readTrace(m *wire.AdminRequest, reply *wire.Reply) {
	reply.Status = wire.StatusBadRequest
	if f.trace == nil {
		reply.Text = "only the servers of raftbank demo record events"
		return
	}
	var from trace.Cursor
	if err := json.Unmarshal(m.Body, &from); err != nil {
		reply.Text = fmt.Sprintf("trace request: %v", err)
		return
	}
	reply.Status = wire.StatusOK
	reply.Body, _ = json.Marshal(f.trace.Read(from)) // it has only numbers and strings
}
