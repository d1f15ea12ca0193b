package lists

import (
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// The fields of the company's books.
const (
	coverFields   = " from to closed known_at" // what a report covers
	trialFields   = "currency type kind account #opening_debit #opening_credit #debits #credits #closing_debit #closing_credit" + coverFields
	reportFields  = "currency section kind account #amount" + coverFields
	chartFields   = "name type account refundable payout"
	journalFields = "id key effective_date committed_at account type #amount currency reference refund_of overdraw value_date metadata forced" + actorFields
)

// The lists of the company's books. They must not be modified.
var (
	TrialBalance    = define(trialFields, "", "")
	GroupAccounts   = define(trialFields, "", "")
	IncomeStatement = define(reportFields, "", "")
	BalanceSheet    = define(reportFields, "", "")
	Chart           = define(chartFields, "", "")
	Journal         = define(journalFields, "", "").with("uuid")
)

// KindTotal is the kind of a row that sums up other rows. To add up a column, leave out these rows
// and any subtotals.
const KindTotal = "total"

// KnownAt returns a report's known_at as its JSON form has it. A rounded time would select other payments.
func KnownAt(h *client.ReportHead) string { return h.KnownAt.UTC().Format(time.RFC3339Nano) }

// covering adds to each row what its report covers.
func covering(h *client.ReportHead, rows ...Row) []Row {
	for _, row := range rows {
		row["from"], row["to"], row["closed"], row["known_at"] = h.From, h.To, fmt.Sprint(h.Closed), KnownAt(h)
	}
	return rows
}

// TrialBalance returns the rows of TrialBalance: the lines of each currency, and then their total.
func (f Format) TrialBalance(x *client.TrialBalance) (rows []Row) {
	for _, c := range x.Currencies {
		for i := range c.Lines {
			rows = append(rows, f.TrialLine(&x.ReportHead, &c.Lines[i]))
		}
		rows = append(rows, f.TrialLine(&x.ReportHead, &client.TrialLine{Name: "Total", Kind: KindTotal, Currency: c.Currency, TrialSums: c.Total}))
	}
	return rows
}

// TrialLine returns a row of GroupAccounts or TrialBalance.
func (f Format) TrialLine(h *client.ReportHead, x *client.TrialLine) Row {
	money := f.money(string(x.Currency))
	return covering(h, Row{"currency": string(x.Currency), "type": string(x.Type), "kind": x.Kind, "account": x.Name,
		"opening_debit": money(x.OpeningDebit), "opening_credit": money(x.OpeningCredit), "debits": money(x.Debits), "credits": money(x.Credits),
		"closing_debit": money(x.ClosingDebit), "closing_credit": money(x.ClosingCredit)})[0]
}

// IncomeStatement returns the rows of IncomeStatement: for each currency the sections revenue and
// expenses with their totals, and net_income.
func (f Format) IncomeStatement(x *client.IncomeStatement) (rows []Row) {
	for _, c := range x.Currencies {
		rows = append(rows, f.section(c.Currency, "revenue", &c.Revenue)...)
		rows = append(rows, f.section(c.Currency, "expenses", &c.Expenses)...)
		rows = append(rows, f.reportLine(c.Currency, "net_income", client.ReportLine{Name: "Net income", Kind: KindTotal, Amount: c.NetIncome}))
	}
	return covering(&x.ReportHead, rows...)
}

// BalanceSheet returns the rows of BalanceSheet: for each currency the sections assets, liabilities,
// equity and, if it has lines, unclassified, each with its total, and claims, which equals the assets.
func (f Format) BalanceSheet(x *client.BalanceSheet) (rows []Row) {
	for _, c := range x.Currencies {
		rows = append(rows, f.section(c.Currency, "assets", &c.Assets)...)
		rows = append(rows, f.section(c.Currency, "liabilities", &c.Liabilities)...)
		rows = append(rows, f.section(c.Currency, "equity", &c.Equity)...)
		claims := "Total liabilities and equity"
		if len(c.Unclassified.Lines) > 0 {
			rows, claims = append(rows, f.section(c.Currency, "unclassified", &c.Unclassified)...), "Total liabilities, equity and unclassified"
		}
		rows = append(rows, f.reportLine(c.Currency, "claims", client.ReportLine{Name: claims, Kind: KindTotal, Amount: c.Claims}))
	}
	return covering(&x.ReportHead, rows...)
}

func (f Format) section(currency client.Currency, name string, s *client.ReportSection) (rows []Row) {
	for _, l := range s.Lines {
		rows = append(rows, f.reportLine(currency, name, l))
	}
	return append(rows, f.reportLine(currency, name, client.ReportLine{Name: "Total " + name, Kind: KindTotal, Amount: s.Total}))
}

func (f Format) reportLine(currency client.Currency, section string, l client.ReportLine) Row {
	return Row{"currency": string(currency), "section": section, "kind": l.Kind, "account": l.Name, "amount": f.money(string(currency))(l.Amount)}
}

// CompanyAccount returns a row of Chart.
func (f Format) CompanyAccount(x *client.CompanyAccount) Row {
	return Row{"name": x.Name, "type": string(x.Type), "account": fmt.Sprint(uint64(x.Account)), "refundable": fmt.Sprint(x.Refundable), "payout": fmt.Sprint(x.Payout)}
}

// Postings returns a row of Journal for each posting of a payment. A debit is positive.
func (f Format) Postings(x *client.JournalPayment) []Row {
	text := bank.SenderText{Reference: x.Reference, Date: x.Date, Metadata: x.Metadata}
	rows := make([]Row, len(x.Postings))
	for i, p := range x.Postings {
		rows[i] = Row{"id": x.ID, "key": x.Key, "uuid": x.UUID, "committed_at": f.time(x.CommittedAt), "account": p.Account, "type": string(p.Type),
			"amount": f.money(string(p.Currency))(p.Amount), "currency": string(p.Currency),
			"refund_of": x.RefundOf}.withText(text).withTerms(x.EffectiveDate, x.Overdraw, x.Forced).withActor(x.Actor)
	}
	return rows
}
