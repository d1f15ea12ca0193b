// Package loadtest generates load for a bank, or for another system with the same interface, and
// measures the result.
//
// The transfers are generated from a seed. Each client has Options.InFlight slots, which send one
// request at a time. The same seed and options give each slot the same sequence of accounts and
// amounts, whatever the system responds. The ids are new in every run, so that the same bank can be
// loaded again.
//
// A closed loop (no Rate) counts the requests that were answered in the measured window. An open
// loop counts those that were due in the window, and measures latency from the time when a request
// was due, not from when a slot was free to send it. This avoids coordinated omission: a system
// that stalls cannot hide the requests that would have arrived meanwhile.
//
// The load goes through the public client or the HTTP API, as an application's would. A metric that
// was not measured must be nil, never 0.
//
// There are three workloads: plain transfers between founding accounts (draw.go), the payments of
// a shop, which have names, text ids, a reference and a fee (shop.go), and card purchases (cards.go).
// names.go opens the named accounts, and keeps the clients' name caches warm or cold.
//
// Read first: Options, Target, Run.
package loadtest
