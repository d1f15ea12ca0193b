// Package eventloop sequences the work of a server. It opens the log and the state, founds or joins
// the cluster, runs turns, writes and installs checkpoints, hands over leadership and stops.
//
// A Server is a state machine that is driven by a host: a real process (package daemon) or a
// simulated one (lab/sim). The host calls Next, which runs the next stage and returns a Step. The
// host carries out the step, and calls Next again:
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
//  1. Take all input that has arrived, so that one sync covers all of it.
//  2. Let the replica process the input, propose, and apply what is committed and durable.
//  3. Send the messages that do not depend on this turn's write.
//  4. Write to the log.
//  5. Apply what the write has made durable.
//  6. Send the remaining messages: votes, acknowledgements and replies.
//
// A damaged block of the history is repaired from a peer between turns (repairs.go). If the block
// is needed to load the state or to apply an entry, the server stalls until then (stall.go).
//
// The package starts no goroutine, reads no clock and draws no randomness. It accesses the disk
// only through the packages datadir, raftlog and store. One goroutine owns a Server. Only the jobs
// of the steps Save, Prepare and Work may run on others.
//
// # Invariants
//
//   - A message that depends on a write is sent only after the write is durable.
//   - After an error, the server sends and writes nothing more.
//   - The process may die at any point, between two steps or within Next.
//
// # Where to find things
//
// Start with the steps in server.go. form.go has the stages of a start, and turn.go the main loop.
//
//   - Ordering writes and sends within a turn: turn in turn.go.
//   - Ignoring a brief jump of the wall clock: read in clock.go.
//   - Reloading the state after a repair: resume in stall.go.
package eventloop
