package filecmd_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/sessiontest"
)

// paidInClosedMonth returns a bank, and a file that it has paid in a month that is now closed.
func paidInClosedMonth(t *testing.T) (clitest.Teller, string) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	b := clitest.Teller{T: t, Bank: clitest.ClientOf(t, served)}
	file := b.File(datedHeader + "1,2,3,2020-01-15\n")
	b.Want(exit.OK, "file-transfer "+file)
	b.Want(exit.OK, "books zone UTC")
	b.Want(exit.OK, "books close 2020-01-31")
	return b, file
}

func TestReversalOfAClosedPeriodIsAskedOnATerminal(t *testing.T) {
	b, file := paidInClosedMonth(t)
	for _, c := range []struct{ answer, balance string }{{"n\n", "13"}, {"y\n", "10"}} {
		if text := onTerminal(b, c.answer, "reverse --file "+file); !strings.Contains(text, "Continue?") {
			t.Errorf("no question in %s", text)
		}
		b.Has(map[string]string{"2": c.balance})
	}
}

// onTerminal runs a line on a terminal, and returns what that shows. A final > redirects the output.
func onTerminal(b clitest.Teller, typed, line string) string {
	user, program, err := process.Terminal()
	if err != nil {
		b.Skip(err)
	}
	defer func() { _ = user.Close() }()
	var out io.Writer = program
	line, redirected := strings.CutSuffix(line, ">")
	if redirected {
		out = io.Discard
	}
	a := app.New(program, out, program)
	a.Getenv = func(string) string { return "" }
	a.IDs = new(app.ShownIDs) // without a file
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
		return clitest.StaysOpen{Backend: b.Bank}, nil
	}
	_, _ = user.WriteString(typed)
	cli.Run(b.Context(), a, strings.Fields(line))
	_ = program.Close()
	text, _ := io.ReadAll(user) // reading a closed terminal ends with an error
	return string(text)
}

func TestScriptOnATerminalGetsNoQuestion(t *testing.T) {
	for _, script := range []string{" -q", " >"} {
		b, dated := paidInClosedMonth(t)

		text := onTerminal(b, "n\n", "reverse --file "+dated+script)

		require.Contains(t, text, "warning")
		require.NotContains(t, text, "[y/N]")
		b.Has(map[string]string{"2": "10"})
	}
}
