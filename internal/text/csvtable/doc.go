// Package csvtable writes tables as CSV in which text stays text and amounts stay numbers when a
// spreadsheet opens them. The command line and the HTTP API both use it.
package csvtable
