package cli

import (
	"bufio"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/lab/fixtures/sessiontest"
)

// bankTime is what the clocks of new memServers show.
var bankTime = time.Date(2026, 5, 3, 16, 3, 7, 0, time.UTC)

// memServers are the nine servers of the default topology, with the real ledgers of sessiontest.
// Clients reach them through pipes, so they use no port and work in a synctest bubble.
type memServers struct {
	stopped []shard.ServerID // these refuse connections
	faults  []func(*exchange)
	// started is set by the scenario timed. If it is zero, the clocks stand still and replies take
	// no time.
	started time.Time

	mu   sync.Mutex // guards bank while a client is open
	bank *sessiontest.Bank
}

// An exchange is a request to a server, with its reply. A fault changes the reply, or loses it by
// setting it to nil.
type exchange struct {
	server  shard.ServerID
	request wire.Message
	reply   *wire.Reply
}

func newMemServers() *memServers {
	bank := sessiontest.New(shard.DefaultTopology())
	bank.NowNs = bankTime.UnixNano()
	bank.RaiseTo(ledger.Level)
	for _, leader := range bank.Leaders {
		bank.Handle(leader, &wire.ChangeRequest{Changes: ledger.ConfirmDecimals(nil)})
	}
	return &memServers{bank: bank}
}

// openClient returns a real client of the servers. The caller closes it.
func (s *memServers) openClient(t require.TestingT) backend {
	c, err := connect(clienthook.Hook{Topology: s.bank.Topology, Connect: s.dial}, client.Options{Trace: true})
	require.NoError(t, err)
	return c
}

func (s *memServers) dial(_ context.Context, addr string) (net.Conn, error) {
	for _, server := range s.bank.Topology.Servers() {
		if server.Addr == addr && !slices.Contains(s.stopped, server.ID) {
			near, far := net.Pipe()
			go s.serve(far, server.ID)
			return near, nil
		}
	}
	return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
}

// serve answers the requests of one connection, until the client closes it.
func (s *memServers) serve(conn net.Conn, server shard.ServerID) {
	defer conn.Close()
	requests := bufio.NewReader(conn)
	for {
		request, err := wire.ReadFrame(requests)
		if err != nil {
			return
		}
		if reply := s.handle(server, request); reply != nil {
			time.AfterFunc(s.roundTrip(server), func() { _, _ = conn.Write(reply) })
		}
	}
}

// roundTrip differs from server to server, so that their replies arrive in a fixed order.
func (s *memServers) roundTrip(server shard.ServerID) time.Duration {
	if s.started.IsZero() {
		return 0
	}
	return 500*time.Microsecond + time.Duration(server)*7*time.Microsecond
}

// handle returns the encoded reply to a request, or nil if a fault loses it.
func (s *memServers) handle(server shard.ServerID, request wire.Message) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isHello := request.(*wire.Hello); isHello {
		hello := s.bank.Hello(server)
		return wire.Append(nil, &hello)
	}
	if !s.started.IsZero() {
		s.bank.NowNs = bankTime.Add(time.Since(s.started)).UnixNano()
	}
	x := &exchange{server: server, request: request, reply: s.bank.Handle(server, request)}
	editAdminReply(x, wire.AdminStatus, s.completeStatus)
	for _, fault := range s.faults {
		fault(x)
		if x.reply == nil {
			return nil
		}
	}
	return wire.Append(nil, x.reply)
}

// completeStatus adds the fields that sessiontest leaves out.
func (s *memServers) completeStatus(status *serverapi.StatusReply) {
	id := shard.ID(status.Shard)
	if leader := int(s.bank.Leaders[id]); leader != 0 {
		status.Leader = &leader
	}
	status.Level = s.bank.State(id).Marks().Level
	status.MaxLevel = ledger.Level
	_, status.DecimalsRecorded = s.bank.State(id).Decimals()
}

// editAdminReply changes the body of a reply, if it answers an admin request of the given kind.
func editAdminReply[Body any](x *exchange, kind string, edit func(*Body)) {
	request, isAdmin := x.request.(*wire.AdminRequest)
	if !isAdmin || request.Kind != kind || x.reply.Status != wire.StatusOK {
		return
	}
	body, err := view.Decode[Body](x.reply.Body)
	if err != nil {
		panic(err)
	}
	edit(&body)
	x.reply.Body = view.Encode(body)
}
