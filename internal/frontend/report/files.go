package report

import "raftbank/client"

// Reading says how a file of payments or accounts was understood.
type Reading struct {
	Understood  string   `json:"understood,omitempty"`   // how the columns were read
	Ignored     []string `json:"ignored,omitempty"`      // columns and sheets
	SkippedRows []string `json:"skipped_rows,omitempty"` // titles, totals and footers

	IgnoredValues []IgnoredValue `json:"ignored_values,omitempty"`
	Warnings      []FileWarning  `json:"warnings,omitempty"`
}

// IgnoredValue is the sum of the lines that have one value in an ignored column, in one currency.
type IgnoredValue struct {
	Column string `json:"column"` // its letter
	Header string `json:"header,omitempty"`
	Value  string `json:"value"`
	CurrencyTotal
}

// CurrencyTotal is the sum of a file's lines in one currency.
type CurrencyTotal struct {
	Currency string `json:"currency"`
	Lines    int    `json:"lines"`
	Amount   string `json:"amount"` // in minor units
}

// PlannedTransfer is a line of a payment file as it would be paid.
type PlannedTransfer struct {
	Line      int    `json:"line"`
	From      string `json:"from"`
	To        string `json:"to"`
	Amount    string `json:"amount,omitempty"` // in minor units; absent if it has no valid one
	Currency  string `json:"currency,omitempty"`
	Reference string `json:"reference,omitempty"`
	Date      string `json:"date,omitempty"`
	LineID    string `json:"line_id,omitempty"`
	Status    string `json:"status"` // new, paid_before, refused_before, held_back, or the reason why it would be refused

	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
}

// PlannedAccount is a line of a file of accounts as it would be imported. Amounts are in minor units.
type PlannedAccount struct {
	Line       int                 `json:"line"`
	Name       string              `json:"name"`
	Currency   string              `json:"currency,omitempty"`
	Balance    string              `json:"balance"`
	CreditLine string              `json:"credit_line"`
	MaxBalance string              `json:"max_balance,omitempty"`
	State      client.AccountState `json:"state"`

	Type          client.AccountType `json:"type,omitempty"` // of a company account that would be opened
	EffectiveDate string             `json:"effective_date,omitempty"`
}
