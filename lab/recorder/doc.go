// Package recorder runs concurrent clients that transfer money and read balances, and records their
// results. It then checks that all clients get the same outcome for each transfer, that the
// balances match the committed transfers, and that each account's history is linearizable.
//
// The chaos test and raftlab linearizability use it. It needs exclusive use of the accounts.
package recorder
