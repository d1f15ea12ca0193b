// Package accounts stores the accounts of one shard: it finds them by number and name, hashes them
// and saves them in pages.
//
// It knows nothing of operations. Package ledger decides what may happen to an account, and this
// package only asserts that no sum overflows and no account falls below its floor. It is
// deterministic: the same calls give the same hash and the same pages.
//
// An account has a slot: its position in the order in which the accounts were added. Slots are
// never reused and never move in memory. Every change follows one pattern:
//
//	a := table.Edit(slot)  // a running checkpoint copies the account, and the hash becomes stale
//	a.Post(debit, amount)
//	table.CheckFloor(slot)
//
// Read first: Account in account.go, then Table in table.go.
//
// # Where to find things
//
//   - Storing, hashing and saving accounts: Edit in table.go.
//   - Writing a checkpoint while accounts change: copySlot in checkpoint.go. The store writes the
//     pages: Step in internal/storage/store/checkpoint.go.
package accounts
