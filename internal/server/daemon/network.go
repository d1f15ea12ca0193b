package daemon

import (
	"time"

	"raftbank/internal/network/transport"
	"raftbank/internal/serverapi"
)

// describeLinks adds to a status the peers that this server cannot reach. Only the client, which
// queries both servers, can decide whether such a peer is down or partitioned.
func (n *node) describeLinks(s *serverapi.ServerStatus) {
	s.UptimeMs = max(time.Since(n.listening).Milliseconds(), 1)
	for _, u := range n.net.Unreached() {
		s.Unreached = append(s.Unreached, serverapi.BrokenLink{
			Server: int(n.me.ID), Peer: int(u.Peer), Addr: u.Addr, Cause: u.Cause, DownMs: u.For.Milliseconds(),
			PeerHost: u.Caller, PeerConnectedMs: u.CallerFor.Milliseconds(),
		})
	}
}

// followAddresses passes the configured addresses to the transport whenever they have changed.
func (n *node) followAddresses() {
	if n.o.Addresses == nil {
		return
	}
	if now := n.o.Addresses.Load(); now != n.addresses {
		n.addresses = now
		n.net.SetAddresses(*now)
	}
}

// unreached emits a metric for each peer whose link is down.
func (s metricSink) unreached(peers []transport.Unreached) {
	for _, u := range peers {
		s.gauge("peer_unreachable_seconds", "How long this server has been unable to connect to another, which may be down. Absent while it is connected.",
			u.For.Seconds(), "peer", u.Peer.String(), "addr", u.Addr)
	}
}
