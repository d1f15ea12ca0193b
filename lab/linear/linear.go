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

// Bounds of a history that is searched.
const (
	maxOps   = 400
	maxOpen  = 9       // transfers under way at once
	maxSteps = 1 << 20 // of one search, about a second of it
)

// Never is the Return of a transfer that nobody saw end.
const Never = math.MaxInt64

// Sums is an account as its readers see it: what was credited and debited so far, its opening included.
type Sums struct {
	In  ledger.Amount `json:"in"`
	Out ledger.Amount `json:"out"`
}

// String returns "in 12 out 4".
func (s Sums) String() string { return fmt.Sprintf("in %s out %s", s.In, s.Out) }

func (s Sums) plus(d Sums) Sums {
	in, okIn := s.In.Add(d.In)
	out, okOut := s.Out.Add(d.Out)
	if !okIn || !okOut {
		return Sums{} // beyond what the ledger allows: no read shows this
	}
	return Sums{In: in, Out: out}
}

func (s Sums) atLeast(d Sums) bool { return s.In.Cmp(d.In) >= 0 && s.Out.Cmp(d.Out) >= 0 }

// Op is one operation on an account: a strong read, or one side of a transfer that may have been applied.
type Op struct {
	Client int    `json:"client"`
	Name   string `json:"name,omitempty"` // a transfer's id
	Call   int64  `json:"call"`           // in any unit; equal times count as concurrent
	Return int64  `json:"return"`
	Read   bool   `json:"read,omitempty"`
	// Open says that the transfer may come at any time after Call, or never, and that the credits which pay for it may be
	// missing here. Its Return is Never.
	Open bool `json:"open,omitempty"`
	// Sums are what a read saw, or what a transfer adds.
	Sums
}

// History is what is known of one account from its opening on.
type History struct {
	Account shard.Account `json:"account"`
	Opening Sums          `json:"opening"`
	Ops     []Op          `json:"ops"`
}

// Check reports whether one order explains the history. decided is how many of its first operations
// were searched: fewer than there are if the search of all took too many steps. Reads that say nothing more do not count.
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

// searched returns the operations in the order of their beginnings, within the bounds, and without reads that say nothing more.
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

// fewerReads drops reads that say nothing more. Sums only grow, so that an account shows given ones in one stretch of time. It
// has begun when the first read of them has ended, and not ended when the last one begins: then every other read of them meets it.
func fewerReads(ops []Op) []Op {
	first, last := map[Sums]int{}, map[Sums]int{} // places of the first that ended, and of the last that began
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

// endAt ends a history before its n-th operation begins. Transfers that have begun by then and not ended stay open; such reads
// are left out, since they may have seen what is left out.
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

// model is the sequential specification of one account. It counts its steps, and takes none behind the bound.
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
			return op.Open || after.In.Cmp(after.Out) >= 0, after // nobody pays out more than came in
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

// Visualize writes a page that shows the history: who did what when, and how far an order was found.
// Errors: those of the writer.
func (h History) Visualize(w io.Writer) error {
	ops := h.searched()
	last := int64(0)
	for _, op := range ops {
		last = max(last, op.Call, op.Return%Never)
	}
	for i := range ops {
		ops[i].Return = min(ops[i].Return, last+1) // a picture ends
	}
	steps := 0
	m := h.model(&steps)
	_, info := porcupine.CheckOperationsVerbose(m, operations(ops), 0)
	return porcupine.Visualize(m, info, w)
}

// Sessions looks at every client by itself: what it has read never goes back, and it reads what it was told as committed. It
// returns a sentence for the first read that breaks this; "" if none does. No order explains such a history either, but this
// is checked over any length.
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
