// Package accountcmd has the commands for accounts and their records: account, balance, history,
// find, totals, events, erase and books. Package filecmd has account import.
//
// Read first: balance.go for a single answer, and history.go for an export with many pages.
package accountcmd
