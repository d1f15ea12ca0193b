package payrun

// This file connects the ids of lines with those of single transfers. Package bank has the other
// direction.

import (
	"maps"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// noteLineID adds the line's id to its metadata, unless the note has it already or has no room for it.
func (p *line) noteLineID() {
	note := p.transfer.Note
	if p.ID == "" || note.ID != "" {
		return
	}
	note.Metadata = map[string]string{bank.LineIDKey: p.ID}
	maps.Copy(note.Metadata, p.transfer.Note.Metadata)
	if note.Check() == nil {
		p.transfer.Note = note
	}
}

// refuseCancelled returns the error for the lines in plan.cancelled.
func (r *Run) refuseCancelled() error {
	r.summary.BadLines = ProblemLines(r.o.Name, r.plan.cancelled.First)
	return exit.Usagef("%s has %s; nothing was sent", r.o.Name, human.Plural(r.plan.cancelled.Count, "cancelled id")).
		Hint("delete the listed lines, or give a line a new id if it is still due. Then repeat the command")
}
