package linear

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Limits of the search.
const (
	maxOps   = 400
	maxOpen  = 9       // concurrent transfers
	maxSteps = 1 << 20 // steps per search, which take about a second
)

// Never is the Return of a transfer whose outcome no client received.
const Never = math.MaxInt64

// Sums holds an account's total credits and total debits, including its opening balance.
type Sums struct {
	In  ledger.Amount `json:"in"`
	Out ledger.Amount `json:"out"`
}

// String formats the sums, for example "in 12 out 4".
func (s Sums) String() string { return fmt.Sprintf("in %s out %s", s.In, s.Out) }

func (s Sums) plus(d Sums) Sums {
	in, okIn := s.In.Add(d.In)
	out, okOut := s.Out.Add(d.Out)
	if !okIn || !okOut {
		return Sums{} // beyond the ledger's limit, so no valid read matches
	}
	return Sums{In: in, Out: out}
}

func (s Sums) atLeast(d Sums) bool { return s.In.Cmp(d.In) >= 0 && s.Out.Cmp(d.Out) >= 0 }

// Op is one operation on an account: a strong read, or one side of a transfer that may have been
// applied.
type Op struct {
	Client int    `json:"client"`
	Name   string `json:"name,omitempty"` // a transfer's id
	Call   int64  `json:"call"`           // in any unit; equal times count as concurrent
	Return int64  `json:"return"`
	Read   bool   `json:"read,omitempty"`
	// Open marks a transfer that may take effect at any time after Call, or never. The credits that
	// fund it may be missing from the history. Its Return is Never.
	Open bool `json:"open,omitempty"`
	// Sums are what a read saw, or what a transfer adds.
	Sums
}

// History holds the initial sums of one account and the operations observed on it.
type History struct {
	Account shard.Account `json:"account"`
	Opening Sums          `json:"opening"`
	Ops     []Op          `json:"ops"`
}

// Check reports whether the history is linearizable. If the history exceeds the limits, only a
// prefix is checked, which is halved until the search ends within maxSteps. decided is the number
// of operations that were checked, not counting redundant reads.
func (h History) Check() (ok bool, decided int) {
	ops := h.searched()
	for part := ops; ; part = endAt(ops, len(part)/2) {
		steps := 0
		ok := porcupine.CheckOperations(h.model(&steps), operations(part))
		if steps <= maxSteps {
			return ok, len(part)
		}
	}
}

// searched returns the operations to search: sorted by Call, without redundant reads, and truncated
// at maxOps or maxOpen.
func (h History) searched() []Op {
	ops := slices.Clone(h.Ops)
	slices.SortStableFunc(ops, func(x, y Op) int { return cmp.Compare(x.Call, y.Call) })
	ops = fewerReads(ops)
	for i, op := range ops {
		open := 0
		for _, o := range ops[:i] {
			if o.Return >= op.Call && !o.Read {
				open++
			}
		}
		if i >= maxOps || open > maxOpen {
			return endAt(ops, i)
		}
	}
	return ops
}

// fewerReads drops redundant reads. Among reads with the same result, it keeps the first to return
// and the last to begin.
//
// Sums only grow, so an account has given sums during a single interval. If both kept reads overlap
// that interval, it starts before any of the reads returns and ends after all have begun. The
// dropped reads then overlap it too.
func fewerReads(ops []Op) []Op {
	first, last := map[Sums]int{}, map[Sums]int{} // indexes in ops of the reads to keep
	for i, op := range ops {
		if !op.Read {
			continue
		}
		if at, seen := first[op.Sums]; !seen || op.Return < ops[at].Return {
			first[op.Sums] = i
		}
		last[op.Sums] = i
	}
	var kept []Op
	for i, op := range ops {
		if !op.Read || i == first[op.Sums] || i == last[op.Sums] {
			kept = append(kept, op)
		}
	}
	return kept
}

// endAt truncates a history just before ops[n] begins. Transfers that are in flight at that time
// become Open. Reads in flight are dropped, because they may have seen a dropped transfer.
func endAt(ops []Op, n int) []Op {
	if n >= len(ops) {
		return ops
	}
	var kept []Op
	for _, op := range ops[:n] {
		if op.Return >= ops[n].Call {
			if op.Read {
				continue
			}
			op.Open, op.Return = true, Never
		}
		kept = append(kept, op)
	}
	return kept
}

func operations(ops []Op) []porcupine.Operation {
	out := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		out[i] = porcupine.Operation{ClientId: op.Client, Call: op.Call, Return: op.Return, Input: op}
	}
	return out
}

// model returns the sequential specification of one account. It counts its steps, and rejects every
// step after maxSteps, which ends the search.
func (h History) model(steps *int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return h.Opening },
		Step: func(state, input, _ any) (bool, any) {
			if *steps++; *steps > maxSteps {
				return false, state
			}
			s, op := state.(Sums), input.(Op)
			if op.Read {
				return s == op.Sums, s
			}
			after := s.plus(op.Sums)
			return op.Open || after.In.Cmp(after.Out) >= 0, after // no overdrafts
		},
		DescribeOperation: func(input, _ any) string {
			op := input.(Op)
			if op.Read {
				return "read: " + op.Sums.String()
			}
			return fmt.Sprintf("adds %s (%s)", op.Sums, op.Name)
		},
		DescribeState: func(state any) string { return state.(Sums).String() },
	}
}

// Visualize writes an HTML page with each client's operations on a timeline, and the longest
// linearizations that were found. It returns any write error.
func (h History) Visualize(w io.Writer) error {
	ops := h.searched()
	last := int64(0)
	for _, op := range ops {
		last = max(last, op.Call, op.Return%Never)
	}
	for i := range ops {
		ops[i].Return = min(ops[i].Return, last+1) // keep the timeline finite
	}
	steps := 0
	m := h.model(&steps)
	_, info := porcupine.CheckOperationsVerbose(m, operations(ops), 0)
	return porcupine.Visualize(m, info, w)
}

// Sessions checks two guarantees for each client: its reads never go backwards, and they include
// its own committed transfers. It describes the first read that violates one, or returns "".
// Linearizability implies both, but unlike Check, Sessions covers histories of any length.
func (h History) Sessions() string {
	for i, r := range h.Ops {
		if !r.Read {
			continue
		}
		own := h.Opening
		for _, op := range h.Ops {
			switch {
			case op.Client != r.Client || op.Return >= r.Call:
			case !op.Read:
				own = own.plus(op.Sums)
			case !r.atLeast(op.Sums):
				return fmt.Sprintf("client %d read account %s as %s, after it had read %s", r.Client, h.Account, r.Sums, op.Sums)
			}
		}
		if !r.atLeast(own) {
			return fmt.Sprintf("client %d read account %s as %s (operation %d); its own transfers make %s", r.Client, h.Account, r.Sums, i, own)
		}
	}
	return ""
}
