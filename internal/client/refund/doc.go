// Package refund decides what a request for a refund pays back, and how it is sent so that at most
// one copy of the request commits. docs/guide/refunds.md states the rules for users, and
// docs/internals/protocol/refunds.md, "Copies of one refund", explains the tombstones.
//
// A copy is one call with the request's id, such as a retry. A share is the amount that a refund
// pays back of one part of the payment. A source is an owner whose accounts paid more than they
// received. A company part is a part between two company accounts.
//
// The package does no I/O, so the Go client and the simulator run the same code. Its caller:
//
//  1. Reads the Payment with its committed refunds. This must happen before step 3: a copy of the
//     request that these sums include is then certain to be found under its id.
//  2. Calls NewPlan, which selects the parts (plan.go) and finds their sources (sources.go).
//     For a user's request, it also calls Plan.CheckAmbiguity (company.go).
//  3. Runs an Attempt (attempt.go): it carries out each Step and reports the result, until none is
//     left. The attempt looks for an earlier copy of the request, and otherwise sends the shares
//     that shares.go and flow.go compute.
//
// The bank alone guarantees that refunds never exceed a part. This package guarantees the rest:
//
//   - A refund returns exactly what was asked, or is refused.
//   - The shares do not depend on the order of the payment's parts.
//   - Rounding errors do not add up, and proportional refunds of the whole leave nothing.
//   - An account that passed on all that it received gets back what it has to return.
//   - A payee's fees follow what that payee returns, also after a refund of chosen parts.
//
// # Where to find things
//
//   - Dividing a refund over the parts of a payment: shares in shares.go.
//   - Finding the sources of a payment: findSources in sources.go.
//   - Keeping two copies of a refund from both committing: leftOut in attempt.go.
//   - Recognizing the retry of a refund or reversal: sameRequest in plan.go.
package refund
