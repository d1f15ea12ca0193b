package session

// Cause identifies why an operation ended without an answer. Result.Detail explains it to people.
type Cause uint8

// Causes.
const (
	CauseOther              Cause = iota
	CauseNoServer                 // no server of the shard is connected
	CauseUnreachable              // the one server that was asked is not connected
	CauseOtherConfiguration       // the servers' configuration differs from the client's
	CauseUnauthorised             // the servers refuse the client's token
	CauseOverloaded               // the transfer waited behind others, or a server was busy
	CauseOldServer                // the servers run a release that this client cannot talk to
)

// unfit reports whether connecting again cannot help.
func (c Cause) unfit() bool {
	return c == CauseOtherConfiguration || c == CauseUnauthorised || c == CauseOldServer
}

// StepKind identifies a Step. Step.Text describes it to people.
type StepKind uint8

// Kinds of steps.
const (
	StepOther    StepKind = iota
	StepSent              // the client sent a request to the shard Step.To
	StepVotedYes          // a participant voted
	StepVotedNo
	StepRefused // a shard refused the transfer without a vote
)
