package client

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
}

// BalanceCurrency is the balance sheet of one currency.
type BalanceCurrency struct {
	Currency     Currency      `json:"currency,omitempty"`
	Assets       ReportSection `json:"assets"`
	Liabilities  ReportSection `json:"liabilities"`
	Equity       ReportSection `json:"equity" doc:"It includes the retained earnings: all revenue minus all expenses so far."`
	Unclassified ReportSection `json:"unclassified" doc:"Accounts without a type. A credit balance is positive."`
	// Claims is the sum of the other three sections, and equals Assets.Total.
	Claims          string `json:"claims" doc:"Liabilities, equity and unclassified together. It equals the total of the assets."`
	OwedToCustomers string `json:"owed_to_customers" doc:"The customers' groups together. An overdrawn account reduces it."`
}

// LineEarnings is the kind of a balance sheet's line for the retained earnings.
const LineEarnings = "earnings"

// ReportSection has the lines of one type, and their total. Amounts are in minor units. They are positive
// on the type's usual side: for an asset with money in it, a debt, revenue that was earned, and a cost.
type ReportSection struct {
	Lines []ReportLine `json:"lines" nullable:"false"`
	Total string       `json:"total"`
}

// ReportLine is an account or a group with one amount.
type ReportLine struct {
	Name   string `json:"name"`
	Kind   string `json:"kind" enum:"company,group,in_transit,earnings"`
	Amount string `json:"amount"`
}

func newSection() ReportSection { return ReportSection{Lines: []ReportLine{}, Total: "0"} }

func (s *ReportSection) add(name, kind, amount string) {
	s.Lines, s.Total = append(s.Lines, ReportLine{name, kind, amount}), plus(s.Total, amount)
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
		if income.NetIncome = minus(income.Revenue.Total, income.Expenses.Total); len(income.Revenue.Lines)+len(income.Expenses.Lines) > 0 {
			out.Currencies = append(out.Currencies, income)
		}
	}
	return out
}

// BalanceSheet returns the closing balances by type.
func (t TrialBalance) BalanceSheet() BalanceSheet {
	out := BalanceSheet{ReportHead: t.ReportHead, Currencies: []BalanceCurrency{}}
	out.From = ""
	for _, c := range t.Currencies {
		if c.Total.ClosingDebit != "0" {
			out.Currencies = append(out.Currencies, balanceOf(&c))
		}
	}
	return out
}

func balanceOf(c *TrialCurrency) BalanceCurrency {
	b := BalanceCurrency{Currency: c.Currency, Assets: newSection(), Liabilities: newSection(), Equity: newSection(), Unclassified: newSection(), OwedToCustomers: "0"}
	earnings := "0"
	for _, l := range c.Lines {
		credit := minus(l.ClosingCredit, l.ClosingDebit)
		if l.Kind == LineGroup {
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
		default:
			earnings = plus(earnings, credit)
		}
	}
	if earnings != "0" {
		b.Equity.add("retained earnings", LineEarnings, earnings)
	}
	b.Claims = plus(plus(b.Liabilities.Total, b.Equity.Total), b.Unclassified.Total)
	return b
}
