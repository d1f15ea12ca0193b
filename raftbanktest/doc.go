// Package raftbanktest starts a real bank inside a Go test:
//
//	bank, url := raftbanktest.New(t)
//
// The bank has two clusters, so payments between clusters work as in production. It runs raftbank's
// own servers and HTTP API, on free loopback ports and with its data in memory. Every call creates a
// separate bank, so tests can run in parallel. RAFTBANK_* variables and configuration files have no
// effect on it.
//
// The bank is empty, like one from "raftbank start --empty": it has no numbered accounts and no play
// money. Lists of accounts, searches, events and the trial balance contain only what the test has
// done. Open accounts with [client.Client.OpenAccount], and fund them from [client.World].
//
// Currencies have the decimal places of ISO 4217. [NewWith] sets others, and defines custom currencies:
//
//	bank, url := raftbanktest.NewWith(t, raftbanktest.Options{
//		Decimals: map[client.Currency]int{"USD": 9, "PTS": 0},
//	})
//
// As in production, balances and searches show a payment as soon as the call has returned. The event
// of a payment between clusters can follow a moment later, so poll for events.
//
// It differs from a production bank in these ways:
//
//   - It is open: requests need no token, so rights cannot be tested.
//   - Each cluster has one server, and no failures are injected.
//   - The HTTP port serves the API and /docs, but neither the console nor /metrics.
//
// The bank uses the real clock and real sockets, so do not start it inside a testing/synctest bubble.
// Its HTTP API replaces the global error format of github.com/danielgtaylor/huma. If your application
// uses huma too, or is not written in Go, run "raftbank start --temporary" as a child process instead.
package raftbanktest
