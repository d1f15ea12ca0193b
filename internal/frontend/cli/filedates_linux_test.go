package cli

import (
	"io"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/process"
	"raftbank/lab/sessiontest"
)

func TestReversalOfAClosedPeriodIsAskedOnATerminal(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	b := reversalBank{t, clientOf(t, served)}
	file := b.file(datedHeader + "1,2,3,2020-01-15\n")
	b.want(exit.OK, "file-transfer "+file)
	b.want(exit.OK, "books close 2020-01-31")
	for _, c := range []struct{ answer, balance string }{{"n\n", "13"}, {"y\n", "10"}} {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		a := NewApp(program, io.Discard, program)
		a.Getenv = func(string) string { return "" }
		a.connect = func(clienthook.Hook, client.Options) (backend, error) { return staysOpen{b.c}, nil }
		_, _ = user.WriteString(c.answer)
		a.main(t.Context(), []string{"reverse", "-q", "--file", file})
		_ = program.Close()
		text, _ := io.ReadAll(user) // ends with an error, as terminals do
		_ = user.Close()
		if !strings.Contains(string(text), "Continue?") {
			t.Errorf("no question in %s", text)
		}
		b.has(map[string]string{"2": c.balance})
	}
}
