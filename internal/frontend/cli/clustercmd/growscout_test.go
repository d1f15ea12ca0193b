package clustercmd

import (
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

func TestScoutIdentifiesWhatAnswersAtAnAddress(t *testing.T) {
	own := txn.BankID{1}
	split := shard.Split{Servers: []shard.Server{{ID: 10, Addr: "d:1"}}}
	for _, c := range []struct {
		hello wire.HelloReply
		err   error
		runs  bool
		want  string
	}{
		{hello: wire.HelloReply{Bank: own, Server: 10}, runs: true},
		{err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}},
		{hello: wire.HelloReply{Bank: own, Server: 11}, want: "d:1, the address of server 10, is in use by server 11"},
		{hello: wire.HelloReply{Bank: txn.BankID{2}, Server: 10}, want: "another bank"},
		{err: &transport.RefusedError{Reason: "this bank requires a token"}, want: "another bank"},
		{err: keys.ErrUnknownServer, want: "does not have this bank's key"},
		{err: io.EOF, want: "another program"},
	} {
		sc := scout{greet: func(string) (wire.HelloReply, error) { return c.hello, c.err }, bankID: func() txn.BankID { return own }}
		got := strings.Join(sc.obstacles(split), "")
		require.Equal(t, c.runs, sc.runs(split.Servers[0]), "%+v", c)
		require.Contains(t, got, c.want, "%+v", c)
		if c.want == "" {
			require.Empty(t, got, "%+v", c)
		}
	}
}
