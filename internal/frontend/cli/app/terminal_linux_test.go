package app_test

import (
	"fmt"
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

// TestProgressIsNotMixedIntoJSON runs a payment file on a terminal. The progress line must appear
// with the table format, but not between lines of JSON.
func TestProgressIsNotMixedIntoJSON(t *testing.T) {
	var file strings.Builder
	for i := range 500 {
		fmt.Fprintf(&file, "%d %d 1\n", 2*i+1, 2*i+2)
	}
	for format, shown := range map[string]bool{"jsonl": false, "table": true} {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		a := app.New(strings.NewReader(file.String()), program, program)
		a.Getenv = func(string) string { return "" }
		a.IDs = new(app.ShownIDs) // without a file
		b := clitest.NewMemBank(t)
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }
		begin, looks := a.Now(), 0
		a.Now = func() time.Time { looks++; return begin.Add(time.Duration(looks) * time.Second) }
		read := make(chan string)
		go func() {
			text, _ := io.ReadAll(user) // reading a closed terminal ends with an error
			read <- string(text)
		}()
		code := cli.Run(t.Context(), a, []string{"file-transfer", "-", "--batch", "x", "-o", format})
		_ = program.Close()
		text := <-read
		_ = user.Close()
		require.Equal(t, exit.OK, code, "%s: %s", format, text)
		require.Equal(t, shown, strings.Contains(text, "of 500 lines"), format)
		if !shown {
			require.NotContains(t, text, "\x1b[K", format)
		}
	}
}

// An old Windows console takes the same path as a dumb terminal.
func TestTerminalWithoutEscapesGetsPlainText(t *testing.T) {
	for name, wantEscapes := range map[string]bool{"xterm": true, "dumb": false} {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		a := app.New(program, program, program)
		a.Getenv = func(variable string) string { return map[string]string{"TERM": name}[variable] }
		a.IDs = new(app.ShownIDs) // without a file
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return clitest.NewMemBank(t), nil }

		// Print a progress line, and the coloured result of a transfer that is refused before it is sent.
		a.Progress("3 of 10 lines")
		cli.Run(t.Context(), a, []string{"transfer", "1", "1", "5"})
		require.NoError(t, program.Close())
		text, _ := io.ReadAll(user) // reading a closed terminal ends with an error
		require.NoError(t, user.Close())

		require.Contains(t, string(text), "3 of 10 lines")
		require.Equal(t, wantEscapes, strings.Contains(string(text), "\x1b[K"), "%q", text)
		require.Equal(t, wantEscapes, strings.Contains(string(text), "\x1b[0m"), "%q", text)
	}
}
