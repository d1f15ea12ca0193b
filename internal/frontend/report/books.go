package report

import "raftbank/client"

// CompanyAccount is one of the bank's own accounts.
type CompanyAccount struct {
	client.CompanyAccount
	Error *client.Error `json:"error,omitempty"`
}

// DatedBalances are an account's balances at the end of a day, by effective date.
type DatedBalances struct {
	Account string `json:"account"`
	client.ReportHead
	Balances []client.DatedBalance `json:"balances"` // a company account has one for each currency
}

// Journal is what books journal prints.
type Journal struct {
	client.JournalPage
	Error *client.Error `json:"error,omitempty"`
}

// Group is what books group prints.
type Group struct {
	client.GroupPage
	Error *client.Error `json:"error,omitempty"`
}
