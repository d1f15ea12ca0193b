// Package filecmd has the commands that read tables: file-transfer, reverse and account import. They
// parse flags and print summaries; package payrun decides which lines are sent.
//
// Read first: filetransfer.go. tablefile.go opens the file for all three.
package filecmd
