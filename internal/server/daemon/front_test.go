package daemon

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

func TestInboxIsBounded(t *testing.T) {
	b := newInbox()

	// One token can fill two quarters of the inbox, but not a third.
	quarter := &wire.AdminRequest{Body: make([]byte, clientInboxBytes/4)}
	require.True(t, b.putClient(1, "greedy", quarter))
	require.True(t, b.putClient(2, "greedy", quarter))
	require.False(t, b.putClient(3, "greedy", quarter))

	// Small requests of other clients still fit, but another large one does not.
	small := &wire.AdminRequest{Body: make([]byte, 8<<10)}
	for conn := uint64(4); conn <= 1024; conn++ {
		require.True(t, b.putClient(conn, "", small), "a small request of connection %d finds no room", conn)
	}
	require.False(t, b.putClient(1025, "other", quarter), "the inbox holds more than its size")

	// When the inbox is full, a peer blocks until the event loop has emptied it.
	large := &wire.Raft{Messages: [][]byte{make([]byte, peerInboxBytes)}}
	b.putPeer(2, large)
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.putPeer(2, large)
	}()
	require.GreaterOrEqual(t, len(b.take()), 1000)
	<-done
	go func() { b.close() }()
	b.putPeer(2, large) // close unblocks this call
	b.putPeer(2, large)
}

// A connection with windowQueries queries in the inbox blocks until the event loop takes them. The
// queries of a paused connection block until resume, but its transfers do not. Other connections
// are unaffected in both cases.
func TestInboxLimitsQueriesPerConnection(t *testing.T) {
	b := newInbox()
	ask := func(conn uint64, n int) <-chan struct{} {
		done := make(chan struct{})
		go func() {
			defer close(done)
			for range n {
				b.putClient(conn, "", &wire.StatusRequest{})
			}
		}()
		return done
	}
	count := func(conn uint64) (n int) {
		for _, in := range b.take() {
			if in.Conn == conn {
				n++
			}
		}
		return n
	}

	// The event loop gets a connection's queries one window at a time.
	many := ask(1, 3*windowQueries)
	<-ask(2, 1)
	total := 0
	for total < 3*windowQueries {
		n := count(1)
		require.LessOrEqual(t, n, windowQueries)
		total += n
		runtime.Gosched()
	}
	<-many

	// A paused connection gets a transfer through, but no query.
	b.pause([]uint64{1})
	waits := ask(1, 1)
	<-ask(2, 1)
	require.Zero(t, count(1))
	require.True(t, b.putClient(1, "", &wire.TransferRequest{}))
	require.Equal(t, 1, count(1))

	// Its query arrives after the pause.
	b.resume()
	<-waits
	require.Equal(t, 1, count(1))

	// Closing the inbox unblocks a paused connection.
	b.pause([]uint64{1})
	waits = ask(1, 1)
	b.close()
	<-waits
}

func TestFrontAnswersWhatNeedsNoReplica(t *testing.T) {
	var replies []*wire.Reply
	net := &replyNet{replies: &replies}
	f := newFront(net, wire.NoticeAbout(1, "is reading its log"))
	ask := func(m wire.Message) *wire.Reply {
		replies = nil
		f.Client(3, "", m)
		if len(replies) == 0 {
			return nil
		}
		return replies[0]
	}
	header := wire.Header{Request: 9}

	// Before the replica runs, the front refuses transfers, but reports addresses.
	got := ask(&wire.TransferRequest{Header: header})
	want := &wire.Reply{Request: 9, Status: wire.StatusNotReady, Text: "server 1 is reading its log"}
	require.Equal(t, want, got, "before the replica runs")
	addresses := ask(&wire.AdminRequest{Header: header, Kind: wire.AdminAddresses})
	require.Equal(t, `{"10":"d.example:9010"}`, string(addresses.Body), "addresses")

	// Afterwards, it leaves transfers to the replica, unless the inbox is full.
	f.open()
	require.Nil(t, ask(&wire.TransferRequest{Header: header}), "answered without the replica")
	records := make([]ledger.Record, wire.MaxBatch)
	for conn := uint64(4); f.inbox.putClient(conn, "", &wire.TransferRequest{Records: records}); conn++ {
	}
	got = ask(&wire.TransferRequest{Header: header, Records: records})
	require.Equal(t, uint64(9), got.Request)
	require.Equal(t, wire.StatusBusy, got.Status)

	// It applies valid network faults itself, and explains why it refuses others.
	fault := &wire.AdminRequest{Header: header, Kind: wire.AdminFault, Body: []byte(`{"block":[2,3],"delay_ms":5}`)}
	got = ask(fault)
	require.Equal(t, wire.StatusOK, got.Status)
	require.Equal(t, string(fault.Body), string(got.Body))
	require.Equal(t, transport.Faults{Block: []shard.ServerID{2, 3}, DelayMs: 5}, net.faults)
	for _, body := range []string{"", `{"block":[0]}`, `{"drop_percent":101}`, `{"block_in":[0]}`, `{"reset_percent":-1}`} {
		fault.Body = []byte(body)
		got := ask(fault)
		require.Equal(t, wire.StatusBadRequest, got.Status, "fault %q", body)
		require.NotEmpty(t, got.Text, "fault %q", body)
	}
}

// replyNet is a fake network that records the replies sent and the faults set.
type replyNet struct {
	faults  transport.Faults
	replies *[]*wire.Reply
}

func (n *replyNet) SetFaults(f transport.Faults) error {
	n.faults = f
	return f.Validate()
}

func (n *replyNet) Addresses() shard.Addresses { return shard.Addresses{10: "d.example:9010"} }

func (n *replyNet) Send(es ...transport.Envelope) {
	for _, e := range es {
		*n.replies = append(*n.replies, e.Message.(*wire.Reply))
	}
}
