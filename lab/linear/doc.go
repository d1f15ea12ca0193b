// Package linear checks that the history of an account is linearizable: some order of its transfers
// and strong reads must match the results that clients received, and their timing. This package
// supplies the model, and Porcupine searches for the order.
//
// The model of an account is two sums: total credits and total debits. A read returns both. A
// transfer adds to one of them at some instant between its submission and the first report of its
// outcome. The search is exponential in the number of concurrent operations, so a history is
// truncated where it exceeds the limits. The search is limited by steps rather than time, so the
// verdict is deterministic.
//
// The simulator, the chaos test and raftlab linearizability use it.
package linear
