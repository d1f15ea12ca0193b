package wire

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReportedNamesTheServerOnce(t *testing.T) {
	for text, want := range map[string]string{
		"lost data: entry 7":           "server 1 reports: lost data: entry 7",
		"server 1 is reading its log":  "server 1 is reading its log",
		"server 12 is out of space":    "server 1 reports: server 12 is out of space",
		"has no contact with a leader": "server 1 has no contact with a leader",
	} {
		require.Equal(t, want, Reported(1, text))
	}
}

// Every release must read these bytes, so never edit them.
func TestPlainRefusalNeverChanges(t *testing.T) {
	frame := AppendPlainRefusal(nil, "no")
	require.Equal(t, "0702"+strings.Repeat("00", 76)+"020000006e6f"+strings.Repeat("00", 32), hex.EncodeToString(frame[prefixBytes:]))

	m, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
	require.NoError(t, err)
	require.Equal(t, &HelloReply{Refuse: "no"}, m)
}
