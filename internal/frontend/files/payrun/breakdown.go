package payrun

import (
	"math/big"

	"raftbank/client"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/excerpt"
)

// Breakdown adds up a file's lines by their values in its ignored columns. The zero value has no columns.
type Breakdown struct {
	columns []payfile.Category
	totals  [][]Totals // by column and value
}

// NewBreakdown returns an empty breakdown for a file that has been read.
func NewBreakdown(file *payfile.Summary) Breakdown {
	b := Breakdown{columns: file.Categories()}
	for _, c := range b.columns {
		byValue := make([]Totals, len(c.Values))
		for i := range byValue {
			byValue[i] = Totals{}
		}
		b.totals = append(b.totals, byValue)
	}
	return b
}

// Columns returns the ignored columns.
func (b Breakdown) Columns() []payfile.Category { return b.columns }

// Add adds one line's amount, in minor units.
func (b Breakdown) Add(labels payfile.Labels, code client.Currency, amount *big.Int) {
	for i := range b.columns {
		b.totals[i][b.columns[i].ValueOf(labels)].Add(code, amount)
	}
}

// List returns the totals of one of Columns, by value and currency.
func (b Breakdown) List(column int) (all []report.IgnoredValue) {
	c := b.columns[column]
	for i, value := range c.Values {
		for _, total := range b.totals[column][i].List() {
			all = append(all, report.IgnoredValue{Column: c.Letter, Header: c.Header, Value: excerpt.Message(value), CurrencyTotal: total})
		}
	}
	return all
}

// Breakdown returns the breakdown of the lines that the run will send. Call it after Check.
func (r *Run) Breakdown() Breakdown { return r.plan.breakdown }
