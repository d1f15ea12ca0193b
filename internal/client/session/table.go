package session

// Table maps increasing numbers, such as request ids, to values. It is a slice indexed by number,
// so a lookup needs no hashing, and its memory is proportional to the span from the oldest number
// in it to the newest. The zero value of T means that a number is absent, and must not be stored.
// The zero Table is empty, and its first number is 1.
type Table[T comparable] struct {
	base    uint64 // the number of entries[0]; 0 if the table was never used
	head    int    // all entries before this index have been removed
	entries []T
	live    int
}

// compactAt is how many removed entries must precede the first value before Remove moves the values
// to the front.
const compactAt = 256

// Next returns the number that Add gives to the next value.
func (t *Table[T]) Next() uint64 { return max(t.base, 1) + uint64(len(t.entries)) }

// Add adds a value under the next number.
func (t *Table[T]) Add(v T) uint64 {
	n := t.Next()
	t.Put(n, v)
	return n
}

// Put sets the value of a number. The number must be in the table, or above all earlier numbers.
func (t *Table[T]) Put(n uint64, v T) {
	var none T
	if len(t.entries) == 0 {
		t.base = n
	}
	if n < t.base {
		panic("session: a number below the table")
	}
	for t.base+uint64(len(t.entries)) <= n {
		t.entries = append(t.entries, none)
	}
	at := &t.entries[n-t.base]
	if *at == none {
		t.live++
	}
	*at = v
}

// Get returns the value of a number, or the zero value if it is absent.
func (t *Table[T]) Get(n uint64) T {
	var none T
	if n < t.base || n-t.base >= uint64(len(t.entries)) {
		return none
	}
	return t.entries[n-t.base]
}

// Remove removes a number and reports whether it was present.
func (t *Table[T]) Remove(n uint64) bool {
	var none T
	if t.Get(n) == none {
		return false
	}
	t.entries[n-t.base] = none
	t.live--
	for t.head < len(t.entries) && t.entries[t.head] == none {
		t.head++
	}
	switch {
	case t.head == len(t.entries):
		t.base += uint64(len(t.entries))
		t.head = 0
		t.entries = t.entries[:0]
	case t.head >= compactAt && t.head > len(t.entries)/2:
		rest := copy(t.entries, t.entries[t.head:])
		clear(t.entries[rest:])
		t.base += uint64(t.head)
		t.head = 0
		t.entries = t.entries[:rest]
	}
	return true
}

// Len returns how many values there are.
func (t *Table[T]) Len() int { return t.live }

// All calls f with each number and its value, in ascending order. f may remove numbers. It may also
// add numbers, which All does not visit.
func (t *Table[T]) All(f func(n uint64, v T)) {
	var none T
	for n, end := t.base+uint64(t.head), t.base+uint64(len(t.entries)); n < end; n++ {
		if v := t.Get(n); v != none {
			f(n, v)
		}
	}
}
