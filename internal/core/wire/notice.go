package wire

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
)

// NoticeCode identifies a Notice.
type NoticeCode uint8

// Codes of a Notice.
const (
	NoticeOther    NoticeCode = iota // has no meaning to programs
	NoticeLostData                   // the alarm: committed entries are lost, and the shard stops
	NoticeWaiting                    // a starting server has not heard from some of its peers
)

// Notice is a server's explanation of why it does not serve. It travels as text: see Encode.
type Notice struct {
	Code NoticeCode
	// Server is the subject of the sentence; 0 if the sentence names none.
	Server shard.ServerID
	// Detail is free text that may be reworded. With Server it continues "server N ...".
	Detail string
	// Peers and Cluster name the servers that a NoticeWaiting waits for.
	Peers   []string
	Cluster string
}

// String returns the notice for people. Programs must not match on it.
func (n Notice) String() string {
	switch n.Code {
	case NoticeLostData:
		return "lost data: " + n.Detail
	case NoticeWaiting:
		peers := "server " + strings.Join(n.Peers, "")
		if last := len(n.Peers) - 1; last > 0 {
			peers = "servers " + strings.Join(n.Peers[:last], ", ") + " and " + n.Peers[last]
		}
		return fmt.Sprintf("server %s is waiting for %s of %s", n.Server, peers, n.Cluster)
	case NoticeOther:
	}
	if n.Server == 0 {
		return n.Detail
	}
	return fmt.Sprintf("server %s %s", n.Server, n.Detail)
}

// From is String as a sentence that names the server that sent the notice.
func (n Notice) From(sender shard.ServerID) string {
	switch {
	case n.Server == sender:
		return n.String()
	case n.Server == 0 && n.Code == NoticeOther:
		return fmt.Sprintf("server %s %s", sender, n)
	}
	return fmt.Sprintf("server %s reports: %s", sender, n)
}
