package repair

import (
	"fmt"
	"strings"

	"raftbank/internal/storage/store"
)

// Status is the state of a server's repairs.
type Status struct {
	// Lost counts the damaged blocks of which no peer has a copy, and Repairing the other damaged
	// blocks.
	Repairing, Lost int
	// Repaired counts the blocks that this process has repaired.
	Repaired uint64
	// Text names the worst damage and its remedy; "" if there is none.
	Text string
	// Stalled is set if the server cannot load its state or apply entries until a block is
	// repaired. Package eventloop sets it.
	Stalled bool
}

// Status returns the state of all repairs.
func (x *Exchange) Status() Status {
	x.followDamage()
	s := Status{Repaired: x.repaired}
	if len(x.fetches) == 0 {
		return s
	}
	worst := x.fetches[0]
	for _, f := range x.fetches {
		blocks := int((f.rows.End - f.rows.First) / store.BlockRows)
		if !x.lost(f) {
			s.Repairing += blocks
			continue
		}
		if s.Lost == 0 {
			worst = f
		}
		s.Lost += blocks
	}
	s.Text = x.describe(worst)
	if len(x.fetches) > 1 {
		s.Text += fmt.Sprintf(" (1 of %d damaged ranges; the server's log lists them)", len(x.fetches))
	}
	return s
}

// Lost returns the rows of which no server has a copy.
func (x *Exchange) Lost() (lost []store.RowRange) {
	for _, f := range x.fetches {
		if x.lost(f) {
			lost = append(lost, f.rows)
		}
	}
	return lost
}

// Progress is the state of the repair of some rows.
type Progress struct {
	Done bool
	// Overdue is set if several requests have not helped, although a peer may have the rows.
	Overdue bool
	// Text names the rows, and the remedy if an operator must act.
	Text string
}

// Progress returns the state of the repair of rows that a read has found damaged.
func (x *Exchange) Progress(rows store.RowRange) Progress {
	x.followDamage()
	f := x.overlapping(rows)
	if f == nil {
		return Progress{Done: true, Text: x.name(rows) + " were damaged"}
	}
	return Progress{Overdue: f.requests >= overdueRequests && !x.lost(f), Text: x.describe(f)}
}

func (x *Exchange) name(rows store.RowRange) string {
	return fmt.Sprintf("rows %d to %d of the history of %s", rows.First, rows.End-1, x.o.Shard)
}

func (x *Exchange) describe(f *fetch) string {
	damaged := x.name(f.rows) + " are damaged"
	switch {
	case x.lost(f):
		return damaged + ", and no server has an intact copy. Keep the servers running, and take the rows from a backup: raftbank repair DIR"
	case f.requests < overdueRequests:
		return damaged + ", and are being repaired from another server"
	case f.refusal != nil:
		return fmt.Sprintf("%s, and another server's copy cannot be used yet: %v", damaged, f.refusal)
	case len(f.lacking) == len(x.o.Peers):
		return damaged + ", and their repair is waiting for another server to catch up"
	}
	var silent []string
	for _, peer := range x.o.Peers {
		if _, answered := f.lacking[peer]; !answered {
			silent = append(silent, peer.String())
		}
	}
	return fmt.Sprintf("%s, and their repair is waiting for server %s: start it",
		damaged, strings.Join(silent, " or "))
}
