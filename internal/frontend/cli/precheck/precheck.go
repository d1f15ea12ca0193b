package precheck

import (
	"fmt"
	"math/big"
	"strings"
	"unicode"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
)

// Request is a transfer as it was typed: three integers of any size and sign.
type Request struct {
	From, To, Amount string
}

// Parse returns the request for three words, or an error that says which one is not an integer.
func Parse(from, to, amount string) (Request, error) {
	r := Request{}
	for _, w := range []struct {
		name, text string
		into       *string
	}{{"payer", from, &r.From}, {"payee", to, &r.To}, {"amount", amount, &r.Amount}} {
		canonical, ok := Integer(w.text)
		if !ok {
			hint := ""
			if strings.ContainsFunc(w.text, unicode.IsDigit) {
				hint = "; use digits only"
			}
			return Request{}, fmt.Errorf("%s is not an integer: %q%s", w.name, w.text, hint)
		}
		*w.into = canonical
	}
	return r, nil
}

// Integer parses a decimal integer of any size, and returns it without leading zeros or a plus
// sign.
func Integer(s string) (string, bool) {
	n, ok := new(big.Int).SetString(s, 10)
	if !ok {
		return "", false
	}
	return n.String(), true
}

// Refusal is the reason why the ledger is certain to refuse a request.
type Refusal struct {
	Reason  client.Reason
	Message string
}

// Check turns a request into a transfer, or returns why the ledger would refuse it. It decides only
// what every server would decide in the same way: an account that no shard has, an amount that is
// not positive or is too large, and an account that pays itself. The amount is in minor units.
func (r Request) Check(t *shard.Topology) (client.Transfer, *Refusal) {
	var accounts [2]client.Account
	for i, word := range []string{r.From, r.To} {
		account, ok := Account(t, word)
		if !ok {
			return client.Transfer{}, &Refusal{client.ReasonNoAccount, NoAccount(t, word)}
		}
		accounts[i] = account
	}
	if r.Amount == "0" || strings.HasPrefix(r.Amount, "-") {
		return client.Transfer{}, &Refusal{client.ReasonBadAmount, "amount must be positive: " + r.Amount}
	}
	amount, err := client.ParseAmount(r.Amount)
	if err != nil {
		return client.Transfer{}, &Refusal{client.ReasonBadAmount,
			fmt.Sprintf("amount %s exceeds the maximum of 2^96-1", r.Amount)}
	}
	if accounts[0] == accounts[1] {
		return client.Transfer{}, &Refusal{client.ReasonSameAccount,
			fmt.Sprintf("account %s cannot pay itself", r.From)}
	}
	return client.Transfer{From: accounts[0], To: accounts[1], Amount: amount}, nil
}

// Account returns the account with a number in the form that Integer returns, and whether a shard
// has it.
func Account(t *shard.Topology, word string) (client.Account, bool) {
	account, err := client.ParseAccount(word)
	_, ok := t.ShardOf(shard.Account(account))
	return account, err == nil && ok
}

// Refused returns the report of a refused request.
func (r Request) Refused(id client.ID, why *Refusal) report.Transfer {
	return report.Transfer{
		ID: id.String(), From: r.From, To: r.To, Amount: r.Amount,
		Outcome: client.Aborted, Reason: why.Reason, Detail: why.Message,
		Error: &client.Error{Code: client.CodeRefused, Message: why.Message, ID: id.String()},
	}
}

// Result returns the refusal as the result of a transfer.
func (why *Refusal) Result() client.Result {
	return client.Result{Outcome: client.Aborted, Reason: why.Reason}
}

// NoAccount returns the message for an account number that the bank does not have.
func NoAccount(t *shard.Topology, account string) string {
	return fmt.Sprintf("account %s does not exist: this bank holds %s", account, t.Accounts())
}
