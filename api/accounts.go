package api

// AccountState says which transfers an account allows.
type AccountState string

// States of an account.
const (
	AccountOpen      AccountState = "open"
	AccountNoDebits  AccountState = "no_debits"  // the account cannot pay
	AccountNoCredits AccountState = "no_credits" // the account cannot be paid
	AccountFrozen    AccountState = "frozen"     // it can neither pay nor be paid
	AccountClosed    AccountState = "closed"     // permanent; only an empty account can be closed
)

// AccountInfo is an account with its balances and settings.
type AccountInfo struct {
	Account    string       `json:"account"`        // its number
	Name       string       `json:"name,omitempty"` // empty for a founding account
	Currency   string       `json:"currency,omitempty"`
	State      AccountState `json:"state"`
	Version    uint32       `json:"version"` // grows with each change of credit line or state
	Balance    string       `json:"balance"`
	Available  string       `json:"available"` // balance - held - pending out + credit line
	Held       string       `json:"held"`
	PendingIn  string       `json:"pending_in"`
	PendingOut string       `json:"pending_out"`
	CreditLine string       `json:"credit_line"`
}

// Number returns the account's number.
func (i *AccountInfo) Number() Account {
	a, _ := ParseAccount(i.Account)
	return a
}

// HoldInfo is money of an account that is set aside for a payee.
type HoldInfo struct {
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Status   string `json:"status"`         // held or ended
	Rest     string `json:"rest"`           // the amount left; after the end, the amount returned
	Captured string `json:"captured"`       // the sum of its captures
	Reserved string `json:"reserved"`       // the share of Rest that captures in progress need
	End      int64  `json:"end"`            // the expiry, in Unix seconds
	Row      uint64 `json:"row"`            // the history row that placed it
	Text     string `json:"text,omitempty"` // reference and metadata; see client.ParseNote
	// PlacedNs is when it was placed, in Unix nanoseconds by its cluster's time. Servers of 0.2.0 do
	// not send it.
	PlacedNs int64 `json:"placed_ns,omitempty"`
}

// Payer returns the number of the account whose money is held.
func (h HoldInfo) Payer() Account {
	a, _ := ParseAccount(h.From)
	return a
}

// Payee returns the number of the account for which the money is held.
func (h HoldInfo) Payee() Account {
	a, _ := ParseAccount(h.To)
	return a
}

// Total is the sum of the balances in one currency, on one cluster or on all.
type Total struct {
	Currency  string `json:"currency,omitempty"`
	Customers string `json:"customers"`
	Bank      string `json:"bank"` // the bank's own accounts: @world, @fees, @fx, ...
	// In and Out are the credits and debits that were in flight between clusters at an audit's cut.
	// Customers includes them.
	In  string `json:"in,omitempty"`
	Out string `json:"out,omitempty"`
}

// ShardAudit is one cluster's share of an audit.
type ShardAudit struct {
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Server     int     `json:"server"` // the server that answered
	Accounts   uint64  `json:"accounts"`
	Totals     []Total `json:"totals"`     // at the cut
	Unfinished int     `json:"unfinished"` // transfers in flight at the cut; Totals includes them
	CutIndex   uint64  `json:"cut_index"`  // the Raft index of the cut
	CutRows    uint64  `json:"cut_rows"`   // the number of history rows before the cut

	// AccountsByCurrency splits Accounts by currency; "" is the bank's unnamed one. Servers of
	// release 0.2.0 do not report it.
	AccountsByCurrency map[string]uint64 `json:"accounts_by_currency,omitempty"`

	// Sums in the currency of the founding accounts, which the client always fills in and servers
	// omit. Total is Posted + In - Out, and Opened is the sum of the opening balances.
	//
	// Deprecated: Use Totals.
	Posted string `json:"posted,omitempty" required:"true" deprecated:"true"`
	In     string `json:"in,omitempty" required:"true" deprecated:"true"`     // Deprecated: Use Totals.
	Out    string `json:"out,omitempty" required:"true" deprecated:"true"`    // Deprecated: Use Totals.
	Total  string `json:"total,omitempty" required:"true" deprecated:"true"`  // Deprecated: Use Totals.
	Opened string `json:"opened,omitempty" required:"true" deprecated:"true"` // Deprecated: Use Totals.
}
