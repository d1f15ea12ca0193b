package bookstable

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/text/human"
)

// Printer prints in one format. The caller learns of write errors through its writer.
type Printer struct {
	Style output.Style
	Rows  lists.Format
}

func (p Printer) forPeople() bool { return p.Style.Format == output.Table }

func (p Printer) print(w io.Writer, columns lists.Columns, optional string, rows []lists.Row) {
	cells := make([][]string, len(rows))
	for i, row := range rows {
		cells[i] = columns.Cells(row)
	}
	p.Style.Print(w, columns.String(), optional, cells)
}

// Accounts prints company accounts.
func (p Printer) Accounts(w io.Writer, accounts []client.CompanyAccount) {
	rows, columns := make([]lists.Row, len(accounts)), lists.Chart.Command
	for i := range accounts {
		rows[i] = p.Rows.CompanyAccount(&accounts[i])
	}
	if p.forPeople() {
		columns = lists.Columns{"name", "type", "refundable", "payout"}
	}
	p.print(w, columns, "", rows)
}

// Chart prints the company's accounts. The table format also shows the state of the periods and the
// changes to that state.
func (p Printer) Chart(w io.Writer, c *client.Chart) {
	p.Accounts(w, c.Accounts)
	if !p.forPeople() {
		return
	}
	_, _ = fmt.Fprintln(w)
	if len(c.Groups) > 0 {
		p.Groups(w, c.Groups)
		_, _ = fmt.Fprintln(w)
	}
	p.Periods(w, c)
	for _, x := range c.Changes {
		what := "closed through"
		if x.Action != "closed" {
			what = "reopened from"
		}
		_, _ = fmt.Fprintf(w, "    %s  %s %s%s\n", x.Time.In(p.Rows.Zone).Format(time.DateTime), what, x.Date, lists.ByActor(x.Actor))
	}
	if len(c.TypeChanges) > 0 {
		_, _ = fmt.Fprintln(w, "  changes of type")
	}
	for _, x := range c.TypeChanges {
		_, _ = fmt.Fprintf(w, "    %s  %s from %s to %s%s\n", x.Time.In(p.Rows.Zone).Format(time.DateTime), x.Name, x.Previous, x.Type, lists.ByActor(x.Actor))
	}
	if len(c.GroupChanges) > 0 {
		_, _ = fmt.Fprintln(w, "  changes of groups")
	}
	for _, x := range c.GroupChanges {
		what := "removed"
		if x.Type != "" {
			what = "set to " + string(x.Type)
		}
		_, _ = fmt.Fprintf(w, "    %s  %s %s%s\n", x.Time.In(p.Rows.Zone).Format(time.DateTime), x.Pattern, what, lists.ByActor(x.Actor))
	}
}

// Groups prints the groups of customers' accounts.
func (p Printer) Groups(w io.Writer, groups []client.AccountGroup) {
	var rows [][]string
	for _, g := range groups {
		rows = append(rows, []string{g.Pattern, string(g.Type)})
	}
	p.Style.Print(w, "pattern type", "", rows)
}

// Periods prints the time zone and the period lock.
func (p Printer) Periods(w io.Writer, c *client.Chart) {
	if !p.forPeople() {
		p.Style.Print(w, "time_zone time_zone_fixed today closed_through closing_through", "",
			[][]string{{c.TimeZone, fmt.Sprint(c.TimeZoneFixed), c.Today, c.ClosedThrough, c.ClosingThrough}})
		return
	}
	zone, lock := c.TimeZone, "no period is closed"
	if !c.TimeZoneFixed {
		zone += " (the default)"
	}
	if c.ClosedThrough != "" {
		lock = "closed through " + c.ClosedThrough
	}
	_, _ = fmt.Fprintf(w, "  time zone %s; today is %s\n  %s\n", zone, c.Today, lock)
}

// Heading says what a report covers, in two lines.
func Heading(title string, h *client.ReportHead) string {
	period, state := "through "+h.To, "open"
	if h.From != "" {
		period = "from " + h.From + " " + period
	}
	if h.Closed {
		state = "closed"
	}
	return fmt.Sprintf("%s %s (%s)\nperiod %s, as known at %s", title, period, h.TimeZone, state, lists.KnownAt(h))
}

// TrialColumns returns the columns of a trial balance or a group.
func (p Printer) TrialColumns() lists.Columns {
	if p.forPeople() {
		return strings.Fields("account #opening_debit #opening_credit #debits #credits #closing_debit #closing_credit currency")
	}
	return lists.GroupAccounts.Command
}

// TrialLine returns the row of one account of a group.
func (p Printer) TrialLine(h *client.ReportHead, l *client.TrialLine) lists.Row {
	if p.forPeople() {
		return withoutZeros(p.Rows.TrialLine(h, l))
	}
	return p.Rows.TrialLine(h, l)
}

// withoutZeros empties the amounts of a trial balance's row that are zero, so that the others stand out.
func withoutZeros(row lists.Row) lists.Row {
	for _, column := range lists.TrialBalance.Command {
		if name, number := strings.CutPrefix(column, "#"); number && strings.Trim(row[name], "0.") == "" {
			delete(row, name)
		}
	}
	return row
}

// TrialBalance prints a trial balance.
func (p Printer) TrialBalance(w io.Writer, t *client.TrialBalance) {
	rows := p.Rows.TrialBalance(t)
	if !p.forPeople() {
		p.print(w, lists.TrialBalance.Command, "", rows)
		return
	}
	columns := strings.Fields("account type #opening_debit #opening_credit #debits #credits #closing_debit #closing_credit")
	perCurrency(w, rows, func(rows []lists.Row) {
		optional := "type"
		for _, row := range rows {
			withoutZeros(row)
			row["account"] = label(row)
			if row["kind"] == client.LineGroup && row["type"] == string(client.Asset) {
				optional = "" // only the type distinguishes this group from a liability
			}
		}
		p.print(w, columns, optional, rows)
	})
}

// IncomeStatement prints an income statement.
func (p Printer) IncomeStatement(w io.Writer, s *client.IncomeStatement) {
	p.sections(w, lists.IncomeStatement, p.Rows.IncomeStatement(s))
}

// BalanceSheet prints a balance sheet.
func (p Printer) BalanceSheet(w io.Writer, s *client.BalanceSheet) {
	p.sections(w, lists.BalanceSheet, p.Rows.BalanceSheet(s))
}

// sections prints a report whose lines are in sections. In the table format, the lines are indented
// under a title.
func (p Printer) sections(w io.Writer, list lists.List, rows []lists.Row) {
	if !p.forPeople() {
		p.print(w, list.Command, "", rows)
		return
	}
	perCurrency(w, rows, func(rows []lists.Row) {
		var cells [][]string
		for i, row := range rows {
			name, section := label(row), row["section"]
			begins := i == 0 || rows[i-1]["section"] != section
			if begins && i > 0 {
				cells = append(cells, []string{"", ""})
			}
			if row["kind"] != lists.KindTotal {
				name = "  " + name
				if begins {
					cells = append(cells, []string{strings.ToUpper(section[:1]) + human.Words(section[1:]), ""})
				}
			}
			cells = append(cells, []string{name, row["amount"]})
		}
		p.Style.Print(w, ".account #.amount", "", cells)
	})
}

// label returns the name of a report's row in the table format, which does not show the row's kind.
func label(row lists.Row) string {
	if kind := row["kind"]; kind == client.LineSubtotal || kind == client.LineOverdrawn || kind == client.LineOverpaid {
		return row["account"] + " (" + kind + ")"
	}
	return row["account"]
}

// perCurrency prints each currency's name, and passes its rows to block.
func perCurrency(w io.Writer, rows []lists.Row, block func([]lists.Row)) {
	if len(rows) == 0 {
		_, _ = fmt.Fprintln(w, "\n  nothing to report")
	}
	for len(rows) > 0 {
		currency, n := rows[0]["currency"], 1
		for n < len(rows) && rows[n]["currency"] == currency {
			n++
		}
		_, _ = fmt.Fprintf(w, "\n  %s\n", cmp.Or(currency, "Unnamed currency"))
		block(rows[:n])
		rows = rows[n:]
	}
}

// JournalColumns returns the columns of the journal.
func (p Printer) JournalColumns() lists.Columns {
	if p.forPeople() {
		return strings.Fields("date account #debit #credit .currency .overdraw .forced reference id actor")
	}
	return lists.Journal.Command
}

// Postings returns the rows of a payment in the journal. In the table format, only the first row
// has the payment's date and text.
func (p Printer) Postings(x *client.JournalPayment) []lists.Row {
	rows := p.Rows.Postings(x)
	if !p.forPeople() {
		return rows
	}
	for i, row := range rows {
		rows[i] = lists.Row{"account": row["account"], ".currency": row["currency"]}
		if amount, credit := strings.CutPrefix(row["amount"], "-"); credit {
			rows[i]["credit"] = amount
		} else {
			rows[i]["debit"] = amount
		}
	}
	if len(rows) > 0 {
		rows[0]["date"], rows[0]["reference"] = x.EffectiveDate, x.Reference
		rows[0]["actor"] = x.Actor.String()
		// Two owners can send the same id, and this table has no column for the key.
		rows[0]["id"] = (&client.Note{ID: x.ID}).SentID("", x.Key)
		if x.ID == "" {
			rows[0]["reference"] = "opening balances"
		}
		if x.Overdraw {
			rows[0][".overdraw"] = "overdraw"
		}
		if x.Forced {
			rows[0][".forced"] = "forced"
		}
	}
	return rows
}
