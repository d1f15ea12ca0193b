package service

import (
	"bytes"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestNewLogger(t *testing.T) {
	var out bytes.Buffer
	for _, c := range []struct{ level, format string }{{"loud", "text"}, {"info", "xml"}} {
		if _, err := NewLogger(&out, c.level, c.format); exit.From(err) == nil || exit.From(err).Code != exit.Usage {
			t.Errorf("%+v: %v, want a usage error", c, err)
		}
	}
	l, err := NewLogger(&out, "WARN", "json")
	if err != nil {
		t.Fatal(err)
	}
	l.Info("quiet")
	l.Warn("loud")
	if got := out.String(); strings.Contains(got, "quiet") || !strings.Contains(got, `"msg":"loud"`) {
		t.Errorf("want the message loud as JSON, and not the message quiet, in the log: %s", got)
	}
}
