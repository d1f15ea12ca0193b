// Package bank has the rules for requests that raftbank executes on behalf of a caller: account names,
// the sender's own id, the caller's rights, and one answer for a request and its retries. The HTTP API,
// the command line and the webhook sender parse their input, make one call here, and format the result.
//
// Bank has payments, holds, statements, search and events. Its methods Accounts, Books, Transfers,
// Files and Import return the types for the other jobs, bound to one caller.
//
// Invariants:
//
//   - Every request checks the right that it needs before it uses the client. The zero Caller may
//     do nothing. Open banks, commands and webhooks pass Unrestricted.
//   - The ids and records of file payments, their reversals and imports never change, because a
//     later release must recognize what an earlier one has paid.
//   - A refusal is final. If a request with its sender's id is not sent because an account, a hold or
//     a payment does not exist, the id is used up before the refusal is reported.
//   - A retry gets the stored reference, date and metadata, not its own.
//   - A caller with an owner sees only what package ownership allows. Totals are computed
//     afterwards, from the visible parts.
//   - A Bank keeps no state. The package knows nothing of HTTP or terminals.
//
// The answer types have JSON tags, because their encoding is the same in responses and in webhooks.
//
// Read first: Payment in payment.go, then Pay in pay.go.
//
// # Where to find things
//
//   - Deciding from which accounts a token may pay: mayPay in caller.go.
//   - Deciding which balances a token may name in a condition: resolveConditions in conditions.go.
//   - Telling a caller's id from a key when it cancels: idToCancel in gateway.go.
//   - Using up the id of a request whose account or hold is missing: refuse in pay.go.
package bank
