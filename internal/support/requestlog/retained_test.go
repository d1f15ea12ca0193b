package requestlog

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPaymentsDoNotPushOutRetainedLines(t *testing.T) {
	dir := t.TempDir()
	l := New(NewFile(filepath.Join(dir, FileName), files*writeBytes), func(int, error) { t.Error("lines were lost") })
	for _, e := range []Entry{
		{Operation: "export", Outcome: OK},
		{Operation: "paid", Payments: true, Outcome: OK},
		{Operation: "voted", Payments: true, Outcome: Prepared},
		{Operation: "all paid", Payments: true, Outcome: Answered, Items: 2, Committed: 1, Prepared: 1},
		{Operation: "declined", Payments: true, Outcome: Refused},
		{Operation: "in doubt", Payments: true, Outcome: Unknown},
		{Operation: "half paid", Payments: true, Outcome: Answered, Items: 2, Committed: 1},
	} {
		e.Details = l.NewDetails(1, 0)
		e.Details.Begin()
		e.Details.Count("n", 1)
		e.Details.End()
		l.Add(&e)
	}

	// Payments replace every file of the ordinary log.
	for range 1000 {
		l.Add(&Entry{Operation: strings.Repeat("x", 1000), Payments: true, Outcome: OK})
	}
	l.Close()
	for _, suffix := range []string{"", ".1", ".2", ".3"} {
		text, err := os.ReadFile(filepath.Join(dir, FileName+suffix))
		require.NoError(t, err, suffix)
		require.NotContains(t, string(text), "export", suffix)
	}

	// The retained log still has everything except the successful payments.
	text, err := os.ReadFile(filepath.Join(dir, "requests-retained.log"))
	require.NoError(t, err)
	got := regexp.MustCompile(`\{"time":"[^"]+","operation":|"`).ReplaceAllString(string(text), "")
	const want = `export,outcome:ok,details:[{n:1}]}
declined,outcome:refused,details:[{n:1}]}
in doubt,outcome:unknown,details:[{n:1}]}
half paid,outcome:answered,items:2,committed:1}
`
	require.Equal(t, want, got)
}

func TestAFailingRetainedLogIsReportedAndSparesTheOther(t *testing.T) {
	dir := t.TempDir()

	// A directory is in the way of the retained log.
	require.NoError(t, os.Mkdir(filepath.Join(dir, "requests-retained.log"), 0o700))
	var cause error
	l := New(NewFile(filepath.Join(dir, FileName), 1<<20), func(_ int, err error) { cause = cmp.Or(cause, err) })
	l.Add(&Entry{Operation: "export"})
	l.Close()
	text, _ := os.ReadFile(filepath.Join(dir, FileName))
	require.ErrorContains(t, cause, "requests-retained.log")
	require.True(t, strings.HasSuffix(string(text), `"export"}`+"\n"))
}

func TestADeviceHasNoRetainedLog(t *testing.T) {
	require.Nil(t, retainedFile(NewFile(os.DevNull, 1<<20)))
}
