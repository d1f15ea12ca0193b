package wire

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// A Code says why a request was refused, where the Status alone is not enough for a program.
// Programs never match on Reply.Text.
type Code uint8

// Codes, each with its Status. A program treats an unknown code like none.
const (
	CodeNone         Code = 0
	CodeLostData     Code = 1 // NotReady: committed entries are lost, and the shard has stopped
	CodeWaiting      Code = 2 // NotReady: a starting server has not heard from some of its peers
	CodeMissingRight Code = 3 // BadRequest: the token lacks a right
	CodeCancelQuota  Code = 4 // Busy: the shard has reached CancelQuota
	// CodeUnknownField, with NotReady, says that the server's release is too old for the request. It
	// is no BadRequest, because a newer server may have accepted another copy.
	CodeUnknownField Code = 5
)

// LostData begins the text of the alarm, which is also stored in the file ALARM.
const LostData = "lost data: "

// A Notice is a server's explanation of why it does not serve.
type Notice struct {
	Code Code
	Text string
}

// NoticeAbout returns a notice without a code. predicate continues "server N".
func NoticeAbout(server shard.ServerID, predicate string) Notice {
	return Notice{Text: fmt.Sprintf("server %s %s", server, predicate)}
}

// Reply returns the notice as the reply to a request.
func (n Notice) Reply(request uint64) *Reply {
	return &Reply{Request: request, Status: StatusNotReady, Code: n.Code, Text: n.Text}
}

// Reported words a server's notice or note as a sentence that names the server.
func Reported(sender shard.ServerID, text string) string {
	subject := fmt.Sprintf("server %s ", sender)
	switch {
	case strings.HasPrefix(text, subject):
		return text
	case strings.HasPrefix(text, "server "), strings.HasPrefix(text, LostData):
		return subject + "reports: " + text
	}
	return subject + text
}

// A plain refusal answers a dialler whose release is unknown or too old. It is the HelloReply of
// frame version 7, which every release since 0.2.0 reads, with zeros around its text. It never changes.
const (
	plainRefusalVersion = 7
	zerosBeforeRefusal  = 76
	zerosAfterRefusal   = 32
)

// AppendPlainRefusal appends a frame that any release decodes as HelloReply{Refuse: text}.
func AppendPlainRefusal(b []byte, text string) []byte {
	start := len(b)
	b = BeginFrame(b, plainRefusalVersion, TypeHelloReply)
	b = AppendValues(b, new([zerosBeforeRefusal]byte), &text, new([zerosAfterRefusal]byte))
	return EndFrame(b, start)
}

// plainRefusal returns the text of a plain refusal, or "" if the frame is anything else.
func (f Frame) plainRefusal() (text string) {
	if f.Version == plainRefusalVersion && f.Type == TypeHelloReply {
		ReadValues(codec.NewReader(f.Payload), new([zerosBeforeRefusal]byte), &text)
	}
	return text
}
