// Package eventloop sequences the work of a server: it opens the log and state, forms or joins the
// cluster, runs turns, writes and installs checkpoints, hands over leadership and stops.
//
// Its host is a process (package daemon) or a simulated one (lab/sim). The host calls Next, which carries out
// a part of that life and returns a Step. The host does what the step says, and calls Next again:
//
//	for {
//		step, err := s.Next(now)
//		if err != nil {
//			return err // the process ends
//		}
//		switch step.Do { ... }
//	}
//
// A turn has these steps:
//
//  1. Take everything that has arrived. One sync covers all of it.
//  2. Let the replica step it, propose, and apply what is committed and durable.
//  3. Send what promises nothing that the write could lose.
//  4. Write.
//  5. Apply what the write made durable.
//  6. Send the rest, which are promises: votes, acknowledgements, answers.
//
// A damaged block of the history is repaired from a peer between turns (repairs.go). If the state
// cannot be loaded or an entry cannot be applied without it, the server stalls (stall.go).
//
// The package starts no goroutine, reads no clock and draws no randomness. It reaches the disk through
// packages datadir, raftlog and store only. One goroutine owns a Server, but for the jobs of the steps Save,
// Prepare and Work.
//
// Invariants: nothing that depends on a write is sent before the write is durable; after an error nothing
// is sent, and nothing is written again; the process may die between any two steps, and within Next.
//
// Read first: the steps in server.go, then the loop in turn.go.
package eventloop
