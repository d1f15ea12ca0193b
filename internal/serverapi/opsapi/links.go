package opsapi

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/api"
)

// BrokenLink says that one server cannot connect to another. Each direction is a link of its own.
type BrokenLink struct {
	Server int    `json:"server" doc:"The server that cannot connect."`
	Peer   int    `json:"peer" doc:"The server that it cannot reach."`
	Addr   string `json:"addr" doc:"The host and port at which it looks for the peer."`
	Cause  string `json:"cause" doc:"Why the last attempt failed. The wording can change."`
	DownMs int64  `json:"down_ms" doc:"How long the link has been down, in milliseconds."`
	// PeerHost is the host from which Peer has connected to Server since the link broke, which shows
	// that Peer is running. PeerConnectedMs is the age of that connection.
	PeerHost        string `json:"peer_host,omitempty" doc:"The host from which the peer has connected since the link broke."`
	PeerConnectedMs int64  `json:"peer_connected_ms,omitempty" doc:"The age of that connection, in milliseconds."`
}

// Stalls describes what makes payments wait although the servers are running: the BrokenLinks, and
// the transfers in LongInDoubt. Health includes these descriptions.
func (s *Status) Stalls() (problems []string) {
	// A peer that is cut off from many servers gets one line.
	var groups [][]BrokenLink
	for _, l := range s.BrokenLinks {
		i := slices.IndexFunc(groups, func(g []BrokenLink) bool { return g[0].Peer == l.Peer && g[0].Addr == l.Addr && g[0].Cause == l.Cause })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], l)
	}
	for _, g := range groups {
		problems = append(problems, s.describeLinks(g))
	}
	for _, t := range s.LongInDoubt {
		var clusters []string
		for _, p := range t.Participants {
			clusters = append(clusters, "C"+strconv.Itoa(p))
		}
		problems = append(problems, fmt.Sprintf("transfer %s between %s has been in doubt for %s",
			t.ID, joinWords(clusters), (time.Duration(t.AgeMs)*time.Millisecond).Truncate(time.Second)))
	}
	return problems
}

// describeLinks describes links that have the same peer, address and cause.
func (s *Status) describeLinks(links []BrokenLink) string {
	var numbers []string
	for _, l := range links {
		numbers = append(numbers, strconv.Itoa(l.Server))
	}
	l, who := links[0], "servers "+joinWords(numbers)
	if len(links) == 1 {
		who, _ = s.describeServer(l.Server)
	}
	whom, peer := s.describeServer(l.Peer)
	text := fmt.Sprintf("%s cannot reach %s at %s: %s", who, whom, l.Addr, l.Cause)
	switch answers := peer.Up || peer.Cause == api.CauseNotServing; {
	case answers && peer.Addr != l.Addr:
		text += fmt.Sprintf(". Server %d answers at %s", l.Peer, peer.Addr)
	case !answers && l.PeerHost != "":
		text += fmt.Sprintf(". Server %d is running, and connects from %s", l.Peer, l.PeerHost)
	}
	return text
}

// describeServer returns a name such as "server 4 (leader of C2)", and the server's status.
func (s *Status) describeServer(n int) (string, ServerStatus) {
	for _, c := range s.Shards {
		switch i := slices.IndexFunc(c.Servers, func(v ServerStatus) bool { return v.Server == n }); {
		case i < 0:
		case c.Leader != nil && *c.Leader == n:
			return fmt.Sprintf("server %d (leader of %s)", n, c.Cluster), c.Servers[i]
		default:
			return fmt.Sprintf("server %d (%s)", n, c.Cluster), c.Servers[i]
		}
	}
	return fmt.Sprintf("server %d", n), ServerStatus{}
}

// joinWords returns "a", "a and b" or "a, b and c".
func joinWords(words []string) string {
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " and " + words[last]
	}
	return strings.Join(words, "")
}
