package runcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/daemon"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

func TestFindServer(t *testing.T) {
	a := app.New(nil, &bytes.Buffer{}, &bytes.Buffer{})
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

// TestTerminalLogPrintsEachChangeOnce also checks that other info records are dropped.
func TestTerminalLogPrintsEachChangeOnce(t *testing.T) {
	var out bytes.Buffer
	level, err := service.NewLogger(&out, "info", "")
	if err != nil {
		t.Fatal(err)
	}
	c := shard.DefaultTopology().Clusters[0]
	l := newTerminalLogger(&out, level.Handler(), c.Servers[0], &c, true).With("node", 1)
	for range 3 {
		l.Info("server 1 is waiting for servers 2 and 3 of C1", daemon.EventKey, daemon.EventWaitingForPeer)
	}
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 2, "err", "refused") // not reported before joining
	l.Info("any words", daemon.EventKey, daemon.EventPeerUp, "peer", 2)
	l.Info("any words", daemon.EventKey, daemon.EventJoined, "members", "1, 2, 3")
	l.Info("bank opened", "index", 2)
	l.Info("any words", daemon.EventKey, daemon.EventElected, "term", 1)
	l.Info("a query waits for a slot") // dropped, because it has no event key
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 7, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 3, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 3, "err", "timeout")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 2, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerUp, "peer", 3)
	l.Warn("odd", "why", "x")
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, strings.TrimSpace(line[len("17:27:31  "):]))
	}
	want := []string{"server 1 is waiting for servers 2 and 3 of C1: a new cluster starts once all its servers are up", "leads C1 in term 1", "server 3 is unreachable; the cluster still has a majority with server 2",
		"servers 2 and 3 are unreachable: C1 has no majority and is waiting", "server 2 is unreachable; the cluster still has a majority with server 3", "WARN: odd why=x"}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if l.Enabled(context.Background(), slog.LevelDebug) {
		t.Error("debug logging is enabled at the level info")
	}
}
