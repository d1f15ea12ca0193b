package requestlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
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
	seen, operation := 0, "transfer"
	for line := range bytes.Lines(text.Bytes()) {
		var got struct {
			Token, Operation string
			Details          []struct{ N int }
		}
		err := json.Unmarshal(line, &got)
		if err != nil || len(line) > 2*fullLineBytes || got.Token != "shop" || got.Operation != operation || got.Details[0].N != seen+1 {
			t.Fatalf("after %d items: %v in %s", seen, err, line)
		}
		seen += len(got.Details)
		operation = "continued"
	}
	if seen != items {
		t.Errorf("%d items, want %d", seen, items)
	}
}

func TestAFullQueueDropsDetailsBeforeLines(t *testing.T) {
	var text bytes.Buffer
	l := &Log{sinks: []*sink{{to: &text}}}
	for range 2 {
		for range 3 {
			l.Add(&Entry{Details: &Details{text: make([]byte, 0, maxQueuedBytes/2)}})
		}
		l.write()
	}
	if got := text.String(); strings.Count(got, "\n") != 6 || strings.Count(got, `"details_lost":true`) != 2 {
		t.Errorf("want 6 lines, 2 of them without details:\n%s", got)
	}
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
		lines := strings.Split(text.String(), "\n")
		if len(lines) != 3 || len(lines[0]) > 1<<10 || !strings.Contains(lines[0], `"items":50000,`) ||
			!strings.HasSuffix(lines[1], `"operation":"tokens_refused","items":1,"details":[{"host":"192.0.2.1","count":1}]}`) {
			t.Errorf("the log is\n%s", &text)
		}
	})
}
