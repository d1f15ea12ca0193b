package bookstable

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/lists"
)

// Totals prints daily totals. In the table format, the amounts by type are a second table.
func (p Printer) Totals(w io.Writer, totals []client.PeriodTotal, interval client.Interval) {
	var rows, byType []lists.Row
	for i := range totals {
		row := p.Rows.Total(&totals[i], interval)
		rows = append(rows, row)
		byType = append(byType, typeRows(&totals[i], row)...)
	}
	columns := lists.Totals.Command
	switch {
	case !p.forPeople():
		p.print(w, columns, "", rows)
	case rows == nil:
		_, _ = fmt.Fprintln(w, "  no payments were found in this period")
	default:
		p.print(w, columns[:slices.Index(columns, "#to_asset")], "refunds paid payments refunded", rows)
		if byType != nil {
			_, _ = fmt.Fprintln(w)
			p.print(w, strings.Fields("date currency company_accounts #from_customers #to_customers"), "", byType)
		}
	}
}

// typeRows returns a row for each type of company account that paid or received money in a period.
// row is that period's row in lists.Totals.
func typeRows(x *client.PeriodTotal, row lists.Row) (rows []lists.Row) {
	from := maps.Collect(x.FromCompany.All())
	for t, to := range x.ToCompany.All() {
		if to != "0" || from[t] != "0" {
			rows = append(rows, lists.Row{"date": row["date"], "currency": row["currency"], "company_accounts": string(t),
				"from_customers": row["to_"+string(t)], "to_customers": row["from_"+string(t)]})
		}
	}
	return rows
}
