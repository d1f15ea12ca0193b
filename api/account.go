package api

// AccountState says which payments an account allows.
type AccountState string

// States of an account.
const (
	AccountOpen      AccountState = "open"
	AccountNoDebits  AccountState = "no_debits"  // the account cannot pay
	AccountNoCredits AccountState = "no_credits" // the account cannot be paid
	AccountFrozen    AccountState = "frozen"     // the account can neither pay nor be paid
	AccountClosed    AccountState = "closed"     // permanent; needs a zero balance and nothing held or pending
)

// AccountInfo describes an account: its identity, settings and balances. Amounts are decimal
// integers in minor units.
type AccountInfo struct {
	Account  string       `json:"account"`        // the account's number
	Name     string       `json:"name,omitempty"` // empty for a founding account
	Currency string       `json:"currency,omitempty"`
	State    AccountState `json:"state"`
	// Version increases with each change of the credit line, maximum balance, state or metadata.
	Version uint32 `json:"version"`
	Balance string `json:"balance"`
	// Available is what the account can pay now: Balance + CreditLine - Held - PendingOut, but
	// never less than zero. For a company account it is "unlimited" or empty.
	Available  string    `json:"available"`
	Held       string    `json:"held"`
	PendingIn  string    `json:"pending_in"`
	PendingOut string    `json:"pending_out"`
	CreditLine string    `json:"credit_line"`
	Metadata   *Metadata `json:"metadata,omitempty"` // set by Describe and Accounts; nil if there is none
	// Provisional is set for an account at a past time, if its cluster can still date payments at
	// or before that time. The amounts may then change.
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
