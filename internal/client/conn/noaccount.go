package conn

import (
	"fmt"

	"raftbank/api"
)

// NoAccount returns the refusal of a request for an account that does not exist.
func (v *View) NoAccount(a api.Account) *api.Error {
	return &api.Error{
		Code: api.CodeRefused, Phase: "route", Reason: api.ReasonNoAccount, Account: a,
		Message: fmt.Sprintf("account %s does not exist: this bank holds %s", a, v.Topology.Accounts()),
	}
}
