// Package mix provides the fast, deterministic 64-bit mixing from which state hashes are built.
//
// The results are stored in checkpoints and compared between replicas, so they must never change.
// They guard against bugs, not against attackers.
package mix
