package cli

import (
	"errors"
	"fmt"
	"math/big"
	"strings"
	"unicode"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
)

// request is one transfer as it was typed: three integers, of any size and sign.
type request struct {
	from, to, amount string
}

// errNotInteger is wrapped by parseRequest's errors.
var errNotInteger = errors.New("not an integer")

// parseRequest checks that three words are integers. Error: which one is not.
func parseRequest(from, to, amount string) (request, error) {
	r := request{}
	for _, w := range []struct {
		name, text string
		into       *string
	}{{"payer", from, &r.from}, {"payee", to, &r.to}, {"amount", amount, &r.amount}} {
		canonical, ok := integer(w.text)
		if !ok {
			hint := ""
			if strings.ContainsFunc(w.text, unicode.IsDigit) {
				hint = "; use digits only"
			}
			return request{}, fmt.Errorf("%s is %w: %q%s", w.name, errNotInteger, w.text, hint)
		}
		*w.into = canonical
	}
	return r, nil
}

// integer reads a decimal integer of any size and returns it without leading zeros or a plus.
func integer(s string) (string, bool) {
	n, ok := new(big.Int).SetString(s, 10)
	if !ok {
		return "", false
	}
	return n.String(), true
}

// refusal is what the rules of the ledger say to a request before any server is asked.
type refusal struct {
	reason   client.Reason
	sentence string
}

// decide turns a request into a transfer, or says why the ledger refuses it. Only what no server
// could answer otherwise is decided here: accounts that no shard has, amounts that are not
// positive or too large, and an account paying itself. The amount is taken as minor units: see
// App.wholeUnits.
func (r request) decide(t *shard.Topology) (client.Transfer, *refusal) {
	var accounts [2]client.Account
	for i, word := range []string{r.from, r.to} {
		account, ok := accountOf(t, word)
		if !ok {
			return client.Transfer{}, &refusal{client.ReasonNoAccount, noAccount(t, word)}
		}
		accounts[i] = account
	}
	if r.amount == "0" || strings.HasPrefix(r.amount, "-") {
		return client.Transfer{}, &refusal{client.ReasonBadAmount, "amount must be positive: " + r.amount}
	}
	amount, err := client.ParseAmount(r.amount)
	if err != nil {
		return client.Transfer{}, &refusal{client.ReasonBadAmount,
			fmt.Sprintf("amount %s exceeds the maximum of 2^96-1", r.amount)}
	}
	if accounts[0] == accounts[1] {
		return client.Transfer{}, &refusal{client.ReasonSameAccount,
			fmt.Sprintf("account %s cannot pay itself", r.from)}
	}
	return client.Transfer{From: accounts[0], To: accounts[1], Amount: amount}, nil
}

// accountOf returns the account of a canonical integer, and whether a shard has it.
func accountOf(t *shard.Topology, word string) (client.Account, bool) {
	account, err := client.ParseAccount(word)
	_, ok := t.ShardOf(shard.Account(account))
	return account, err == nil && ok
}

// refusedTransfer is the outcome of a request that the rules refuse.
func (r request) refusedTransfer(id client.ID, why *refusal) report.Transfer {
	return report.Transfer{
		ID: id.String(), From: r.from, To: r.to, Amount: r.amount,
		Outcome: client.Aborted, Reason: why.reason, Detail: why.sentence,
		Error: &client.Error{Code: client.CodeRefused, Message: why.sentence, ID: id.String()},
	}
}

// result is a refusal as the Recorder counts it.
func (why *refusal) result() client.Result {
	return client.Result{Outcome: client.Aborted, Reason: why.reason}
}
