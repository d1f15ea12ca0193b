// Package payfile reads tables of payments and of accounts as people and spreadsheets save them.
// docs/guide/pay-a-file.md describes the accepted forms for users.
//
// ReadPayments and ReadAccounts read their input once, to the end, and keep the result in a spool.
// The caller can therefore check a whole file before it acts on the first line, in constant memory.
// The package does not talk to a bank: it does not know which accounts exist or which currency they
// have, so an Amount is converted to minor units only when the caller supplies the currency.
//
// Every column is one of these:
//
//  1. Understood: Options.Columns or an exact header gives it a role.
//  2. Harmless: it is empty, or its header only describes a line and no cell says otherwise.
//  3. Refused: Summary.Refusal shows what it contains, and offers entries for Options.Columns.
//
// Invariants:
//
//   - Every row is an entry, a Problem, a comment, blank, or listed in Summary.Skipped.
//   - A value or a header with two readings is refused. Nothing is guessed from how likely a
//     reading is.
//   - Headers and kinds of cells choose the columns. The size of a number never does.
//   - No offer ignores a column that gives a currency or a unit.
//   - Payment.Place counts as raftbank 0.2.0 did for every file that it accepted, because transfer
//     ids are derived from it.
//
// A release may refuse more files than the last one, and then says so in the changelog. It must
// never give a line another id, because a batch that is resumed would pay that line again.
//
// Read headers.go first, for the two tables of headers, and then table.go. The rest follows the
// order in which a file is read:
//
//	text.go, workbook.go      split the input into rows and cells
//	top.go, remarks.go        find the header, and read titles, totals and footers
//	columns.go, sample.go     apply Options.Columns, and look at the form of the first cells
//	roles.go                  gives each column a role, or finds it harmless
//	row.go, scales.go         check the shape of each row, and the unit of its amount
//	payments.go, accounts.go  turn rows into entries; freeform.go does so without a header
//	survey.go, marks.go       collect what the other columns contain
//	refusal.go                refuses the columns that are still open
package payfile
