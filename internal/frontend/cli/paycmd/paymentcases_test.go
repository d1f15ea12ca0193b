package paycmd_test

import (
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestShortfallIsShownBesideAvailable(t *testing.T) {
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{"transfer @world bob:wallet 100", exit.OK, ""},
		{"hold bob:wallet ana:wallet 90 --until 2200-01-01T00:00:00Z", exit.OK, ""},
		{"transfer bob:wallet @world 50 --overdraw", exit.OK, ""},
		{"balance bob:wallet -o table", exit.OK, "balance 50.00, 0.00 available, a shortfall of 40.00, 90.00 held"},
		{"balance bob:wallet -o json", exit.OK, `"shortfall":"4000"`},
		{"account show bob:wallet -o table", exit.OK, "0.00 available 40.00 is the shortfall"},
	})
}

// A transfer from an account to itself is refused with id_conflict if its id has already paid.
// Otherwise it is refused with same_account.
func TestPayingOneselfUnderAPaidID(t *testing.T) {
	key := client.NewID().String()
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{"transfer ana:wallet ana:wallet 1 --id top -o json", exit.Refused, `"reason":"id_conflict"`},
		{"transfer 1 1 1 --id top -o json", exit.Refused, `"reason":"id_conflict"`},
		{"transfer 1 1 1 -o json --id " + key, exit.Refused, `"reason":"same_account"`},
		{"transfer 1 2 1 --id " + key, exit.OK, ""},
		{"transfer 1 1 1 -o json --id " + key, exit.Refused, `"reason":"id_conflict"`},
	})
}
