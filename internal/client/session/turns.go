package session

import "slices"

// turns has the lists that wait for a place in one window. Their readers take turns, so a reader
// with many lists delays another by only one of them.
type turns struct {
	order    []*reader // the next one first
	byName   map[string]*reader
	numItems int // of all readers
}

// reader has the waiting lists of one Call.Reader.
type reader struct {
	name  string
	items []*item // oldest first; never empty, but may include items that are done
}

func (t *turns) add(it *item) {
	name := it.op.call.Reader
	r := t.byName[name]
	if r == nil {
		r = &reader{name: name}
		t.byName[name] = r
		t.order = append(t.order, r)
	}
	r.items = append(r.items, it)
	t.numItems++
}

// next removes and returns the list that gets a free place, or nil if none waits. It passes over the
// lists whose deadline is before answerTick, because the server would work on them in vain. If all
// are like that, the place would stay empty, so it goes to a list that has not waited long.
func (t *turns) next(answerTick uint64) *item {
	inTime := func(it *item) bool { return !it.done() && it.op.call.deadlineTick >= answerTick }
	for turn := 0; turn < len(t.order); {
		r := t.order[turn]
		for len(r.items) > 0 && r.items[0].done() {
			r.items = removeNearFront(r.items, 0)
			t.numItems--
		}
		if len(r.items) == 0 {
			t.order = removeNearFront(t.order, turn)
			delete(t.byName, r.name)
			continue
		}
		if at := slices.IndexFunc(r.items, inTime); at >= 0 {
			return t.take(turn, at)
		}
		turn++
	}
	if len(t.order) == 0 {
		return nil
	}
	items := t.order[0].items
	newest := len(items) - 1
	for items[newest].done() {
		newest--
	}
	return t.take(0, newest)
}

// take removes and returns a list of the reader at a position of the order, whose turn then ends.
func (t *turns) take(turn, at int) *item {
	r := t.order[turn]
	it := r.items[at]
	r.items = removeNearFront(r.items, at)
	t.numItems--
	t.order = removeNearFront(t.order, turn)
	if len(r.items) > 0 {
		t.order = append(t.order, r)
	} else {
		delete(t.byName, r.name)
	}
	return it
}

// trim removes the items that are done.
func (t *turns) trim() {
	t.numItems = 0
	t.order = slices.DeleteFunc(t.order, func(r *reader) bool {
		r.items = slices.DeleteFunc(r.items, (*item).done)
		t.numItems += len(r.items)
		if len(r.items) == 0 {
			delete(t.byName, r.name)
		}
		return len(r.items) == 0
	})
}

// removeNearFront removes the element at i by moving those before it, so that its cost does not grow
// with the length of a queue.
func removeNearFront[T any](queue []*T, i int) []*T {
	copy(queue[1:], queue[:i])
	queue[0] = nil
	return queue[1:]
}
