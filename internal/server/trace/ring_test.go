package trace

import "testing"

func TestReaderGetsEachKeptEventOnceAndLearnsOfTheRest(t *testing.T) {
	const overwritten = 7
	r := ring{process: 1}
	for i := range ringEvents + overwritten {
		r.add(Event{Count: i})
	}
	next := 0
	page := Page{More: true, Cursor: Cursor{Process: 2, Next: 100}} // a cursor of an earlier process
	for page.More {
		page = r.read(page.Cursor)
		next += int(page.Missed)
		for _, e := range page.Events {
			if e.Count != next || next < overwritten {
				t.Fatalf("got event %d, want %d", e.Count, next)
			}
			next++
		}
	}
	if next != ringEvents+overwritten || len(r.read(page.Cursor).Events) != 0 {
		t.Errorf("the reader has stopped at event %d", next)
	}
}
