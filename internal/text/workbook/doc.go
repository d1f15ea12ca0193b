// Package workbook writes tables as an .xlsx file, in memory that does not grow with the number of
// rows. A cell is a number or a date only if a spreadsheet can hold it exactly; every other cell is
// text, and no cell is a formula. A table that does not fit on one sheet continues on the next.
package workbook
