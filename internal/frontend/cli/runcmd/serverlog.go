package runcmd

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/human"
)

// terminalLog is the log handler of a server that runs on a terminal. It prints one short line per
// change of state, and passes on warnings and errors. Other records are dropped; --log-format text
// shows them.
type terminalLog struct {
	slog.Handler // decides which levels are enabled
	to           io.Writer
	me           shard.ServerID
	cluster      *shard.Cluster
	isNew        bool // the server has no data yet

	mu sync.Mutex // guards what follows
	// told has the last line printed on each subject, so that it is not repeated.
	told   map[string]string
	formed bool     // the server has joined; only then are unreachable peers reported
	away   []string // the unreachable peers
}

func newTerminalLogger(to io.Writer, level slog.Handler, me shard.Server, cluster *shard.Cluster, isNew bool) *slog.Logger {
	return slog.New(&terminalLog{Handler: level, to: to, me: me.ID, cluster: cluster, isNew: isNew, told: map[string]string{}})
}

// WithAttrs drops the attributes. They identify the server, as the terminal's first line already
// does.
func (l *terminalLog) WithAttrs([]slog.Attr) slog.Handler { return l }

// Handle implements slog.Handler.
func (l *terminalLog) Handle(_ context.Context, r slog.Record) error {
	values := map[string]string{}
	details := ""
	r.Attrs(func(a slog.Attr) bool {
		values[a.Key] = a.Value.String()
		details += fmt.Sprintf(" %s=%s", a.Key, a.Value)
		return true
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	subject, text := l.fact(r.Message, values)
	if r.Level >= slog.LevelWarn {
		subject, text = r.Message, r.Level.String()+": "+r.Message+details
	}
	if text == "" || l.told[subject] == text {
		return nil
	}
	l.told[subject] = text
	_, err := fmt.Fprintf(l.to, "%s  %s\n", r.Time.Format(time.TimeOnly), text)
	return err
}

// fact returns the subject of a log record and the line to print for it, or "" to print none.
func (l *terminalLog) fact(message string, values map[string]string) (subject, text string) {
	switch values[daemon.EventKey] {
	case daemon.EventWaitingForPeer:
		if l.isNew {
			message += ": a new cluster starts once all its servers are up"
		}
		return "start", message
	case daemon.EventWaiting:
		return "start", message
	case daemon.EventJoined:
		l.formed = true
		return "away", l.awayText()
	case daemon.EventElected:
		return "leader", fmt.Sprintf("leads %s in term %s", l.cluster.Shard, values["term"])
	case daemon.EventFollowing:
		return "leader", fmt.Sprintf("follows server %s in term %s", values["leader"], values["term"])
	case daemon.EventDeposed:
		return "leader", "is no longer the leader"
	case daemon.EventPeerDown:
		if l.ours(values["peer"]) && !slices.Contains(l.away, values["peer"]) {
			l.away = append(l.away, values["peer"])
		}
		return "away", l.awayText()
	case daemon.EventPeerUp:
		l.away = slices.DeleteFunc(l.away, func(id string) bool { return id == values["peer"] })
		return "away", l.awayText()
	case daemon.EventFetching:
		return "fetch", "is too far behind and is fetching a checkpoint from server " + values["from"]
	case daemon.EventStopping:
		return "end", "stopping"
	}
	return "", ""
}

// ours reports whether a server belongs to this cluster. Links to other clusters are rarely needed,
// so their state is not shown.
func (l *terminalLog) ours(id string) bool {
	return slices.ContainsFunc(l.cluster.Servers, func(s shard.Server) bool { return s.ID.String() == id })
}

// awayText says which peers are unreachable, and whether the cluster still has a majority.
func (l *terminalLog) awayText() string {
	if !l.formed {
		return ""
	}
	if len(l.away) == 0 {
		if l.told["away"] == "" {
			return ""
		}
		return "all servers of " + l.cluster.Shard.String() + " are up"
	}
	var others []string
	for _, s := range l.cluster.Servers {
		if id := s.ID.String(); s.ID != l.me && !slices.Contains(l.away, id) {
			others = append(others, id)
		}
	}
	slices.Sort(l.away)
	gone := "server " + human.List(l.away) + " is unreachable"
	if len(l.away) > 1 {
		gone = "servers " + human.List(l.away) + " are unreachable"
	}
	switch {
	case len(l.cluster.Added) > 0: // the log does not say which of them vote
		return gone
	case 2*len(l.away) >= len(l.cluster.Servers):
		return gone + ": " + l.cluster.Shard.String() + " has no majority and is waiting"
	case len(others) == 1:
		return gone + "; the cluster still has a majority with server " + others[0]
	}
	return gone + "; the cluster still has a majority with servers " + human.List(others)
}
