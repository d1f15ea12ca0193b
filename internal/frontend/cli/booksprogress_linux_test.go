package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/process"
)

func TestOnlySlowReportsShowProgress(t *testing.T) {
	c := booksBank(t)
	// onTerminal runs a report in which every page takes the given time.
	onTerminal := func(report string, pageTime time.Duration) string {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		defer user.Close()
		a := newApp(strings.NewReader(""), io.Discard, program)
		a.Getenv = func(string) string { return "" }
		a.connect = func(clienthook.Hook, client.Options) (backend, error) { return staysOpen{c}, nil }
		now := time.Now()
		a.now = func() time.Time {
			now = now.Add(pageTime)
			return now
		}
		require.Equal(t, exit.OK, Run(t.Context(), a, []string{"books", report}))
		require.NoError(t, program.Close())
		text, _ := io.ReadAll(user) // reading a closed terminal ends with an error
		return string(text)
	}
	for _, report := range []string{"trial-balance", "income-statement", "balance-sheet"} {
		// The line counts the rows of both clusters, and is erased at the end.
		require.Regexp(t, `history: \d\d?% of .*history: 100% of \d+ rows\r\x1b\[K`, onTerminal(report, time.Second))
		require.NotContains(t, onTerminal(report, time.Millisecond), "history")
	}
}
