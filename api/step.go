package api

import "time"

// Step is one event in the trace of a transfer; see client.Options.Trace. At is the time since the
// start of the call.
type Step struct {
	At    time.Duration
	Actor string // "client", or a cluster such as "C1"
	Text  string // for people; programs test Kind
	Kind  StepKind
	// With StepSent: the name of the request, such as "PREPARE", and the cluster that it went to.
	Request, To string
}

// StepKind identifies a Step. It is empty for steps that have no code.
type StepKind string

// Kinds of steps.
const (
	StepSent     StepKind = "sent"      // the client sent a request
	StepVotedYes StepKind = "voted_yes" // a cluster voted on a transfer between clusters
	StepVotedNo  StepKind = "voted_no"
	StepRefused  StepKind = "refused" // a cluster refused the transfer without a vote
)
