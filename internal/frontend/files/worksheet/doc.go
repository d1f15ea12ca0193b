// Package worksheet reads the sheets of an .xlsx workbook row by row, with what a person sees in
// them: displayed values, hidden rows and columns, and struck-through text. It knows nothing about
// payments.
//
// The excelize library supplies strings and applies number formats. Its streaming reader does not
// report the type, formula or style of a cell, and takes a syntax error for the end of the sheet, so
// this package reads the same XML in step with it.
//
// Read book.go first, then rows.go. condition.go evaluates conditional formats.
package worksheet
