package paycmd_test

import (
	"context"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// euroDefault reports EUR for company accounts, as a bank with founding accounts in EUR does.
type euroDefault struct{ app.Backend }

func (b euroDefault) CurrencyOf(ctx context.Context, accounts ...client.Account) (client.Currency, error) {
	for _, a := range accounts {
		if !a.OfBank() {
			return b.Backend.CurrencyOf(ctx, a)
		}
	}
	return "EUR", nil
}

// The currency in which a typed amount is read must not count as one that the user has named.
func TestTypedCompanyPartNeedsItsCurrency(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c := euroDefault{clitest.ClientOf(t, served)}
	const topUp = "transfer @world cleo:wallet 100 + @fees @world 1.75 --id top-up"
	for _, step := range []struct {
		line string
		code int
		says string
	}{
		{"account open cleo:wallet --currency USD", exit.OK, ""},
		{topUp, exit.Usage, "--currency USD"},
		{topUp + " --currency USD", exit.OK, "1.75"},
	} {
		if code, text := clitest.RunLine(t, c, step.line); code != step.code || !strings.Contains(text, step.says) {
			t.Errorf("%s: exit %d, want %d and %q\n%s", step.line, code, step.code, step.says, text)
		}
	}
}
