package client

import "fmt"

// noAccount returns the ErrNoAccount for an account.
func (c *Client) noAccount(a Account) *Error {
	return &Error{
		Code: CodeRefused, Phase: "route", Reason: ReasonNoAccount, Account: a,
		Message: fmt.Sprintf("%s does not exist: this bank holds %s", accountText(a.String()), c.topology.Accounts()),
	}
}

// noCustomerAccount is noAccount for a call that takes only customers' accounts. If a is a company
// account, which may well exist, the message is why.
func (c *Client) noCustomerAccount(a Account, why string) *Error {
	err := c.noAccount(a)
	if a.OfBank() {
		err.Message = why
	}
	return err
}
