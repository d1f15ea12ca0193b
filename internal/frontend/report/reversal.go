package report

import "raftbank/client"

// FileReversal is the outcome of reversing a run of a payment file.
type FileReversal struct {
	Batch string `json:"batch"`
	Total int    `json:"total"` // lines of the file; each is counted in one of the next six fields

	Reversed        LineTotals `json:"reversed"`     // by this command
	ToReverse       LineTotals `json:"to_reverse"`   // not tried, in a dry run or after an interruption
	NotReversed     LineTotals `json:"not_reversed"` // paid or possibly paid, and listed with a reason
	AlreadyReversed int        `json:"already_reversed"`
	Refused         int        `json:"refused"` // by the bank when the file was run, and not paid by a retry
	NotSent         int        `json:"not_sent"`

	NotInFile int `json:"not_in_file,omitempty"` // the batch's payments beyond the end of the file

	NotReversedLines []ReversalLine `json:"not_reversed_lines,omitempty"` // the first 1,000
	BadLines         []string       `json:"bad_lines,omitempty"`          // the first 1,000; nothing was sent
	Error            *client.Error  `json:"error,omitempty"`

	Reading
	DryRun  bool           `json:"dry_run,omitempty"`
	Preview []ReversalLine `json:"preview,omitempty"` // the first ten lines to reverse, in a dry run
}

// LineTotals is a number of lines, with their sums per currency.
type LineTotals struct {
	Lines  int             `json:"lines"`
	Totals []CurrencyTotal `json:"totals,omitempty"`
}

// ReversalLine is the payment that the bank has recorded for a line of a file.
type ReversalLine struct {
	Line     int    `json:"line"`
	LineID   string `json:"line_id,omitempty"`
	ID       string `json:"id"` // of the payment
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"` // what is left to pay back, in minor units
	Currency string `json:"currency,omitempty"`
	Reason   string `json:"reason,omitempty"` // why it was not reversed
	Detail   string `json:"detail,omitempty"`

	EffectiveDate string `json:"effective_date,omitempty"` // of the reversal; absent: today
}
