// Package httpapi translates HTTP requests into calls of package bank, which has the rules of
// payments, and of package client for accounts and audits.
//
// One definition for each request, with the library huma, makes its route, its checks, and its page in the documentation. The
// package keeps no state about money, so any number of processes can serve it.
//
// Invariants:
//   - In doubt, the same request again is right. No answer says "applied": "no" unless this request never moves money.
//   - No GET changes anything.
//   - A field or parameter that nobody knows is refused by its name: to ignore "dry_run" would be to pay.
//   - Every route has its right in one table, and one function decides who may use it (access.go). A bank with keys asks everybody for
//     a token; an open one serves this machine alone.
//   - Every problem has its code, status and advice from one table (problem.go).
//   - Everything that a caller can make the process hold has a limit (limits.go). Concurrent requests
//     and their memory are charged to quotas (costs.go), and a guard bounds the sum (memory.go).
//
// To add a route: register it with route, give it a right (access.go), a tag and an example
// (examples.go), and name its types (schemas.go). Fields with the usual names get their patterns,
// values and descriptions from fields.go. It returns one JSON value; a list takes after and limit
// and returns next. Then run "go test ./internal/frontend/httpapi -run OpenAPI -rewrite", which names what
// is missing and updates docs/openapi.json, and call the route in both drivers of lab/suites/clients.
//
// Read first: New in api.go, then transfers.go. books.go and reports.go have the company's books.
package httpapi
