package client

import "context"

// IncomeStatement is what the company earned and spent in a period.
type IncomeStatement struct {
	ReportHead
	Currencies []IncomeCurrency `json:"currencies" nullable:"false"`
}

// IncomeCurrency is the income statement of one currency.
type IncomeCurrency struct {
	Currency  Currency      `json:"currency,omitempty"`
	Revenue   ReportSection `json:"revenue"`
	Expenses  ReportSection `json:"expenses"`
	NetIncome string        `json:"net_income" doc:"Revenue minus expenses. It is negative for a loss."`
}

// BalanceSheet is what the company has and owes at the end of a day.
type BalanceSheet struct {
	ReportHead
	Currencies []BalanceCurrency `json:"currencies" nullable:"false"`
	YearFrom   string            `json:"year_from,omitempty" doc:"With year_start, the first day of the financial year, whose earnings have their own line."`
}

// BalanceCurrency is the balance sheet of one currency.
type BalanceCurrency struct {
	Currency     Currency      `json:"currency,omitempty"`
	Assets       ReportSection `json:"assets"`
	Liabilities  ReportSection `json:"liabilities"`
	Equity       ReportSection `json:"equity" doc:"It includes the retained earnings: all revenue minus all expenses so far."`
	Unclassified ReportSection `json:"unclassified" doc:"Accounts without a type. A credit balance is positive."`
	// Claims is the sum of the other three sections, and equals Assets.Total.
	Claims string `json:"claims" doc:"Liabilities, equity and unclassified together. It equals the total of the assets."`
	// OwedToCustomers is net: OwedGross minus Overdrawn. Only a gross balance sheet has those two.
	OwedToCustomers string `json:"owed_to_customers" doc:"The net amount: the customers' positive balances minus the overdrawn ones. It has nothing that is shown in a group of assets."`
	OwedGross       string `json:"owed_gross,omitempty" doc:"With gross, the customers' positive balances."`
	Overdrawn       string `json:"overdrawn,omitempty" doc:"With gross, what overdrawn customers owe the company."`
}

// LineEarnings is the kind of the line for the retained earnings.
const LineEarnings = "earnings"

// LineYearEarnings is the kind of a balance sheet's line for the earnings since its YearFrom.
const LineYearEarnings = "year_earnings"

// ReportSection has the lines of one account type, and their total. Amounts are in minor units. For
// assets and expenses, a net debit is positive. For all other types, a net credit is positive.
type ReportSection struct {
	Lines []ReportLine `json:"lines" nullable:"false"`
	Total string       `json:"total"`
}

// ReportLine is an account or a group with one amount.
type ReportLine struct {
	Name   string `json:"name"`
	Kind   string `json:"kind" enum:"company,group,in_transit,earnings,year_earnings,subtotal,overdrawn,overpaid"`
	Amount string `json:"amount"`
}

func newSection() ReportSection { return ReportSection{Lines: []ReportLine{}, Total: "0"} }

func (s *ReportSection) add(name, kind, amount string) {
	s.Lines = append(s.Lines, ReportLine{name, kind, amount})
	if kind != LineSubtotal {
		s.Total = plus(s.Total, amount)
	}
}

// IncomeStatement returns the income statement of a period. q.Groups does not affect the result.
// Leave it empty, so that the servers can use the sums that they prepare in the background.
//
// Errors: as those of TrialBalance.
func (b Books) IncomeStatement(ctx context.Context, q ReportQuery) (IncomeStatement, error) {
	if len(q.Groups) == 0 {
		// An income statement shows no customer groups. Put all named accounts into one group, so
		// that the trial balance cannot exceed the limit on groups. The servers derive this
		// group's sums from those that they have prepared.
		q.Groups = []string{"*"}
	}
	t, err := b.trialBalance(ctx, q, false)
	return t.IncomeStatement(), err
}

// BalanceSheetQuery asks for a balance sheet. The period's first day does not change it.
type BalanceSheetQuery struct {
	ReportQuery
	// Gross shows the customers' negative balances as assets, instead of deducting them from the
	// liabilities. Positive balances in a group of assets become liabilities. This takes more work: the
	// servers read every account, and the payments made since the end of the period.
	Gross bool
}

// BalanceSheet returns the balance sheet at the end of a day.
//
// Errors: those of TrialBalance; an *Error with CodeRefused if q.Gross is set and a cluster's
// leader runs a release that does not support it.
func (b Books) BalanceSheet(ctx context.Context, q BalanceSheetQuery) (BalanceSheet, error) {
	if q.YearStart != "" {
		// Without From, the report uses the financial year in which the period ends.
		q.From = ""
	}
	return withCurrentTable(b.c, func(c *Client) (BalanceSheet, error) {
		d, err := c.Books().draft(ctx, q.ReportQuery, true)
		if err == nil && q.Gross {
			err = c.Books().separateOverdrawn(ctx, d)
		}
		if err != nil {
			return BalanceSheet{}, err
		}
		t, err := d.report()
		return t.balanceSheet(q.Gross), err
	})
}

// IncomeStatement returns the movements of the revenue and expense accounts.
func (t TrialBalance) IncomeStatement() IncomeStatement {
	out := IncomeStatement{ReportHead: t.ReportHead, Currencies: []IncomeCurrency{}}
	for _, c := range t.Currencies {
		income := IncomeCurrency{Currency: c.Currency, Revenue: newSection(), Expenses: newSection()}
		for _, l := range c.Lines {
			switch {
			case l.Debits == "0" && l.Credits == "0":
			case l.Type == Revenue:
				income.Revenue.add(l.Name, l.Kind, minus(l.Credits, l.Debits))
			case l.Type == Expense:
				income.Expenses.add(l.Name, l.Kind, minus(l.Debits, l.Credits))
			}
		}
		income.NetIncome = minus(income.Revenue.Total, income.Expenses.Total)
		if len(income.Revenue.Lines)+len(income.Expenses.Lines) > 0 {
			out.Currencies = append(out.Currencies, income)
		}
	}
	return out
}

// BalanceSheet returns the closing balances by type.
func (t TrialBalance) BalanceSheet() BalanceSheet { return t.balanceSheet(false) }

func (t TrialBalance) balanceSheet(gross bool) BalanceSheet {
	out := BalanceSheet{ReportHead: t.ReportHead, Currencies: []BalanceCurrency{}, YearFrom: t.YearFrom}
	out.From = ""
	for _, c := range t.Currencies {
		if c.Total.ClosingDebit != "0" {
			out.Currencies = append(out.Currencies, balanceOf(&c, t.YearFrom, gross))
		}
	}
	return out
}

func balanceOf(c *TrialCurrency, yearFrom string, gross bool) BalanceCurrency {
	b := BalanceCurrency{Currency: c.Currency, Assets: newSection(), Liabilities: newSection(), Equity: newSection(), Unclassified: newSection(), OwedToCustomers: "0"}
	earnings, overdrawn := "0", "0"
	for _, l := range c.Lines {
		credit := minus(l.ClosingCredit, l.ClosingDebit)
		if l.Kind == LineOverdrawn {
			overdrawn = plus(overdrawn, l.ClosingDebit)
		}
		if l.Kind == LineGroup && l.Type == Liability || l.Kind == LineOverdrawn || l.Kind == LineOverpaid {
			b.OwedToCustomers = plus(b.OwedToCustomers, credit)
		}
		switch {
		case credit == "0":
		case l.Type == Asset:
			b.Assets.add(l.Name, l.Kind, minus("0", credit))
		case l.Type == Liability:
			b.Liabilities.add(l.Name, l.Kind, credit)
		case l.Type == Equity:
			b.Equity.add(l.Name, l.Kind, credit)
		case l.Type == Unclassified:
			b.Unclassified.add(l.Name, l.Kind, credit)
		case l.Kind != LineSubtotal:
			earnings = plus(earnings, credit)
		}
	}
	switch {
	case earnings == "0":
	case yearFrom == "":
		b.Equity.add(retainedEarnings, LineEarnings, earnings)
	default:
		b.Equity.add("earnings since "+yearFrom, LineYearEarnings, earnings)
	}
	if gross {
		b.OwedGross = plus(b.OwedToCustomers, overdrawn)
		b.Overdrawn = overdrawn
	}
	b.Claims = plus(plus(b.Liabilities.Total, b.Equity.Total), b.Unclassified.Total)
	return b
}
