// Package payfile reads tables of payments and of accounts as people and spreadsheets save them.
// docs/reference/payment-files.md describes the accepted forms for users.
//
// ReadPayments and ReadAccounts read their input once, to the end, and keep the result in a spool.
// The caller can therefore check a whole file before it acts on the first line, in constant memory.
// The package does not talk to a bank: it does not know which accounts exist or which currency they
// have, so an Amount is converted to minor units only when the caller supplies the currency.
//
// Invariants:
//
//   - Every row is an entry, a Problem, a comment, blank, or listed in Summary.Skipped.
//   - A value or a header with two readings is refused. Nothing is guessed from how likely a
//     reading is.
//   - Headers and kinds of cells choose the columns. The size of a number never does.
//   - Payment.Place counts as raftbank 0.2.0 did for every file that it accepted, because transfer
//     ids are derived from it.
//
// A release may refuse more files than the last one, and then says so in the changelog. It must
// never give a line another id, because a batch that is resumed would pay that line again.
//
// Read table.go first. It takes rows from text.go or workbook.go. top.go finds the header, and
// sample.go looks at the form of the cells below it. roles.go works out from both what the columns
// mean, with the vocabulary in words.go, and unclear.go refuses what stays open. row.go checks the
// shape of each row, and doubts.go, numbers.go, marks.go, endings.go, expiry.go, ignoredids.go,
// directions.go and scales.go check the ignored columns. strict.go and categories.go cover the
// words that those do not know. payments.go and accounts.go turn rows into entries; freeform.go
// handles lines that have no header, including course files. rejected.go writes the rows of
// rejected files, and reads them after a sort.
package payfile
