package scenes

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/server/trace"
	"raftbank/internal/text/human"
)

// Field is a part of a message. Raft's fields have the names of figure 2 of the Raft paper.
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

func field(name string, value any) Field { return Field{name, fmt.Sprint(value)} }

// describeMessage returns the name and the fields of the message that a step draws.
func describeMessage(e *event, step *Step) (name string, fields []Field) {
	name = string(e.Message)
	if e.Reply {
		name += " reply"
	}
	if len(e.Transfers) > 0 {
		return name, transferFields(e)
	}
	return name, append([]Field{field("term", e.Term)}, raftFields(e, step)...)
}

// raftFields returns the fields that follow the term.
func raftFields(e *event, step *Step) []Field {
	isVote := e.Message == trace.PreVote || e.Message == trace.RequestVote
	granted := "yes"
	if e.Refusal != "" {
		granted = "no"
	}
	switch {
	case isVote && e.Reply:
		return []Field{field("candidateId", step.To[0]), field("voteGranted", granted)}
	case isVote:
		return []Field{field("candidateId", step.From), field("lastLogIndex", e.Index), field("lastLogTerm", e.IndexTerm)}
	case e.Message != trace.AppendEntries:
		return nil
	case e.Reply && e.Refusal != "":
		return []Field{field("success", granted), field("prevLogIndex", e.Index)}
	case e.Reply:
		return []Field{field("success", granted), field("matchIndex", e.Index)}
	}
	return []Field{
		field("prevLogIndex", e.Index), field("prevLogTerm", e.IndexTerm),
		field("entries", entriesText(e)), field("leaderCommit", e.LeaderCommit),
	}
}

// entriesText returns the entries of an AppendEntries, such as "9 (prepare, term 1)" or "9–14".
func entriesText(e *event) string {
	if len(e.Entries) == 0 {
		return "none"
	}
	s := spanOf(e.Index+1, e.Entries)
	if s.first != s.last {
		return s.short()
	}
	return fmt.Sprintf("%d (%s, term %d)", s.first, e.Entries[0].Kind, e.Entries[0].Term)
}

// transferFields describes the first transfer of a request or a reply.
func transferFields(e *event) []Field {
	t := e.Transfers[0]
	fields := []Field{field("id", t.ID), field("votes", t.Votes), field("reason", human.Words(t.Reason)), field("status", e.Refusal)}
	if e.Reply {
		fields = slices.Insert(fields, 1, field("verdict", verdictOf(e, t)))
	} else {
		fields = append(fields, field("transfer", t.Movement))
	}
	if e.Count > 1 {
		fields = append(fields, field("other transfers", e.Count-1))
	}
	return slices.DeleteFunc(fields, func(f Field) bool { return f.Value == "" })
}

func verdictOf(e *event, t trace.Transfer) string {
	switch {
	case t.State == "prepared":
		return "YES"
	case t.State == "aborted" && e.Message == trace.Prepare:
		return "NO"
	}
	return strings.ToUpper(t.State)
}
