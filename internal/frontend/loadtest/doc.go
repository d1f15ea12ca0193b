// Package loadtest generates load for a bank, or for another system with the same interface, and
// measures the result.
//
// The transfers are drawn from a seed: the same seed and options give every slot of every client the
// same sequence of accounts and amounts, whatever the system answers. Their ids are drawn anew, so that
// a running bank can be loaded again.
//
// What the figures mean: in a closed loop (no Rate) everything counts that was answered in the measured
// window. In an open loop everything counts that was due in the window, and a latency runs from the
// moment at which the request was due, not from when a slot was free to send it: a system that stalls
// cannot hide the requests that would have come meanwhile.
//
// It imports the public client alone, as any user's program would. What must not happen here: a figure
// that was not measured shown as 0; it is nil instead.
//
// There are three workloads: plain transfers between founding accounts (draw.go), the payments of
// a shop, which have names, text ids, a reference and a fee (shop.go), and card purchases (cards.go).
// names.go opens the named accounts, and keeps the clients' name caches warm or cold.
//
// Read first: Options, Target, Run.
package loadtest
