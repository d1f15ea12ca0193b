// Package serverapi defines the JSON in which servers answer queries. Package view builds these values
// from the applied state.
//
// The client decodes the same types. A type that the client returns unchanged is declared in the
// public package raftbank/api, and has an alias in shared.go. The client has its own version of
// History, with more fields. TestAnswersHaveTheServersFields fails if that lacks a field of the
// server's type.
//
// In JSON, ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null. Pages of events and of statements also have a binary
// encoding, which a request can ask for: see CompactEvents and Compact.
//
// # Compact answers
//
// A server answers in JSON unless the request names an encoding that it knows. The first byte of the
// answer is 1 if it is compact, and "{" if it is JSON. Compact answers are never stored, so they do
// not depend on the format level. Their fields have these forms:
//
//	number   a uvarint; a negative one is written as its 64-bit two's complement
//	amount   two numbers: the low and the high 64 bits
//	flag     one byte, 0 or 1
//	string   its length as a number, then its bytes
//	list     its length as a number, then its items
//
// A flag precedes each id, optional object and nullable list, and says whether it is present.
//
// Released clients refuse trailing bytes, so an answer that uses a new field must be sent as JSON. If
// most answers use it, define an encoding with another name and another first byte.
// TestCompactStatementLosesNoField and TestCompactAnswersLoseNoField fail while a field would be lost.
//
// Read first: Payment in payment.go.
package serverapi
