package linear

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
)

func units(in, out uint64) Sums { return Sums{In: ledger.Units(in), Out: ledger.Units(out)} }

func read(call, ret int64, in, out uint64) Op {
	return Op{Client: 1, Call: call, Return: ret, Read: true, Sums: units(in, out)}
}

func credit(call, ret int64, n uint64) Op {
	return Op{Client: 2, Name: fmt.Sprintf("c%d", call), Call: call, Return: ret, Sums: units(n, 0)}
}

func debit(call, ret int64, n uint64) Op {
	return Op{Client: 3, Name: fmt.Sprintf("d%d", call), Call: call, Return: ret, Sums: units(0, n)}
}

func open(op Op) Op {
	op.Open, op.Return = true, Never
	return op
}

// TestCheck checks valid and invalid histories of an account with an opening balance of 10.
func TestCheck(t *testing.T) {
	for _, test := range []struct {
		name string
		ops  []Op
		ok   bool
	}{
		{"nothing", nil, true},
		{"one after the other", []Op{read(1, 2, 10, 0), credit(3, 4, 5), read(5, 6, 15, 0), debit(7, 8, 15), read(9, 9, 15, 15)}, true},
		{"a read during a transfer sees it", []Op{credit(1, 9, 5), read(2, 3, 15, 0)}, true},
		{"or does not", []Op{credit(1, 9, 5), read(2, 3, 10, 0)}, true},
		{"equal times are concurrent", []Op{credit(1, 3, 5), read(3, 4, 10, 0)}, true},
		{"two transfers seen one by one", []Op{credit(1, 9, 5), debit(1, 9, 3), read(2, 3, 10, 3), read(4, 5, 15, 3)}, true},
		{"unknown and seen", []Op{open(credit(1, 2, 5)), read(3, 4, 15, 0)}, true},
		{"unknown and never seen", []Op{open(credit(1, 2, 5)), read(3, 4, 10, 0), read(90, 91, 10, 0)}, true},
		{"unknown and seen late", []Op{open(credit(1, 2, 5)), read(3, 4, 10, 0), read(90, 91, 15, 0)}, true},
		{"paid out of what comes in at the same time", []Op{credit(1, 9, 5), debit(2, 8, 15)}, true},

		{"stale read", []Op{credit(1, 2, 5), read(3, 4, 10, 0)}, false},
		{"lost transfer", []Op{debit(1, 2, 4), read(3, 4, 10, 4), read(50, 60, 10, 0)}, false},
		{"applied twice", []Op{credit(1, 2, 5), read(3, 4, 20, 0)}, false},
		{"refused and applied all the same", []Op{read(3, 4, 10, 3)}, false},
		{"seen before it was submitted", []Op{read(1, 2, 15, 0), credit(3, 4, 5)}, false},
		{"overdraft", []Op{debit(1, 2, 6), debit(3, 4, 5)}, false},
		{"paid out of what comes in later", []Op{debit(1, 2, 11), credit(3, 4, 5)}, false},
		{"reads that go back", []Op{open(credit(1, 2, 5)), read(3, 4, 15, 0), read(5, 6, 10, 0)}, false},
		{"two readers see two orders", []Op{open(credit(1, 2, 5)), open(debit(1, 2, 3)), read(3, 9, 15, 0), read(3, 9, 10, 3)}, false},
		{"half of a transfer", []Op{credit(1, 9, 5), read(2, 3, 12, 0)}, false},
	} {
		if ok, _ := (History{Account: 7, Opening: units(10, 0), Ops: test.ops}).Check(); ok != test.ok {
			t.Errorf("%s: linearizable = %t, want %t", test.name, ok, test.ok)
		}
	}
}

// TestRandomHistories checks that histories which are linearizable by construction are accepted,
// and are rejected once one of the searched reads is changed by one unit.
func TestRandomHistories(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		n := rapid.IntRange(1, 600).Draw(t, "operations")
		h := randomHistory(rand.New(rand.NewPCG(seed, 1)), n, rapid.IntRange(1, 12).Draw(t, "at once"))
		ok, decided := h.Check()
		if !ok || decided > maxOps {
			t.Fatalf("a history that was executed: %t, %d operations", ok, decided)
		}
		h.Ops = h.searched()[:decided]
		for i, op := range h.Ops {
			if op.Read {
				h.Ops[i].In, _ = op.In.Add(ledger.Units(1)) // all amounts are even, so an odd sum is impossible
				if ok, _ := h.Check(); ok {
					t.Fatal("a read of an odd sum has an order")
				}
				break
			}
		}
	})
}

// randomHistory returns a linearizable history. It executes n random operations in order, and gives
// each a random interval around the instant of its execution.
func randomHistory(r *rand.Rand, n, atOnce int) History {
	h := History{Account: 7, Opening: units(1_000_000, 0)}
	state := h.Opening
	for i := range int64(n) {
		at := 100 * (i + 1)
		width := 100 * r.Int64N(int64(atOnce))
		op := Op{Client: int(i) % 8, Call: max(0, at-r.Int64N(width+1)), Return: at + r.Int64N(width+1)}
		switch r.IntN(3) {
		case 0:
			op.Read, op.Sums = true, state
		case 1:
			op.Sums = units(2*uint64(r.IntN(5)+1), 0)
		default:
			op.Sums = units(0, 2*uint64(r.IntN(5)+1))
		}
		if !op.Read {
			state = state.plus(op.Sums)
			if r.IntN(100) == 0 {
				op.Open, op.Return = true, Never
			}
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

func TestSessions(t *testing.T) {
	other := read(3, 4, 10, 0)
	other.Client = 9
	own := debit(1, 2, 4)
	own.Client = 1
	for _, test := range []struct {
		name, want string
		ops        []Op
	}{
		{"goes back", "after it had read in 15 out 0", []Op{read(1, 2, 15, 0), read(3, 4, 10, 0)}},
		{"another client may see less meanwhile", "", []Op{read(1, 2, 15, 0), other}},
		{"own write missed", "its own transfers make in 10 out 4", []Op{own, read(3, 4, 10, 0)}},
		{"below the opening", "make in 10 out 0", []Op{read(3, 4, 9, 0)}},
	} {
		got := History{Account: 5, Opening: units(10, 0), Ops: test.ops}.Sessions()
		if (test.want == "") != (got == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: %q, want %q", test.name, got, test.want)
		}
	}
}

func TestVisualize(t *testing.T) {
	var page bytes.Buffer
	h := History{Account: 7, Opening: units(10, 0), Ops: []Op{open(credit(1, 2, 5)), read(3, 4, 11, 0)}}
	if err := h.Visualize(&page); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"<html", "adds in 5 out 0 (c1)", "read: in 11 out 0"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
