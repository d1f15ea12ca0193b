// Package httpapi translates HTTP requests into calls of package bank, which has the rules of
// payments, and of package client for accounts and audits.
//
// Each request has one definition, from which the library huma derives its route, its validation
// and its page in the documentation. The package keeps no state about money, so any number of
// processes can serve it.
//
// Invariants:
//   - In doubt, it is always safe to repeat a request. No answer says "applied": "no" unless the
//     request never moves money.
//   - No GET changes anything.
//   - An unknown field or parameter is refused by name: ignoring "dry_run" would make the payment.
//   - Every route has its right in one table, and one function decides who may use it (access.go).
//     A protected bank requires a token from every caller; an open bank serves only this machine.
//   - Every problem has its code, status and advice from one table (problem.go).
//   - Everything that a caller can make the process hold has a limit (limits.go). Concurrent
//     requests and their memory are charged to quotas (costs.go), and a guard bounds the sum
//     (memory.go).
//
// To add a route: register it with route, give it a right (access.go), a tag and an example
// (examples.txt), and name its types (schemas.go). Fields with the usual names get their patterns,
// values and descriptions from fields.go. It returns one JSON value; a list takes after and limit
// and returns next. Then run "go test ./internal/frontend/httpapi -run OpenAPI -rewrite", which names what
// is missing and updates docs/openapi.json, and call the route in both drivers of lab/suites/clients.
//
// Read first: New in api.go, then transfers.go. books.go and reports.go have the company's books.
//
// # Where to find things
//
//   - Authorizing an HTTP request: admit in access.go.
//   - Exporting a list over HTTP: serveExport in export.go.
//   - Writing the results of a batch: appendTo in batchanswer.go.
//   - Converting an error to an HTTP response: problemOf in problem.go.
package httpapi
