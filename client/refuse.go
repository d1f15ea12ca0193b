package client

import (
	"cmp"
	"fmt"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/text/excerpt"
)

// unavailable says that a cluster or a server did not answer a question, and what to do.
func (c *Client) unavailable(r *session.Result, phase string) *Error {
	e := &Error{Code: CodeUnavailable, Message: r.Detail, Shard: int(r.Shard), Phase: phase, Retryable: true, Hint: c.startHint(r)}
	e.Cause = causes[r.Cause]
	judge(e)
	return e
}

// judge gives an error its next step and its code, if no server can be asked as the client is: its configuration differs, or its
// token is not good.
func judge(e *Error) {
	code := ""
	switch e.Cause {
	case CauseUnauthorised: // the text has the next step
		code, e.Message, e.Hint = CodeUnauthorised, cmp.Or(e.Detail, e.Message), ""
	case CauseOtherConfiguration:
		code, e.Hint = CodeUsage, "use the configuration of the bank's servers: --config FILE"
	case CauseOldServer:
		code, e.Hint = CodeUsage, "upgrade the servers as docs/UPGRADING.md describes, or use the client of raftbank 0.1"
	default:
		return
	}
	if e.Retryable = false; e.Code != CodeUnknown {
		e.Code = code
	}
}

// unfit reports whether judge found that no server can be asked as the client is.
func unfit(e *Error) bool { return e.Code == CodeUsage || e.Code == CodeUnauthorised }

// startHint says how to start the first server of a cluster, if none answered; else it is empty.
func (c *Client) startHint(r *session.Result) string {
	if cluster := c.latest().topology.Cluster(r.Shard); cluster != nil && r.Cause == route.CauseNoServer {
		return startServer(cluster)
	}
	return ""
}

func startServer(cluster *shard.Cluster) string {
	return fmt.Sprintf("start a server with raftbank server %s, or a whole bank on this machine with raftbank start", cluster.Servers[0].ID)
}

// silentCluster says that no server of a cluster answers.
func silentCluster(cluster *shard.Cluster, phase string) *Error {
	return &Error{
		Code: CodeUnavailable, Cause: CauseNoServer, Shard: int(cluster.Shard), Phase: phase, Retryable: true, Message: cluster.Silence(), Hint: startServer(cluster),
	}
}

// noAccount says that the bank has no such account.
func (c *Client) noAccount(a Account) *Error {
	return &Error{
		Code: CodeRefused, Phase: "route", Reason: ReasonNoAccount, Account: a,
		Message: fmt.Sprintf("%s does not exist: this bank holds %s", accountText(a.String()), c.topology.Accounts()),
	}
}

// refusal turns a status other than OK into an error.
func refusal(r *session.Result, phase string) *Error {
	e := &Error{Phase: phase, Shard: int(r.Shard)}
	from := fmt.Sprintf("server %s", r.Server)
	switch r.Reply.Status {
	case wire.StatusBadRequest:
		e.Code, e.Message = CodeRefused, from+" refused the request: "+excerpt.Message(r.Reply.Text)
	case wire.StatusWrongShard:
		e.Code, e.Message = CodeUsage, from+" has a different configuration: "+r.Reply.Text
		e.Hint = "raftbank config"
	case wire.StatusNotLeader:
		e.Code, e.Message, e.Retryable = CodeUnavailable, from+" is not the leader", true
	default:
		notice := wire.DecodeNotice(r.Reply.Text)
		e.Code, e.Message, e.Retryable = CodeUnavailable, from+" is not ready: "+notice.String(), true
		e.Cause = CauseNotServing
	}
	return e
}

// failureDetail says why a request to one server failed, for a list that names the server already.
// It is empty if the error's message is all there is to say.
func failureDetail(r *session.Result) string {
	switch {
	case r.Reply == nil:
		return r.LinkError
	case refusal(r, "").Cause == CauseNotServing:
		return wire.DecodeNotice(r.Reply.Text).From(r.Server)
	}
	return ""
}
