package clientserver_test

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// The shell of a client server reports to its console, also what it refuses without sending it.
func TestConsoleListsUnsentRequestsAsTheyWereTyped(t *testing.T) {
	c := clitest.NewBank(t)
	b := clitest.Teller{T: t, Bank: c}
	b.Open("tom:eur")
	b.Want(exit.OK, "transfer @world tom:eur 50")
	b.Want(exit.OK, "hold tom:eur @world 5 --until 2099-01-01 --id rent")
	type failure struct{ From, To, Amount string }
	for name, x := range map[string]struct {
		args []string
		want failure
	}{
		"a mistyped name":   {strings.Fields("transfer tom:eur bakrey:eur 5"), failure{"tom:eur", "bakrey:eur", ""}},
		"an unknown number": {strings.Fields("transfer 1 99999 5"), failure{"1", "99999", ""}},
		"a capture":         {strings.Fields("hold capture rent 1 bakrey:eur"), failure{"tom:eur", "bakrey:eur", ""}},
		"a line of a file": {
			[]string{"file-transfer", b.File("from,to,amount\ntmo:eur,tom:eur,5\n")}, failure{"tmo:eur", "tom:eur", ""},
		},
	} {
		t.Run(name, func(t *testing.T) {
			// Run the command with a recorder that feeds a console.
			var out strings.Builder
			a := app.New(strings.NewReader(""), &out, &out)
			a.Getenv = func(string) string { return "" }
			a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return clitest.StaysOpen{Backend: c}, nil }
			server := serveBank(t, c)
			a.Recorder = server.Recorder
			cli.Run(t.Context(), a, x.args)

			// The console has the names, and no amount of zero.
			w := httptest.NewRecorder()
			server.Console.Live(w, httptest.NewRequest("GET", "/console/live", nil))
			var live struct{ Failed []failure }
			require.NoError(t, json.Unmarshal(w.Body.Bytes(), &live))
			require.Equal(t, []failure{x.want}, live.Failed, out.String())
		})
	}
}
