package httpapi

import (
	"encoding/hex"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	exampleTraceID     = "4bf92f3577b34da6a3ce929d0e0e4736"
	exampleTraceparent = "00-" + exampleTraceID + "-00f067aa0ba902b7-01"
)

// traceparents are values of the header, each with whether it is valid.
var traceparents = []struct {
	name, value string
	valid       bool
}{
	{"sampled", exampleTraceparent, true},
	{"not sampled", "00-" + exampleTraceID + "-00f067aa0ba902b7-00", true},
	{"later version", "cc-" + exampleTraceID + "-00f067aa0ba902b7-09", true},
	{"later version with another field", "cc-" + exampleTraceID + "-00f067aa0ba902b7-01-more", true},
	{"later version with longer flags", "cc-" + exampleTraceID + "-00f067aa0ba902b7-011", false},
	{"version 00 with another field", exampleTraceparent + "-more", false},
	{"version ff", "ff-" + exampleTraceID + "-00f067aa0ba902b7-01", false},
	{"empty", "", false},
	{"truncated", exampleTraceparent[:54], false},
	{"upper case", strings.ToUpper(exampleTraceparent), false},
	{"other separators", strings.ReplaceAll(exampleTraceparent, "-", "_"), false},
	{"zero trace id", "00-00000000000000000000000000000000-00f067aa0ba902b7-01", false},
	{"zero parent id", "00-" + exampleTraceID + "-0000000000000000-01", false},
	{"text as trace id", `00-ana@example.com","token":"admin1-00f067aa0ba902b7-01`, false},
	{"text as flags", "00-" + exampleTraceID + "-00f067aa0ba902b7-no", false},
}

// traceTextOf returns the trace id of a request with these values of traceparent, or "".
func traceTextOf(values ...string) string {
	id := traceIDOf(http.Header{"Traceparent": values})
	if id == [16]byte{} {
		return ""
	}
	return hex.EncodeToString(id[:])
}

func TestOnlyAValidTraceparentHasATraceID(t *testing.T) {
	for _, c := range traceparents {
		want := ""
		if c.valid {
			want = exampleTraceID
		}
		require.Equal(t, want, traceTextOf(c.value), c.name)
	}
	require.Empty(t, traceTextOf(), "missing")
	require.Empty(t, traceTextOf(exampleTraceparent, exampleTraceparent), "repeated")
}

// FuzzTraceparent compares the parser with the standard's grammar.
func FuzzTraceparent(f *testing.F) {
	for _, c := range traceparents {
		f.Add(c.value)
	}
	grammar := regexp.MustCompile(`(?s)^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}(-.*)?$`)
	forbidden := regexp.MustCompile(`(?s)^(ff|00.{54}|.{3}0{32}|.{36}0{16})`)
	f.Fuzz(func(t *testing.T, value string) {
		want := ""
		if fields := grammar.FindStringSubmatch(value); fields != nil && !forbidden.MatchString(value) {
			want = fields[1]
		}
		require.Equal(t, want, traceTextOf(value))
	})
}
