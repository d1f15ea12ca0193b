package service

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestNewLogger(t *testing.T) {
	var out bytes.Buffer
	for _, c := range []struct{ level, format string }{{"loud", "text"}, {"info", "xml"}} {
		_, err := NewLogger(&out, c.level, c.format)
		require.ErrorIs(t, err, &client.Error{Code: client.CodeUsage}, "%+v", c)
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
