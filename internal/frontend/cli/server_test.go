package cli

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

func TestFindServer(t *testing.T) {
	a := newApp(nil, &bytes.Buffer{}, &bytes.Buffer{})
	a.Topology = shard.DefaultTopology()
	for _, c := range []struct{ id, port, want string }{
		{"8", "9001", "server 8 has port 9008 in the configuration, not 9001"},
		{"12", "", "the configuration has no server 12: its servers are 1, 2, 3 (C1), 4, 5, 6 (C2), 7, 8, 9 (C3)"},
		{"one", "", `not a server number: "one"`},
		{"-1", "", `not a server number: "-1"`},
	} {
		_, _, err := findServer(a, c.id, c.port)
		var e *exit.Error
		require.ErrorAs(t, err, &e, "server %s %s", c.id, c.port)
		require.Equal(t, exit.Usage, e.Code, "server %s %s", c.id, c.port)
		require.Equal(t, c.want, e.Err.Message, "server %s %s", c.id, c.port)
	}

	// A known server is found with or without its port.
	for _, port := range []string{"", "9008"} {
		me, cluster, err := findServer(a, "8", port)
		require.NoError(t, err, "server 8 %s", port)
		require.Equal(t, "127.0.0.1:9008", me.Addr, "server 8 %s", port)
		require.Equal(t, shard.ID(3), cluster.Shard, "server 8 %s", port)
	}
}

func TestNewLogger(t *testing.T) {
	var out bytes.Buffer
	for _, c := range []struct{ level, format string }{{"loud", "text"}, {"info", "xml"}} {
		if _, err := service.NewLogger(&out, c.level, c.format); exit.From(err) == nil || exit.From(err).Code != exit.Usage {
			t.Errorf("%+v: %v, want a usage error", c, err)
		}
	}
	l, err := service.NewLogger(&out, "WARN", "json")
	if err != nil {
		t.Fatal(err)
	}
	l.Info("quiet")
	l.Warn("loud")
	if got := out.String(); strings.Contains(got, "quiet") || !strings.Contains(got, `"msg":"loud"`) {
		t.Errorf("want the message loud as JSON, and not the message quiet, in the log: %s", got)
	}
}

func TestServerFailure(t *testing.T) {
	me := shard.Server{ID: 2, Addr: "127.0.0.1:9002"}
	for _, c := range []struct {
		err  error
		code int
		text string
	}{
		{fmt.Errorf("x: %w", datadir.ErrForeignDir), exit.Usage, "server 2: x: data directory is foreign"},
		{fmt.Errorf("%w, but", raftgroup.ErrEmptied), exit.Internal, "server 2: data directory is empty, but"},
		{transport.ErrPortInUse, exit.Usage, "server 2: port is in use"},
		{errors.New("fsync: input/output error"), exit.Internal, "server 2: fsync: input/output error"},
	} {
		e := exit.From(serverFailure(me, c.err))
		require.NotNil(t, e, c.text)
		require.Equal(t, c.code, e.Code, c.text)
		require.Equal(t, c.text, e.Err.Message)
		require.NotEmpty(t, e.Err.Hint, c.text)
	}
	require.NoError(t, serverFailure(me, nil))
}
