package lists

import (
	"slices"
	"strings"
)

// Row has the cells of one row by column name. A missing cell is empty.
type Row map[string]string

// Columns are the names of a table's columns. The prefix # marks a number, and > another
// column that is aligned to the right.
type Columns []string

// String returns the columns separated by spaces.
func (c Columns) String() string { return strings.Join(c, " ") }

// Cells returns a row's cells in the order of the columns.
func (c Columns) Cells(row Row) []string {
	cells := make([]string, len(c))
	for i, name := range c {
		cells[i] = row[strings.TrimLeft(name, "#>")]
	}
	return cells
}

// List has a list's columns in each interface.
type List struct{ Command, HTTP Columns }

// The fields that every export of a list has, in the order of the HTTP export.
const (
	statementFields = "time id counterparty #amount currency #balance reference value_date metadata refund_of key hold result #available committed_at effective_date overdraw forced" + actorFields
	paymentFields   = "time id key status from to #amount currency reference value_date metadata hold refund_of #total sent_id effective_date overdraw forced" + actorFields
	holdFields      = "id from to #amount #captured #rest currency expires_at reference value_date metadata status key time sent_id ended_by forced #requested #initial"
	accountFields   = "name account currency state #balance #available #held #credit_line metadata #max_balance"
	changeFields    = "time #version state #credit_line changed currency #max_balance" + actorFields
	closingFields   = "name currency #balance #credit_line state #max_balance"
	totalFields     = "date currency #payments #refunds #paid #refunded #volume #fees #top_ups #payouts" + typeTotalFields
	eventFields     = "time type from to #amount currency detail id #total key refund_of hold reference value_date metadata event_id after effective_date overdraw expires_at forced #captured #rest #requested" + actorFields
)

const (
	actorFields     = " actor_by actor_via"
	summaryFields   = "summary_from summary_to #summary_amount summary_currency"
	holdActorFields = actorFields + " end_actor_by end_actor_via"
)

// findColumns are the released columns of find, for payments and for holds.
const findColumns = "time id status from to #amount currency reference value_date #part sent_id refund_of hold #total"

// transferColumns are the released columns of the export of GET /v1/transfers.
const transferColumns = "time id key status from to #amount currency reference value_date metadata parts"

// shownColumns are those of the console's page Payments.
const shownColumns = "time reference from to actor status #amount currency"

// The lists. They must not be modified.
var (
	// Statement includes lines for money that has not moved only on the command line. So only the
	// command line has the columns pending and reason.
	Statement = define(statementFields, "time id counterparty #amount #pending result reason #balance #available reference value_date committed_at refund_of", "").with("uuid")
	// Payments has a row for each part on the command line, and for each payment in HTTP.
	Payments    = define(paymentFields, findColumns, transferColumns).with("uuid").with(strings.Fields(summaryFields)...)
	FoundHolds  = define(holdFields+holdActorFields, findColumns, "").with("uuid")
	ActiveHolds = define(holdFields+holdActorFields, "from to #amount #captured #rest currency status until id", "").with("uuid")
	Accounts    = define(accountFields, "", "")
	Changes     = define(changeFields, "", "")
	Closing     = define(closingFields, "", "")
	Totals      = define(totalFields, "", "")
	Events      = define(eventFields, "", "").with("uuid")

	DeclinedHolds     = define(holdFields+" reason"+actorFields, findColumns, "").with("#available", "uuid")
	DeclinedTransfers = define(paymentFields+" reason reason_account", findColumns, transferColumns).with("#available", "uuid").with(strings.Fields(summaryFields)...)

	// Only the console exports these.
	PendingEntries        = Statement.with("#pending")
	ShopLines             = Payments.shownAs("time reference from to #gross #fees #net currency")
	ShownPayments         = Payments.shownAs(shownColumns)
	ShownHolds            = FoundHolds.shownAs(shownColumns).with("#hold_amount")
	ShownDeclinedPayments = DeclinedTransfers.shownAs(shownColumns)
	ShownDeclinedHolds    = DeclinedHolds.shownAs(shownColumns)
)

// The columns of get-transfer, which HTTP does not export. They must not be modified.
var (
	// Timeline is for the table format, which describes the payment above the table. It has no
	// times, because the difference between two stored times is not how long a step took.
	Timeline = Columns(strings.Fields("cluster #index #term kind >from >to #amount outcome reason servers"))
	Lookup   = slices.Concat(Columns{">after_us"}, Timeline, strings.Fields("#refundable refund refund_of #total key effective_date overdraw currency sent_id hold reference value_date metadata forced"+actorFields+" uuid"))
)

// define returns a list with the given fields. In each interface, the named columns come first, in
// an order on which scripts rely, and the remaining fields follow.
func define(fields, command, http string) List {
	after := func(released string) Columns {
		columns := strings.Fields(released)
		for name := range strings.FieldsSeq(fields) {
			if !slices.Contains(columns, name) {
				columns = append(columns, name)
			}
		}
		return columns
	}
	return List{Command: after(command), HTTP: after(http)}
}

// with returns the list with further columns at its end.
func (l List) with(columns ...string) List {
	return List{Command: slices.Concat(l.Command, columns), HTTP: slices.Concat(l.HTTP, columns)}
}

// shownAs returns the list as the console downloads it. It begins with the columns of a page, and
// leaves out those that repeat them or give another amount.
func (l List) shownAs(page string) List {
	replaced := strings.Fields("#amount #total " + summaryFields)
	others := slices.DeleteFunc(slices.Clone(l.HTTP), func(name string) bool { return slices.Contains(replaced, name) })
	return define(others.String(), "", page)
}

// typeTotalFields are what customers paid to and received from each type of company account.
const typeTotalFields = " #to_asset #from_asset #to_liability #from_liability #to_equity #from_equity" +
	" #to_revenue #from_revenue #to_expense #from_expense #to_unclassified #from_unclassified"
