// Package scenes turns the events that the demo's servers have recorded (package trace) into the
// sequence diagrams of the console's page "Consensus".
//
// A History merges the servers' events with the demo's faults by time, which is sound because all
// processes share one clock. Each action of the user gets a Scene: a list of steps, each with a
// sentence and the servers' state after it. Every step comes from a recorded event. The package may
// fold events and leave them out, but it never infers one that was not recorded.
//
// history.go collects the events, scene.go selects those of an action, and raft.go and commit.go put
// them into words. delivery.go finds out what became of each message, and fields.go lists its content.
// money.go adds the accounts, whose amounts are also those that a server recorded.
package scenes
