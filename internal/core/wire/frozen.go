package wire

import (
	"strconv"
	"strings"

	"raftbank/internal/core/shard"
)

// A Reply has no field for the code of a Notice. Clients and servers identify notices by the words
// below, so these words are wire format: they change only with Version. This file is the only place
// that converts between them and a code. The wording that people read is in notice.go.
const (
	// frozenLostData begins the alarm. A replica ignores an alarm without it, and keeps serving.
	// The file ALARM of a data directory holds the same text.
	frozenLostData = "lost data: "
	// frozenServer, a number and a space begin a sentence about a server.
	frozenServer = "server "
	// frozenWaiting follows them in "server 1 waits to hear from server 2, 3 of C1".
	frozenWaiting = "waits to hear from server "
	frozenComma   = ", "
	frozenOf      = " of "
)

// Encode returns the notice in the form that Reply.Text and the note of a status answer carry.
func (n Notice) Encode() string {
	text := n.Detail
	switch n.Code {
	case NoticeLostData:
		return frozenLostData + text
	case NoticeWaiting:
		text = frozenWaiting + strings.Join(n.Peers, frozenComma) + frozenOf + n.Cluster
	case NoticeOther:
	}
	if n.Server == 0 {
		return text
	}
	return frozenServer + n.Server.String() + " " + text
}

// DecodeNotice is the inverse of Notice.Encode. A text without a known form is a NoticeOther.
func DecodeNotice(text string) Notice {
	if detail, ok := strings.CutPrefix(text, frozenLostData); ok {
		return Notice{Code: NoticeLostData, Detail: detail}
	}
	rest, named := strings.CutPrefix(text, frozenServer)
	number, rest, more := strings.Cut(rest, " ")
	id, err := strconv.ParseUint(number, 10, 32)
	if !named || !more || err != nil || id == 0 {
		return Notice{Detail: text}
	}
	list, waiting := strings.CutPrefix(rest, frozenWaiting)
	if list, cluster, ok := strings.Cut(list, frozenOf); ok && waiting {
		return Notice{Code: NoticeWaiting, Server: shard.ServerID(id), Peers: strings.Split(list, frozenComma), Cluster: cluster}
	}
	return Notice{Server: shard.ServerID(id), Detail: rest}
}
