package ledger

import "raftbank/internal/core/accounts"

// The values of package accounts that appear in the ledger's API, so that callers need one import.
type (
	// Account is the state of one account.
	Account = accounts.Account
	// AccountState says what an account allows.
	AccountState = accounts.State
	// Sums are the totals of an account's rows.
	Sums = accounts.Sums
	// Amount is an unsigned 128-bit number of minor units.
	Amount = accounts.Amount
	// Names is a snapshot of the accounts' names.
	Names = accounts.Names
	// Page is an encoded run of accounts in a checkpoint.
	Page = accounts.Page
)

// States of an account.
const (
	AccountOpen      = accounts.Open
	AccountNoDebits  = accounts.NoDebits
	AccountNoCredits = accounts.NoCredits
	AccountFrozen    = accounts.Frozen
	AccountClosed    = accounts.Closed
)

// MaxAmount is 2^127-1, the upper limit of each of an account's sums.
var MaxAmount = accounts.MaxAmount

// MaxMoved is 2^96-1, the most that one record moves. It keeps the net amount of an operation
// within 128 bits. A payee's shard prepares a credit without knowing whether the payer can afford
// it, so the limit also keeps one absurd payment from raising the payee's pending credits to
// MaxAmount.
var MaxMoved = Amount{Lo: ^uint64(0), Hi: 1<<32 - 1}

// ErrNotInteger is an error of ParseAmount.
var ErrNotInteger = accounts.ErrNotInteger

// ParseAmount reads a decimal integer from 0 to MaxAmount. See accounts.ParseAmount for the errors.
func ParseAmount(s string) (Amount, error) { return accounts.ParseAmount(s) }

// Units returns n minor units.
func Units(n uint64) Amount { return accounts.Units(n) }
