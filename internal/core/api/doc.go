// Package api defines the JSON in which servers answer queries. Package view builds these values
// from the applied state.
//
// Package client declares its own types with the same fields, and TestAnswersHaveTheServersFields
// there fails if a field is missing or differs. They cannot be aliases of these: apidiff treats a
// type that moves to another package as an incompatible change, and go doc would not show its fields.
// Servers cannot use the client's types either, because the core must not import a package with I/O.
//
// Ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null. The package has no behavior and no dependencies.
package api
