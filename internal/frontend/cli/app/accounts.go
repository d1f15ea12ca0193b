package app

import (
	"context"
	"errors"
	"strings"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/precheck"
)

// FindAccount looks up an account that a command reads or changes. The client's advice to open a missing
// account suits payments only; here the name is more likely mistyped, or is an id.
func FindAccount(ctx context.Context, c Backend, text string) (client.Account, error) {
	b := bank.New(c, nil)
	account, err := b.Account(ctx, Operator, text)
	if err == nil {
		return account, nil
	}
	if !errors.Is(err, client.ErrNoAccount) || strings.HasPrefix(text, "@") {
		return 0, err
	}
	e := exit.From(err)
	if id, err := client.TextID("transfer", "", text); err == nil {
		if p, err := b.Payment(ctx, Operator, text); err == nil && len(p.Parts) > 0 {
			return 0, e.Hint("that is the id of a transfer; to see it, run: raftbank get-transfer %s", text)
		}
		if isHold(ctx, c, text, id) {
			return 0, e.Hint("that is the id of a hold; to see it, run: raftbank hold show %s", text)
		}
	}
	return 0, e.Hint("to list the accounts of its owner, run: raftbank account list --owner %s", shard.OwnerOf(text))
}

// AccountOf resolves an account's name or number. Only a name needs a request to the bank.
func (a *App) AccountOf(ctx context.Context, c Backend, word string) (client.Account, error) {
	if !shard.IsName(word) {
		return parseAccount(a.Topology, word)
	}
	return FindAccount(ctx, c, word)
}

// parseAccount reads the account of a command. Errors: usage if it is not an integer, refused if no
// shard has it.
func parseAccount(t *shard.Topology, word string) (client.Account, error) {
	canonical, ok := precheck.Integer(word)
	if !ok {
		return 0, exit.Usagef("invalid account %q: must be an account number or a lower-case name", word)
	}
	account, ok := precheck.Account(t, canonical)
	if !ok {
		return 0, exit.Errorf(client.CodeRefused, "%s", precheck.NoAccount(t, canonical))
	}
	return account, nil
}

// IsCompanyName reports whether a word has the form of a company account's name.
func IsCompanyName(word string) bool { return strings.HasPrefix(word, "@") }

// CompanyNumber looks up a company account by its name. ok is false if there is no such account, and err
// is set if the bank could not be queried. A command queries the bank at most once.
func (a *App) CompanyNumber(name string) (account client.Account, ok bool, err error) {
	if a.Topology == nil {
		return 0, false, nil
	}
	if own, ok := a.Topology.BankAccount(name); ok || !shard.IsBankName(name) || a.known == nil {
		return client.Account(own), ok, nil
	}
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	if a.known.company == nil {
		a.known.company = map[string]client.Account{}
		a.known.companyErr = a.readCompanyNumbers(a.known.company)
	}
	account, ok = a.known.company[name]
	return account, ok, a.known.companyErr
}

func (a *App) readCompanyNumbers(into map[string]client.Account) error {
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	chart, err := BooksOf(c).Chart(context.Background())
	for _, x := range chart.Accounts {
		into[x.Name] = x.Account
	}
	return err
}

// HoldStatus detects a hold's text id that the user gave as a transfer's id. It returns the status
// of the hold whose text id is word, or "" if there is no such hold.
func HoldStatus(ctx context.Context, c Backend, word string, id client.ID) string {
	other, err := client.HoldID(word)
	if err != nil || other == id {
		return ""
	}
	h, err := bank.New(c, nil).Hold(ctx, Operator, bank.HoldRef{ID: other.String()})
	if errors.Is(err, client.ErrHoldAmbiguous) {
		return "ambiguous"
	}
	return h.Status
}

// isHold reports whether HoldStatus finds a hold.
func isHold(ctx context.Context, c Backend, word string, id client.ID) bool {
	return HoldStatus(ctx, c, word, id) != ""
}
