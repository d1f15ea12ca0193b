package requestlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLine(t *testing.T) {
	e := Entry{Time: time.Unix(1, 5e8), Token: "shop", Operation: "transfer", ID: [16]byte{15: 1}, Subject: "a\"\n", Outcome: Answered,
		Items: 3, Committed: 2, Refused: 1}
	const want = `{"time":"1970-01-01T00:00:01.5Z","token":"shop","operation":"transfer","id":"00000000000000000000000001",` +
		`"subject":"a\"\n","outcome":"answered","items":3,"committed":2,"refused":1}` + "\n"
	require.Equal(t, want, string(e.appendTo(nil)))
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

		// The writer stalls on the first line, and the queue overflows by seven.
		l.Add(&Entry{Operation: "first"})
		<-time.After(2 * gather) // on the fake clock
		for range maxQueued + 7 {
			l.Add(&Entry{Operation: "later"})
		}
		close(d.stall)
		l.Close()

		// The loss is reported, and marked at the end of the log.
		text := d.text.String()
		require.Equal(t, maxQueued+2, strings.Count(text, "\n"))
		require.Equal(t, 7, warned)
		require.True(t, strings.HasSuffix(text, `"operation":"lines_lost","items":7}`+"\n"), text)
	})
}

func TestAFullDiskIsReportedAndTheGapIsMarked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, warnings := &disk{stall: make(chan struct{}), room: 60}, []string(nil)
		close(d.stall)
		l := New(d, func(lost int, cause error) { warnings = append(warnings, fmt.Sprint(lost, " ", cause)) })

		// Only one of three lines fits the disk.
		for range 3 {
			l.Add(&Entry{Operation: "a"})
		}
		<-time.After(10 * time.Second) // on the fake clock

		// Once there is room, the log marks the gap.
		d.mu.Lock()
		d.room = 1000
		d.mu.Unlock()
		<-time.After(2 * retryAfter) // on the fake clock
		l.Close()
		lines := strings.Split(d.text.String(), "\n")
		require.Len(t, lines, 4)
		require.True(t, strings.HasSuffix(lines[2], `"lines_lost","items":2}`), lines[2])
		require.Equal(t, []string{"2 disk full"}, warnings)
	})
}

func TestFilesRotate(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName)
	for i := range 11 {
		f := NewFile(path, 4*files) // as after a restart
		_, err := fmt.Fprintf(f, "%x\n", i)
		require.NoError(t, err)
		f.close()
	}
	for suffix, want := range map[string]string{"": "a\n", ".1": "8\n9\n", ".2": "6\n7\n", ".3": "4\n5\n", ".4": ""} {
		got, _ := os.ReadFile(path + suffix)
		require.Equal(t, want, string(got), suffix)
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
