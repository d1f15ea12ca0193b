// Package serverapi defines the JSON in which servers answer queries. Package view builds these values
// from the applied state.
//
// The client decodes the same types. One that it returns unchanged is declared in the public package
// raftbank/api, and has an alias in shared.go. History, ShardAudit and ServerCheck have more fields in
// the client, where TestAnswersHaveTheServersFields fails if they lack one of the server's.
//
// In JSON, ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null.
//
// Read first: Payment in payment.go.
package serverapi
