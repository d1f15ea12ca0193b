package accounts

import "raftbank/internal/support/codec"

// Cap is an account's maximum balance. The zero Cap means that there is none.
type Cap struct {
	Max Amount // at most MaxAmount; zero unless Set
	Set bool
}

// CapSize is the size in bytes of an encoded Cap.
const CapSize = 16

// capSet is the top bit of an amount, which no valid amount uses.
const capSet = 1 << 63

// AppendTo appends Max plus 2^127, or zeros if there is no cap.
func (c Cap) AppendTo(b []byte) []byte {
	if c.Set {
		c.Max.Hi |= capSet
	}
	return c.Max.AppendTo(b)
}

// ReadCap reads what AppendTo wrote.
func ReadCap(r *codec.Reader) Cap {
	v := ReadAmount(r)
	if v.Hi&capSet != 0 {
		v.Hi &^= capSet
		return Cap{Max: v, Set: true}
	}
	if !v.IsZero() {
		r.Invalid("invalid maximum balance")
	}
	return Cap{}
}

// String returns Max in decimal, or "" if there is no cap.
func (c Cap) String() string {
	if !c.Set {
		return ""
	}
	return c.Max.String()
}

// ExceededBy reports whether a credit would take a balance, with its prepared credits, above the
// cap. Prepared debits and holds are not subtracted, because they may never be posted.
func (c Cap) ExceededBy(s *Sums, credit Amount) bool {
	in := s.CreditsPosted.WideAdd(s.CreditsPending).WideAdd(credit)
	return c.Set && in.Cmp(s.DebitsPosted.WideAdd(c.Max)) > 0
}

// Cap returns the cap of an account.
func (t *Table) Cap(slot int) Cap {
	if !t.At(slot).Capped {
		return Cap{}
	}
	return Cap{Max: t.caps[slot], Set: true}
}

// SetCap sets or removes the cap of an account. It may be below the balance.
func (t *Table) SetCap(slot int, c Cap) {
	t.Edit(slot).Capped = c.Set
	if !c.Set {
		delete(t.caps, slot)
		return
	}
	if t.caps == nil {
		t.caps = map[int]Amount{}
	}
	t.caps[slot] = c.Max
}

// Caps returns the number of accounts that have a cap.
func (t *Table) Caps() int { return len(t.caps) }
