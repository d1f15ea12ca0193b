package requestlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLongDetailsAreContinued(t *testing.T) {
	const items = 10_000
	var text bytes.Buffer
	l := &Log{sinks: []*sink{{to: &text}}}
	d := l.NewDetails(items, 0)
	for i := range items {
		d.Begin()
		d.Count("n", i+1)
		d.Text("text", "\n\"")
		d.End()
	}
	l.Add(&Entry{Token: "shop", Operation: "transfer", Details: d})
	l.write()

	// Each line is valid and bounded, and continues where the last one ended.
	seen, operation := 0, "transfer"
	for line := range bytes.Lines(text.Bytes()) {
		var got struct {
			Token, Operation string
			Details          []struct{ N int }
		}
		err := json.Unmarshal(line, &got)
		require.NoError(t, err, "%s", line)
		require.LessOrEqual(t, len(line), 2*fullLineBytes, "%s", line)
		require.Equal(t, "shop", got.Token, "%s", line)
		require.Equal(t, operation, got.Operation, "%s", line)
		require.Equal(t, seen+1, got.Details[0].N, "%s", line)
		seen += len(got.Details)
		operation = "continued"
	}
	require.Equal(t, items, seen)
}

func TestAFullQueueDropsDetailsBeforeLines(t *testing.T) {
	var text bytes.Buffer
	l := &Log{sinks: []*sink{{to: &text}}}

	// In each round, the details of the third entry do not fit the queue.
	for range 2 {
		for range 3 {
			l.Add(&Entry{Details: &Details{text: make([]byte, 0, maxQueuedBytes/2)}})
		}
		l.write()
	}
	got := text.String()
	require.Equal(t, 6, strings.Count(got, "\n"))
	require.Equal(t, 2, strings.Count(got, `"details_lost":true`))
}

func TestRefusedTokensTakeOneShortLineAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		l := New(&text, func(int, error) { t.Error("lines were lost") })
		for i := range 50_000 {
			l.RefusedToken(fmt.Sprintf("[2001:db8:aaaa:bbbb:cccc:dddd:eeee:%x]:%d", i%1000, i))
		}
		<-time.After(5 * refusalsEvery) // on the fake clock
		l.RefusedToken("192.0.2.1:80")
		l.Close()

		// The flood takes one short line, and the later refusal another.
		lines := strings.Split(text.String(), "\n")
		require.Len(t, lines, 3)
		require.LessOrEqual(t, len(lines[0]), 1<<10)
		require.Contains(t, lines[0], `"items":50000,`)
		require.True(t, strings.HasSuffix(lines[1], `"operation":"tokens_refused","items":1,"details":[{"host":"192.0.2.1","count":1}]}`), lines[1])
	})
}
