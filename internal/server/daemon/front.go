package daemon

import (
	"encoding/json"
	"fmt"
	"sync/atomic"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// network is what front needs of the transport.
type network interface {
	Send(es ...transport.Envelope)
	SetFaults(transport.Faults) error
	Addresses() shard.Addresses
}

// front takes what arrives on connections, on their own goroutines: it answers what needs no
// replica and puts the rest into the inbox.
type front struct {
	inbox *inbox
	net   network
	// closedText is why requests are refused; nil once the server takes input.
	closedText atomic.Pointer[string]
}

// newFront returns a front that refuses requests with text until open.
func newFront(net network, text string) *front {
	f := &front{inbox: newInbox(), net: net}
	f.closedText.Store(&text)
	return f
}

// open lets requests through to the server.
func (f *front) open() { f.closedText.Store(nil) }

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
	} else if text := f.closedText.Load(); text != nil {
		reply.Status, reply.Text = wire.StatusNotReady, *text
	} else if f.inbox.putClient(conn, token, m) {
		return
	} else {
		reply.Status, reply.Text = wire.StatusBusy, "too many requests are waiting"
	}
	f.net.Send(transport.Envelope{Conn: conn, Message: &reply})
}

// fault changes the faults of this server's transport.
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
