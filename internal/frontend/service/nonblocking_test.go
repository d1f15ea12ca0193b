package service

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestSteadyWriterNeverWaits overfills the queue while the reader is stalled. The reader must then
// get the queued lines, the number of dropped lines, and the final message.
func TestSteadyWriterNeverWaits(t *testing.T) {
	r, to := io.Pipe()
	w := NewNonblockingWriter(to, func(w io.Writer, lost int) { _, _ = fmt.Fprintf(w, "lost %d\n", lost) })
	const lines = 30_000
	line := strings.Repeat("x", 99) + "\n"
	for range lines {
		if n, err := io.WriteString(w, line); n != len(line) || err != nil {
			t.Fatal(n, err)
		}
	}
	w.ending.Store(true)
	_, _ = io.WriteString(w, "last words\n")
	late, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	w.Flush(late) // times out, because the reader is stalled
	read, lost, last := 0, 0, false
	for in := bufio.NewScanner(r); read+lost < lines || !last; {
		if !in.Scan() {
			t.Fatal(in.Err())
		}
		var n int
		switch {
		case in.Text()+"\n" == line:
			read++
		case in.Text() == "last words":
			last = true
		default:
			if _, err := fmt.Sscanf(in.Text(), "lost %d", &n); err != nil {
				t.Fatalf("%q: %v; want a count of lost lines", in.Text(), err)
			}
			lost += n
		}
	}
	if read < maxQueuedLines || lost == 0 {
		t.Errorf("%d lines read, %d lost; want at least %d read, and some lost", read, lost, maxQueuedLines)
	}
	w.Flush(t.Context())
}

// TestSteadyWriterReportsFailedWrites checks that lost lines are reported once the stream works
// again.
func TestSteadyWriterReportsFailedWrites(t *testing.T) {
	out := &failingWriter{fails: 3}
	w := NewNonblockingWriter(out, func(w io.Writer, lost int) { _, _ = fmt.Fprintf(w, "lost %d\n", lost) })
	for i := range 4 {
		_, _ = fmt.Fprintf(w, "%d\n", i)
		w.Flush(t.Context())
	}
	w.Flush(t.Context()) // waits for the report that follows the previous flush

	// Each of the four lines was either written or reported as lost.
	got, told := out.String(), 0
	for line := range strings.Lines(got) {
		n := 1
		_, _ = fmt.Sscanf(line, "lost %d", &n)
		told += n
	}
	require.Equal(t, 4, told, got)
	require.Contains(t, got, "lost ")
	require.Contains(t, got, "3\n")
}

type failingWriter struct {
	strings.Builder
	fails int
}

func (f *failingWriter) Write(b []byte) (int, error) {
	if f.fails > 0 {
		f.fails--
		return 0, io.ErrClosedPipe
	}
	return f.Builder.Write(b)
}
