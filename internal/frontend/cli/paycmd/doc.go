// Package paycmd has the commands for single payments: transfer, hold, refund, get-transfer, resolve
// and cancel. The rules of payments are in internal/bank.
//
// Read first: transfer.go. payment.go parses the parts of a payment, and outcome.go prints its result.
package paycmd
