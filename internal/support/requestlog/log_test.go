package requestlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestLine(t *testing.T) {
	e := Entry{Time: time.Unix(1, 5e8), Token: "shop", Operation: "transfer", ID: [16]byte{15: 1}, Subject: "a\"\n", Outcome: Answered,
		Counts: Counts{Items: 3, Committed: 2, Refused: 1}}
	const want = `{"time":"1970-01-01T00:00:01.5Z","token":"shop","operation":"transfer","id":"00000000000000000000000001",` +
		`"subject":"a\"\n","outcome":"answered","items":3,"committed":2,"refused":1}` + "\n"
	if got := string(e.appendTo(nil)); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

// disk is a writer that blocks until stall is closed, and accepts up to room bytes.
type disk struct {
	stall chan struct{}
	mu    sync.Mutex
	room  int
	text  bytes.Buffer
}

func (d *disk) Write(b []byte) (int, error) {
	<-d.stall
	d.mu.Lock()
	defer d.mu.Unlock()
	n, _ := d.text.Write(b[:min(len(b), d.room)])
	d.room -= n
	if n < len(b) {
		return n, errors.New("disk full")
	}
	return n, nil
}

func TestASlowDestinationDoesNotBlockAndLossesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, warned := &disk{stall: make(chan struct{}), room: 1 << 30}, 0
		l := New(d, func(lost int, _ error) { warned += lost })
		l.Add(&Entry{Operation: "first"})
		<-time.After(2 * gather) // on the fake clock
		for range maxQueued + 7 {
			l.Add(&Entry{Operation: "later"})
		}
		close(d.stall)
		l.Close()
		text := d.text.String()
		if n := strings.Count(text, "\n"); n != maxQueued+2 || warned != 7 || !strings.HasSuffix(text, `"operation":"lines_lost","items":7}`+"\n") {
			t.Errorf("%d lines, a warning about %d, and the end %q", n, warned, text[len(text)-80:])
		}
	})
}

func TestAFullDiskIsReportedAndTheGapIsMarked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, warnings := &disk{stall: make(chan struct{}), room: 60}, []string(nil)
		close(d.stall)
		l := New(d, func(lost int, cause error) { warnings = append(warnings, fmt.Sprint(lost, " ", cause)) })
		for range 3 {
			l.Add(&Entry{Operation: "a"})
		}
		<-time.After(10 * time.Second) // on the fake clock
		d.mu.Lock()
		d.room = 1000
		d.mu.Unlock()
		<-time.After(2 * retryAfter) // on the fake clock
		l.Close()
		lines := strings.Split(d.text.String(), "\n")
		if len(lines) != 4 || !strings.HasSuffix(lines[2], `"lines_lost","items":2}`) || !slices.Equal(warnings, []string{"2 disk full"}) {
			t.Errorf("lines %q, warnings %q", lines, warnings)
		}
	})
}

func TestFilesRotate(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName)
	for i := range 11 {
		f := NewFile(path, 4*files) // as after a restart
		if _, err := fmt.Fprintf(f, "%x\n", i); err != nil {
			t.Fatal(err)
		}
		f.close()
	}
	for suffix, want := range map[string]string{"": "a\n", ".1": "8\n9\n", ".2": "6\n7\n", ".3": "4\n5\n", ".4": ""} {
		if got, _ := os.ReadFile(path + suffix); string(got) != want {
			t.Errorf("%s%s has %q, want %q", FileName, suffix, got, want)
		}
	}
}

// BenchmarkEntry measures all the work for one request but the system call, which many share.
func BenchmarkEntry(b *testing.B) {
	l := &Log{sinks: []*sink{{to: io.Discard}}}
	for i := 0; b.Loop(); i++ {
		l.Add(&Entry{Token: "shop", Remote: "10.0.0.7:51234", Operation: "PUT /v1/transfers/{id}", ID: [16]byte{1}, Outcome: OK, Status: 200})
		if i%500 == 0 {
			l.write()
		}
	}
}
