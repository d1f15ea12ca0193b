// Package bank is a payment as its caller knows it: with account names, the sender's own id, the
// caller's rights, and one answer for a request and its retries. The HTTP API, the command line and
// the webhook sender parse their input, make one call here, and format the result.
//
// Every method takes a Caller. The command line is a caller without limits.
//
// Invariants:
//
//   - A refusal is final. If a request with its sender's id is not sent because an account, a hold or
//     a payment does not exist, the id is used up before the refusal is reported.
//   - A retry gets the stored reference, date and metadata, not its own.
//   - A caller with an owner sees only what client.Gateway shows it. Totals are computed afterwards,
//     from the visible parts.
//   - The package keeps no state, and knows nothing of HTTP or terminals.
//
// The answer types have JSON tags, because their encoding is the same in responses and in webhooks.
//
// Read first: Payment in payment.go, then Pay in pay.go.
package bank
