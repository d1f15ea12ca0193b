// Package api declares the values, errors and results of a raftbank: ids, accounts, amounts and
// currencies, the lines of a statement, and the results of audits and splits.
//
// Most programs need not import it. Package client has an alias for each type that its methods take or
// return, so client.Amount and api.Amount are the same type. The fields and methods are documented
// here. The package comment of client explains terms such as founding account, split and
// owner.
//
// Servers, the client and its internal packages all use these declarations. The package is
// therefore pure: it does no I/O and reads no clock.
//
// Read first: Amount in value.go, Error in error.go.
package api
