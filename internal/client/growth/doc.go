// Package growth adds a cluster to a bank, or cancels a plan to add one
// (docs/internals/protocol/splits.md). The new cluster, the child, takes over half of the
// accounts of an existing cluster, the parent. A plan is such a split after the first shard has
// numbered and certified it.
//
// A Growth is a state machine without I/O, so the Go client and the simulator run the same code. Its
// caller sends the request of Next to a shard's leader, passes the reply to Take, and repeats until
// Next has no request. A request that got no reply is simply sent again. The steps are:
//
//  1. Read the first shard's table and its open plan.
//  2. If a plan is open, ask its parent about it. A plan that an interrupted run has left behind is
//     continued, or closed if it was cancelled.
//  3. Otherwise check that every shard has a majority and the format level, and open a plan.
//  4. Give the plan to the parent, and wait until it has handed over to the child.
//  5. Deliver the new table to every shard, which closes the plan.
//
// To cancel, steps 3 to 5 are replaced: the parent cancels the plan, and the first shard closes it.
//
// All state that matters is in the shards' logs. A Growth may be dropped at any point, and several
// may run at once.
package growth
