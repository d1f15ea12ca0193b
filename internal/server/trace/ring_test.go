package trace

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReaderGetsEachKeptEventOnceAndLearnsOfTheRest(t *testing.T) {
	const overwritten = 7
	r := ring{process: 1}
	for i := range ringEvents + overwritten {
		r.add(Event{Count: i})
	}

	// The reader is told how many events it has missed, and gets the others in order.
	next := 0
	page := Page{More: true, Cursor: Cursor{Process: 2, Next: 100}} // a cursor of an earlier process
	for page.More {
		page = r.read(page.Cursor)
		next += int(page.Missed)
		for _, e := range page.Events {
			require.Equal(t, next, e.Count)
			require.GreaterOrEqual(t, next, overwritten)
			next++
		}
	}
	require.Equal(t, ringEvents+overwritten, next)
	require.Empty(t, r.read(page.Cursor).Events)
}
