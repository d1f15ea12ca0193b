package client

import "fmt"

// noAccount returns the ErrNoAccount for an account.
func (c *Client) noAccount(a Account) *Error {
	return &Error{
		Code: CodeRefused, Phase: "route", Reason: ReasonNoAccount, Account: a,
		Message: fmt.Sprintf("%s does not exist: this bank holds %s", accountText(a.String()), c.topology.Accounts()),
	}
}
