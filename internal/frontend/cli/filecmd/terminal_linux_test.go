package filecmd_test

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
)

func TestUnclearDirectionIsAskedOnATerminal(t *testing.T) {
	for answer, sent := range map[string]int{"y\n": 1, "n\n": 0} {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		a, b := app.New(program, program, program), clitest.NewMemBank(t)
		a.Getenv = func(string) string { return "" }
		a.IDs = new(app.ShownIDs) // without a file
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }
		read := make(chan string)
		go func() {
			text, _ := io.ReadAll(user)
			read <- string(text)
		}()
		_, _ = user.WriteString(answer)
		cli.Run(t.Context(), a, []string{"file-transfer", clitest.NewFile(t, "pay.csv", "merchant,customer,refund\n1,2,3\n")})
		_ = program.Close()
		text := <-read
		_ = user.Close()

		// The prompt suggests --columns, and the answer decides whether the line is sent.
		require.Len(t, b.Sent, sent, "%q", answer)
		require.Contains(t, text, "--columns from=A,to=B", "%q", answer)
		require.Contains(t, text, "Is that correct?", "%q", answer)
	}
}
