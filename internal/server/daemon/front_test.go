package daemon

import (
	"reflect"
	"runtime"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

func TestInboxIsBounded(t *testing.T) {
	b := newInbox()
	quarter := &wire.AdminRequest{Body: make([]byte, clientInboxBytes/4)}
	if !b.putClient(1, "greedy", quarter) || !b.putClient(2, "greedy", quarter) || b.putClient(3, "greedy", quarter) {
		t.Error("want room for two quarters of the inbox from one token, and none for a third")
	}
	small := &wire.AdminRequest{Body: make([]byte, 8<<10)}
	for conn := uint64(4); conn <= 1024; conn++ {
		if !b.putClient(conn, "", small) {
			t.Fatalf("a small request of connection %d finds no room", conn)
		}
	}
	if b.putClient(1025, "other", quarter) {
		t.Error("the inbox holds more than its size")
	}
	// When the inbox is full, a peer blocks until the event loop has emptied it.
	large := &wire.Raft{Messages: [][]byte{make([]byte, peerInboxBytes)}}
	b.putPeer(2, large)
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.putPeer(2, large)
	}()
	if got := b.take(); len(got) < 1000 {
		t.Fatalf("took %d inputs", len(got))
	}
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
	many := ask(1, 3*windowQueries)
	<-ask(2, 1)
	total := 0
	for total < 3*windowQueries {
		n := count(1)
		if n > windowQueries {
			t.Fatalf("the loop gets %d requests of one connection at a time", n)
		}
		total += n
		runtime.Gosched()
	}
	<-many

	b.pause([]uint64{1})
	waits := ask(1, 1)
	<-ask(2, 1)
	if n := count(1); n != 0 {
		t.Errorf("%d queries of a paused connection were accepted", n)
	}
	if !b.putClient(1, "", &wire.TransferRequest{}) || count(1) != 1 {
		t.Error("a transfer of a paused connection did not get through")
	}
	b.resume()
	<-waits
	if n := count(1); n != 1 {
		t.Errorf("%d queries after the pause, want 1", n)
	}
	b.pause([]uint64{1})
	waits = ask(1, 1)
	b.close()
	<-waits
}

func TestFrontAnswersWhatNeedsNoReplica(t *testing.T) {
	var replies []*wire.Reply
	net := &replyNet{replies: &replies}
	f := newFront(net, "server 1 waits to hear from server 2 of C1")
	ask := func(m wire.Message) *wire.Reply {
		replies = nil
		f.Client(3, "", m)
		if len(replies) == 0 {
			return nil
		}
		return replies[0]
	}
	header := wire.Header{Request: 9}
	got := ask(&wire.TransferRequest{Header: header})
	want := &wire.Reply{Request: 9, Status: wire.StatusNotReady, Text: "server 1 waits to hear from server 2 of C1"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("before the replica runs: %+v", got)
	}
	if got := ask(&wire.AdminRequest{Header: header, Kind: wire.AdminAddresses}); string(got.Body) != `{"10":"d.example:9010"}` {
		t.Errorf("addresses: %+v, body %s", got, got.Body)
	}
	f.open()
	if got := ask(&wire.TransferRequest{Header: header}); got != nil {
		t.Errorf("answered without the replica: %+v", got)
	}
	records := make([]ledger.Record, wire.MaxBatch)
	for conn := uint64(4); f.inbox.putClient(conn, "", &wire.TransferRequest{Records: records}); conn++ {
	}
	got = ask(&wire.TransferRequest{Header: header, Records: records})
	if got.Request != 9 || got.Status != wire.StatusBusy {
		t.Errorf("over the bound: %+v", got)
	}

	fault := &wire.AdminRequest{Header: header, Kind: wire.AdminFault, Body: []byte(`{"block":[2,3],"delay_ms":5}`)}
	got = ask(fault)
	if got.Status != wire.StatusOK || string(got.Body) != string(fault.Body) {
		t.Errorf("fault: %+v, body %s", got, got.Body)
	}
	if want := (transport.Faults{Block: []shard.ServerID{2, 3}, DelayMs: 5}); !reflect.DeepEqual(net.faults, want) {
		t.Errorf("faults %+v, want %+v", net.faults, want)
	}
	for _, body := range []string{"", `{"block":[0]}`, `{"drop_percent":101}`, `{"block_in":[0]}`, `{"reset_percent":-1}`} {
		fault.Body = []byte(body)
		if got := ask(fault); got.Status != wire.StatusBadRequest || got.Text == "" {
			t.Errorf("fault %q: %+v, want StatusBadRequest with an explanation", body, got)
		}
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
