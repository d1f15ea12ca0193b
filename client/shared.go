package client

import "raftbank/api"

// Servers and clients share the types in this file, so package api defines them.

// Account is the number of an account. See [api.Account] for its methods.
type Account = api.Account

// ParseAccount parses a decimal account number.
func ParseAccount(text string) (Account, error) { return api.ParseAccount(text) }

// Amount is a number of minor units, from 0 to 2^127-1: Units(1250) is 12.50 in a currency with
// cents. See [api.Amount] for its methods.
type Amount = api.Amount

// Units returns n minor units.
func Units(n uint64) Amount { return Amount{Lo: n} }

// ParseAmount parses a decimal integer of minor units.
func ParseAmount(text string) (Amount, error) { return api.ParseAmount(text) }

// Currency is the code of a currency, for example "EUR". See [api.Currency] for its methods.
type Currency = api.Currency

// Part is one of several movements of money that happen together. Its fields are From, To, Amount
// and Currency: see [api.Part].
type Part = api.Part

// AccountState says which transfers an account allows.
type AccountState = api.AccountState

// States of an account. [api.AccountState] explains them.
const (
	AccountOpen      AccountState = api.AccountOpen
	AccountNoDebits  AccountState = api.AccountNoDebits
	AccountNoCredits AccountState = api.AccountNoCredits
	AccountFrozen    AccountState = api.AccountFrozen
	AccountClosed    AccountState = api.AccountClosed
)

// AccountInfo is an account with its balances and settings. See [api.AccountInfo] for its fields.
type AccountInfo = api.AccountInfo

// HoldInfo is a hold and how much of it is left. See [api.HoldInfo] for its fields.
type HoldInfo = api.HoldInfo

// HistoryLine is one change of an account. See [api.HistoryLine] for its fields.
type HistoryLine = api.HistoryLine

// Results of a HistoryLine. [api.LineOpening] explains them.
const (
	LineOpening   = api.LineOpening
	LinePosted    = api.LinePosted
	LineReserved  = api.LineReserved
	LineAnnounced = api.LineAnnounced
	LineReleased  = api.LineReleased
	LineHeld      = api.LineHeld
	LineHoldEnded = api.LineHoldEnded
)

// Freshness says how up to date an answer is. See [api.Freshness] for its fields.
type Freshness = api.Freshness

// ShardTransfer is what one shard has recorded under an id. See [api.ShardTransfer] for its fields.
type ShardTransfer = api.ShardTransfer

// InDoubtTransfer is prepared but not finished on a shard. See [api.InDoubtTransfer] for its fields.
type InDoubtTransfer = api.InDoubtTransfer

// Entry is one row of a server's history. See [api.Entry] for its fields.
type Entry = api.Entry

// DatastoreQuery selects rows of a server's history. See [api.DatastoreQuery] for its fields.
type DatastoreQuery = api.DatastoreQuery

// ServerDatastore is the matching rows of one server. See [api.ServerDatastore] for its fields.
type ServerDatastore = api.ServerDatastore

// Total is the sum of the balances in one currency. See [api.Total] for its fields.
type Total = api.Total

// ShardAudit is one cluster's share of an audit. See [api.ShardAudit] for its fields.
type ShardAudit = api.ShardAudit

// HashAt is the hash of a replica's state at a log index. See [api.HashAt] for its fields.
type HashAt = api.HashAt

// ServerStatus is what one server reports about itself. See [api.ServerStatus] for its fields.
type ServerStatus = api.ServerStatus

// ReplaceRequest asks for the next step of replacing a server. See [api.ReplaceRequest] for its fields.
type ReplaceRequest = api.ReplaceRequest

// ReplaceReply reports the progress of a replacement. See [api.ReplaceReply] for its fields.
type ReplaceReply = api.ReplaceReply
