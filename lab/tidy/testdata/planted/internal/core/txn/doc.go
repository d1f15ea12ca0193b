// Package txn reaches for the laboratory.
package txn

import _ "raftbank/lab/sim" // want dependency
