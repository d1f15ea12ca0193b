package api

// AccountState says what an account allows.
type AccountState string

// States of an account.
const (
	AccountOpen      AccountState = "open"
	AccountNoDebits  AccountState = "no_debits"  // nothing leaves
	AccountNoCredits AccountState = "no_credits" // nothing comes in
	AccountFrozen    AccountState = "frozen"     // neither
	AccountClosed    AccountState = "closed"     // for ever; only an account that is zero everywhere can be closed
)

// AccountInfo is an account as its cluster has it. Amounts are in the smallest unit.
type AccountInfo struct {
	Account    string       `json:"account"`        // its number
	Name       string       `json:"name,omitempty"` // absent: a founding account
	Currency   string       `json:"currency,omitempty"`
	State      AccountState `json:"state"`
	Version    uint32       `json:"version"` // grows with each change of credit line, state or metadata
	Balance    string       `json:"balance"`
	Available  string       `json:"available"` // balance - held - pending out + credit line
	Held       string       `json:"held"`
	PendingIn  string       `json:"pending_in"`
	PendingOut string       `json:"pending_out"`
	CreditLine string       `json:"credit_line"`
	Metadata   *Metadata    `json:"metadata,omitempty"` // set by Describe and Accounts; nil if there is none
	// Provisional is set for an account at a past time that is not final on its cluster yet.
	Provisional bool `json:"provisional,omitempty"`
	// MaxBalance is the maximum balance, or "" if the account has none.
	MaxBalance string `json:"max_balance,omitempty"`
}

// Number returns the account's number.
func (i *AccountInfo) Number() Account {
	a, _ := ParseAccount(i.Account)
	return a
}

// Metadata is an account's own data, such as the customer's number in another system. It affects no
// decision and can be erased. As JSON it has at most 1,024 bytes. Structs hold it by pointer, which
// keeps them comparable.
type Metadata map[string]string

// Map returns the pairs. m may be nil.
func (m *Metadata) Map() map[string]string {
	if m == nil {
		return nil
	}
	return *m
}
