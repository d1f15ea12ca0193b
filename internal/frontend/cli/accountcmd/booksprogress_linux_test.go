package accountcmd_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
)

func TestOnlySlowReportsShowProgress(t *testing.T) {
	c := clitest.BooksBank(t)
	// onTerminal runs a report in which every page takes the given time.
	onTerminal := func(report string, pageTime time.Duration) string {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		defer user.Close()
		a := app.New(strings.NewReader(""), io.Discard, program)
		a.Getenv = func(string) string { return "" }
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return clitest.StaysOpen{Backend: c}, nil }
		now := time.Now()
		a.Now = func() time.Time {
			now = now.Add(pageTime)
			return now
		}
		require.Equal(t, exit.OK, cli.Run(t.Context(), a, []string{"books", report}))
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
