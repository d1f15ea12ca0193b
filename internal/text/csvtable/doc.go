// Package csvtable writes tables as CSV in which text stays text and amounts stay numbers when a
// spreadsheet opens them, and the same tables as sheets of a workbook. The command line and the HTTP
// API both use it.
package csvtable
