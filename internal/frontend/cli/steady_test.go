package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// TestSteadyWriterNeverWaits writes more than there is room for while nobody reads, and then reads: what had room, how many lines
// had none, and the last words.
func TestSteadyWriterNeverWaits(t *testing.T) {
	r, to := io.Pipe()
	w := newSteadyWriter(to, func(w io.Writer, lost int) { _, _ = fmt.Fprintf(w, "lost %d\n", lost) })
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
	w.flush(late) // nobody reads: it gives up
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
				t.Fatalf("%q: %v", in.Text(), err)
			}
			lost += n
		}
	}
	if read < steadyLines || lost == 0 {
		t.Errorf("%d lines read, %d lost", read, lost)
	}
	w.flush(t.Context())
}

// TestSteadyWriterToNobody: a stream that fails is told of once it works again.
func TestSteadyWriterToNobody(t *testing.T) {
	out := &failingWriter{fails: 3}
	w := newSteadyWriter(out, func(w io.Writer, lost int) { _, _ = fmt.Fprintf(w, "lost %d\n", lost) })
	for i := range 4 {
		_, _ = fmt.Fprintf(w, "%d\n", i)
		w.flush(t.Context())
	}
	w.flush(t.Context()) // whatever was still to be told is told before this
	got, told := out.String(), 0
	for line := range strings.Lines(got) {
		n := 1
		_, _ = fmt.Sscanf(line, "lost %d", &n)
		told += n
	}
	if told != 4 || !strings.Contains(got, "lost ") || !strings.Contains(got, "3\n") {
		t.Errorf("of 4 lines it tells %d: %q", told, got)
	}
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
