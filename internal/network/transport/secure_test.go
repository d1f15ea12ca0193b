package transport

import (
	"bufio"
	"crypto/tls"
	"log/slog"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/serverapi/query"
)

// underTLS makes the test servers use TLS and require tokens.
var underTLS bool

// TestUnderTLS repeats the tests of connections for a bank with keys.
func TestUnderTLS(t *testing.T) {
	underTLS = true
	defer func() { underTLS = false }()
	for _, c := range []struct {
		name string
		test func(*testing.T)
	}{
		{"peers keep order", TestPeersKeepOrder},
		{"peer comes back", TestRestartedPeerIsReconnected},
		{"mismatched peers", TestMismatchedPeersAreRefused},
		{"dialler without key", TestPeerWithoutTheKeyIsRefused},
		{"peers' messages only", TestPeerMaySendPeersMessagesOnly},
		{"leaving during the handshake", TestLeavingDuringHandshakeIsNoWarning},
		{"new server is answered", TestNewServerIsAnswered},
		{"client asks", TestClientAsksAndIsAnswered},
		{"close sends the rest", TestCloseSendsWhatIsQueued},
		{"client that does not read", TestClientThatDoesNotReadIsDisconnected},
		{"idle clients are evicted", TestIdleClientsAreEvictedFirst},
	} {
		t.Run(c.name, c.test)
	}
}

// token returns a token that expires after end. A negative end gives an expired token.
func token(t testing.TB, a *keys.Authority, r keys.Rights, end time.Duration) string {
	t.Helper()
	until := time.Now().Add(end)
	text, err := a.Sign(keys.Token{Name: "tester", ID: "1", Rights: r, From: until.Add(-2 * time.Hour), Until: until})
	require.NoError(t, err)
	return text
}

// requests returns one request of every kind.
func requests() (all []wire.Message) {
	for i := range 256 {
		if m := wire.New(wire.Type(i)); m != nil && wire.TypeOf(m) != wire.TypeAdmin && wire.TypeOf(m) != wire.TypeChange && wire.HeaderOf(m) != nil {
			all = append(all, m)
		}
	}
	for kind := range adminRights {
		all = append(all, &wire.AdminRequest{Kind: kind})
	}
	all = append(all, &wire.QueryRequest{Kind: query.Closing.Number})
	for kind := range changeRights {
		all = append(all, &wire.ChangeRequest{Changes: []ledger.Change{{byte(kind)}}})
	}
	// A debit of @world creates money. It must be noticed even if it is not the first record.
	payment := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(1)}
	deposit := ledger.Transfer{ID: ledger.TransferID{1}, Debit: shard.World, Credit: 2, Amount: ledger.Units(1)}
	made := []ledger.Record{payment.Record(), deposit.Record()}
	all = append(all, &wire.TransferRequest{Records: made}, &wire.PrepareRequest{Records: made, Digests: []ledger.Digest{{}}})
	return append(all, &wire.AdminRequest{Kind: "unheard-of"}, &wire.ChangeRequest{}, &wire.ChangeRequest{Changes: []ledger.Change{{0xff}}})
}

// dialWithToken presents any token to a server, bypassing the checks that Dial makes on the client
// side. The reply may be a refusal.
func dialWithToken(t *testing.T, s *testServer, token string) (net.Conn, *bufio.Reader, *wire.HelloReply) {
	t.Helper()
	nc, err := tls.Dial("tcp", s.Addr(), &tls.Config{InsecureSkipVerify: true})
	require.NoError(t, err)
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(wait))
	h := clientHello()
	h.Token = token
	send(t, nc, h)
	r := bufio.NewReader(nc)
	m, err := wire.ReadFrame(r)
	require.NoError(t, err)
	return nc, r, m.(*wire.HelloReply)
}

// TestEveryRequestNeedsItsRight sends every kind of request with invalid tokens, and then with each
// of the rights read, transfer, accounts and operate.
func TestEveryRequestNeedsItsRight(t *testing.T) {
	own := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority = own })
	foreign := keys.New(&txn.KeyRing{Bank: txn.BankID{9}, Keys: testKeys.Keys})
	owned, err := own.Sign(keys.Token{Name: "a", Rights: keys.Transfer, From: time.Now(), Until: time.Now().Add(time.Hour), Owner: "b"})
	require.NoError(t, err)
	lost, err := own.Sign(keys.Token{Name: "lost", ID: "stolen", Rights: keys.Operate, From: time.Now(), Until: time.Now().Add(time.Hour)})
	require.NoError(t, err)
	s.Revoke([]string{"older", "stolen"})

	// An invalid token gets a refusal that reveals nothing else, and is disconnected.
	for _, c := range []struct{ name, token, want string }{
		{"none", "", "raftbank token create"},
		{"garbage", "x", "raftbank token create"},
		{"expired", token(t, own, keys.Accounts|keys.Operate, -time.Hour), "has expired"},
		{"foreign", token(t, foreign, keys.Accounts|keys.Operate, time.Hour), "belongs to another bank"},
		{"with an owner", owned, "is restricted to the accounts of b"},
		{"revoked", lost, "was revoked. Create a new token"},
	} {
		for _, m := range requests() {
			nc, _, reply := dialWithToken(t, s, c.token)
			require.Contains(t, reply.Refuse, c.want, c.name)
			require.Equal(t, &wire.HelloReply{Refuse: reply.Refuse}, reply, c.name)
			_, _ = nc.Write(wire.Append(nil, m)) // the server may have closed already
			wantClosed(t, nc)
		}
	}
	require.Empty(t, s.in, "a request came through without a token")

	// With a valid token, each request is either delivered or refused.
	allowed := map[keys.Rights]int{}
	for _, right := range []keys.Rights{keys.Read, keys.Transfer, keys.Accounts, keys.Operate} {
		nc, r, reply := dialWithToken(t, s, token(t, own, right, time.Hour))
		require.Empty(t, reply.Refuse)
		for i, m := range requests() {
			wire.HeaderOf(m).Request = uint64(i)
			why := Refusal("tester", right, m)
			claim := ledger.Actors{{Via: "admin", By: "ann"}}
			if wire.Attributed(m) {
				wire.HeaderOf(m).Actors = claim
			}
			send(t, nc, m)
			claim[0].Via = "tester" // a token cannot hide its name
			if why == "" {
				allowed[right]++
				if admin, ok := m.(*wire.AdminRequest); ok && admin.Kind == wire.AdminHello { // the transport answers it
					answer, err := expect[*wire.Reply](r, current{})
					require.NoError(t, err)
					require.Equal(t, wire.StatusOK, answer.Status)
					continue
				}
				if prepare, ok := m.(*wire.PrepareRequest); ok {
					prepare.CheckDigests() // sets DigestsMatch, as the transport does
				}
				if q, ok := m.(*wire.QueryRequest); ok {
					require.NoError(t, query.Parse(q))
				}
				if status, ok := m.(*wire.StatusRequest); ok {
					status.ReadOnly = right == keys.Read || right == keys.Operate
				}
				require.Equal(t, m, s.in.next(t).m, "%s", right)
				continue
			}
			want := &wire.Reply{Request: uint64(i), Status: wire.StatusBadRequest, Text: why}
			if !strings.HasPrefix(why, "no right allows") {
				want.Code = wire.CodeMissingRight
			}
			got, err := wire.ReadFrame(r)
			require.NoError(t, err, "%s", right)
			require.Equal(t, want, got, "%s", right)
			require.Empty(t, s.in, "%s: a request came through that was refused", right)
		}
		nc.Close()
		last := s.in.next(t)
		require.True(t, last.closed, "%s: got %+v", right, last)
	}
	// These counts deliberately duplicate the table of rights, so that an accidental change fails.
	want := map[keys.Rights]int{keys.Read: 11, keys.Transfer: 17, keys.Accounts: 29, keys.Operate: 29}
	require.Equal(t, want, allowed, "requests that each right allows")
}

// A client never sends its token to a server that lacks the bank's key.
func TestClientAuthenticatesTheServer(t *testing.T) {
	own := keys.New(testKeys)
	stranger := start(t, 1, func(o *Options) {
		o.Authority = keys.New(&txn.KeyRing{Bank: testKeys.Bank, Keys: []txn.Key{{ID: 7, Secret: [32]byte{9}}}})
	})
	_, _, err := Dial(t.Context(), stranger.Addr(), wire.Hello{Token: token(t, own, keys.Read, time.Hour)})
	require.ErrorIs(t, err, keys.ErrUnknownServer)

	// The bank's own server accepts the token, and sends the keys that verify it.
	s := start(t, 1, func(o *Options) { o.Authority = own })
	text := token(t, own, keys.Read, time.Hour)
	c, reply, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: text})
	require.NoError(t, err)
	c.Close()
	verifier := keys.Verifier{Bank: reply.Bank, Keys: reply.Keys} // as a client server builds it
	_, err = verifier.Check(text, time.Now())
	require.NoError(t, err, "the keys from the handshake do not verify the token")
	a := s.in.next(t)
	require.True(t, a.closed, "got %+v", a)

	// A client without a token is refused.
	_, _, err = Dial(t.Context(), s.Addr(), wire.Hello{})
	require.ErrorIs(t, err, ErrRefused)
	require.ErrorContains(t, err, noToken)
	require.Empty(t, s.in)
	require.Empty(t, stranger.in)
}

// A client with a token uses TLS, which an open bank does not. Both sides must report that, rather
// than an outage or an oversized frame.
func TestTokenForAnOpenBankIsExplained(t *testing.T) {
	s := start(t, 1, nil)
	_, _, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: token(t, keys.New(testKeys), keys.Read, time.Hour)})
	require.ErrorIs(t, err, ErrRefused)
	require.ErrorContains(t, err, takesNoToken)
	s.log.await(t, "the client uses TLS, as clients with a token do, but "+takesNoToken)
	dialClient(t, s) // a client without a token can connect
}

func TestConnectionClosesWhenItsTokenExpires(t *testing.T) {
	own := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority = own })
	until := time.Now().Truncate(time.Second).Add(2 * time.Second) // a token's times are whole seconds
	text, err := own.Sign(keys.Token{Name: "short", Rights: keys.Read, From: until.Add(-time.Minute), Until: until})
	require.NoError(t, err)
	c, _, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: text})
	require.NoError(t, err)
	defer c.Close()
	_, err = c.Receive()
	require.Error(t, err)
	require.False(t, time.Now().Before(until), "the connection ended before its token")
}

// Once a token is revoked, its open connections deliver no more requests. New clients learn of the
// revocation in their handshake.
func TestConnectionClosesWhenItsTokenIsRevoked(t *testing.T) {
	own := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority = own })
	text, err := own.Sign(keys.Token{Name: "lost", ID: "stolen", Rights: keys.Read, From: time.Now(), Until: time.Now().Add(time.Hour)})
	require.NoError(t, err)
	c, reply, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: text})
	require.NoError(t, err)
	require.Nil(t, reply.Revoked)
	defer c.Close()

	// The next request after the revocation closes the connection.
	s.Revoke([]string{"stolen"})
	require.NoError(t, c.Send(&wire.StatusRequest{}))
	_, err = c.Receive()
	require.Error(t, err)
	a := s.in.next(t)
	require.True(t, a.closed, "a request came through: %+v", a)

	// A new client is told of the revoked token.
	other, reply, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: token(t, own, keys.Read, time.Hour)})
	require.NoError(t, err)
	require.Equal(t, []string{"stolen"}, reply.Revoked)
	other.Close()
}

// TestFramesOfAllSizesPassThroughTLS sends frames in both directions at once.
func TestFramesOfAllSizesPassThroughTLS(t *testing.T) {
	underTLS = true
	defer func() { underTLS = false }()
	s := start(t, 1, nil)
	c := dialClient(t, s)
	sizes := []int{0, 1, 1000, 16 << 10, 16<<10 + 1, keptBufferBytes, 1 << 20, 7 << 20}
	var want []wire.Message
	for i, size := range slices.Concat(sizes, sizes) {
		m := &wire.AdminRequest{Request: uint64(i), Kind: wire.AdminStatus}
		if size > 0 {
			m.Body = make([]byte, size)
			m.Body[size-1] = byte(i)
		}
		want = append(want, m)
	}

	// The client keeps sending while the server echoes each request.
	go func() {
		for _, m := range want {
			assert.NoError(t, c.Send(m))
		}
	}()
	for _, m := range want {
		a := s.in.next(t)
		// Equal would take very long to print the difference between megabytes.
		require.True(t, reflect.DeepEqual(m, a.m), "request %d differs from what was sent", wire.HeaderOf(m).Request)
		answer := &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusOK, Body: m.(*wire.AdminRequest).Body}
		s.Send(Envelope{Conn: a.conn, Message: answer})
		got, err := c.Receive()
		require.NoError(t, err)
		require.True(t, reflect.DeepEqual(answer, got), "answer %d differs from what was sent", answer.Request)
	}
}

// BenchmarkRoundTrip measures one request and its reply, of about the size of one transfer. A
// transfer waits for two such round trips.
func BenchmarkRoundTrip(b *testing.B) {
	for _, secure := range []bool{false, true} {
		b.Run(map[bool]string{false: "open", true: "tls"}[secure], func(b *testing.B) {
			o := Options{Server: 1, Shard: 1, Keys: testKeys, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)}
			h := wire.Hello{}
			if secure {
				o.Authority = keys.New(testKeys)
				h.Token = token(b, o.Authority, keys.Read, time.Hour)
			}
			s, err := Listen(o)
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			s.Serve(echo{s})
			c, _, err := Dial(b.Context(), s.Addr(), h)
			if err != nil {
				b.Fatal(err)
			}
			defer c.Close()
			ask := &wire.StatusRequest{IDs: make([]ledger.TransferID, 4)}
			b.ReportAllocs()
			for b.Loop() {
				if err := c.Send(ask); err != nil {
					b.Fatal(err)
				}
				if _, err := c.Receive(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// echo answers every request.
type echo struct{ s *Server }

func (echo) Peer(shard.ServerID, wire.Message) {}
func (echo) ClientClosed(uint64)               {}
func (e echo) Client(conn uint64, _ string, m wire.Message) {
	e.s.Send(Envelope{Conn: conn, Message: &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusOK}})
}
