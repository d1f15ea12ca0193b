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

// Totals prints the answer to a query. In the table format, the amounts by type are a second table.
func (p Printer) Totals(w io.Writer, totals []client.PeriodTotal, q *client.TotalsQuery) {
	var rows, byType []lists.Row
	for i := range totals {
		row := p.Rows.Total(&totals[i], q.Interval)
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
		p.volumeTable(w, rows, q.Owner != "")
		if byType != nil {
			_, _ = fmt.Fprintln(w)
			p.print(w, strings.Fields("date currency company_accounts #from_customers #to_customers"), "", byType)
		}
	}
}

// volumeTable prints the totals without the amounts by type. An owner's total "paid" is what others
// paid to it, so its table says "received". That column stays even in a narrow terminal, because it
// shows which direction the others count.
func (p Printer) volumeTable(w io.Writer, rows []lists.Row, ofOwner bool) {
	all := lists.Totals.Command
	columns := slices.Clone(all[:slices.Index(all, "#to_asset")])
	if ofOwner {
		columns[slices.Index(columns, "#paid")] = "#received"
		for _, row := range rows {
			row["received"] = row["paid"]
		}
	}
	p.print(w, columns, "refunds paid payments refunded", rows)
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
