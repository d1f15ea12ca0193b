package conn

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftbank/api"
	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/internal/text/excerpt"
)

// The errors that this package and its users test for. Package client exports and documents them.
var (
	ErrClosed            = errors.New("client is closed")
	ErrUnavailable error = &api.Error{Code: api.CodeUnavailable, Message: "unavailable"}
	ErrRefused     error = &api.Error{Code: api.CodeRefused, Message: "refused"}
)

// NotAuthorised is the prefix of every message about a missing, invalid or insufficient token.
const NotAuthorised = route.NotAuthorised

const configurationHint = "use the configuration of the bank's servers: --config FILE"

// TokenRefusal returns an error for users if err means that a server rejected the client's token,
// and nil otherwise.
func TokenRefusal(err error) error {
	switch refused := (*transport.RefusedError)(nil); {
	case errors.As(err, &refused):
		return errors.New(NotAuthorised + refused.Reason)
	case errors.Is(err, keys.ErrUnknownServer):
		return fmt.Errorf("%sthe token was not signed with the servers' key: it belongs to another bank, or the bank's key was changed. "+
			"Create a new token on a machine that has bank.key: raftbank token create NAME --rights RIGHTS", NotAuthorised)
	}
	return nil
}

// Unauthorised is the error of a client whose token is not accepted.
func Unauthorised(message, phase string) *api.Error {
	return &api.Error{Code: api.CodeUnauthorised, Cause: api.CauseUnauthorised, Message: message, Phase: phase}
}

// CauseOf returns the public code of a cause of the engine.
func CauseOf(c route.Cause) api.Cause { return causes[c] }

var causes = [...]api.Cause{
	route.CauseNoServer:           api.CauseNoServer,
	route.CauseUnreachable:        api.CauseUnreachable,
	route.CauseOtherConfiguration: api.CauseOtherConfiguration,
	route.CauseUnauthorised:       api.CauseUnauthorised,
	route.CauseOverloaded:         api.CauseOverloaded,
	route.CauseOldServer:          api.CauseOldServer,
	route.CauseOtherBank:          api.CauseOtherBank,
	route.CauseMemoryFull:         api.CauseMemoryFull,
	route.CauseQuota:              api.CauseQuota,
	route.CauseDamaged:            api.CauseDamaged,
	route.CauseNotServing:         api.CauseNotServing,
}

// Unavailable returns the error, with a hint, for a request that a cluster or a server did not
// answer.
func (c *Conn) Unavailable(ctx context.Context, r *session.Result, phase string) *api.Error {
	e := &api.Error{Code: api.CodeUnavailable, Message: r.Detail, Shard: int(r.Shard), Phase: phase, Retryable: true, Hint: c.StartHint(r)}
	e.Cause = causes[r.Cause]
	e.ContextErr = ctx.Err()
	MarkSetupError(e)
	return e
}

// NoHandshake returns the error for a client whose handshakes with all servers have failed with cause.
func NoHandshake(cause error, phase string) *api.Error {
	if !errors.Is(cause, transport.ErrOldServer) {
		return &api.Error{Code: api.CodeUnavailable, Message: fmt.Sprintf("no server answers: %v", cause), Phase: phase, Retryable: true}
	}
	e := &api.Error{Cause: api.CauseOldServer, Message: cause.Error(), Phase: phase}
	MarkSetupError(e)
	return e
}

// MarkSetupError adjusts e if its Cause shows that retrying cannot help: the client's token or
// configuration is wrong, or the servers are too old or run another bank. It sets the code and the
// hint, and clears Retryable. CodeUnknown is kept, because the outcome is still unknown.
func MarkSetupError(e *api.Error) {
	code := ""
	switch e.Cause {
	case api.CauseUnauthorised: // the message already says what to do
		code = api.CodeUnauthorised
		e.Message = cmp.Or(e.Detail, e.Message)
		e.Hint = ""
	case api.CauseOtherConfiguration:
		code, e.Hint = api.CodeUsage, configurationHint
	case api.CauseOtherBank:
		code, e.Hint = api.CodeUsage, "stop the servers, put their data directories back or restore a backup, and then restart this client"
	case api.CauseOldServer:
		code, e.Hint = api.CodeUsage, shard.OldServersHint
	default:
		return
	}
	e.Retryable = false
	if e.Code != api.CodeUnknown {
		e.Code = code
	}
}

// IsSetupError reports whether e has one of the codes that MarkSetupError sets: usage or
// unauthorised.
func IsSetupError(e *api.Error) bool {
	return e.Code == api.CodeUsage || e.Code == api.CodeUnauthorised
}

// MemoryFull is the error of a request for which a cluster has no memory.
func MemoryFull(s shard.ID, phase string) *api.Error {
	return &api.Error{Code: api.CodeUnavailable, Cause: api.CauseMemoryFull, Shard: int(s), Phase: phase, Retryable: true, Message: route.MemoryFull(s)}
}

// StartHint returns advice on starting a server if no server of the result's cluster answered, and
// otherwise "". If another cluster has shown that the client's configuration is wrong, the hint
// points to the configuration instead, because the bank may not have the silent cluster at all.
func (c *Conn) StartHint(r *session.Result) string {
	if cluster := c.Latest().Topology.Cluster(r.Shard); cluster != nil && r.Cause == route.CauseNoServer {
		if c.configDiffers.Load() {
			return "other servers answer, but have another configuration; " + configurationHint
		}
		return startServer(cluster)
	}
	return ""
}

func startServer(cluster *shard.Cluster) string {
	first := cluster.Servers[0]
	if !isLoopback(first.Addr) {
		return fmt.Sprintf("check that server %s runs and that this machine can reach %s", first.ID, first.Addr)
	}
	return fmt.Sprintf("start a server with raftbank server %s, or a whole bank on this machine with raftbank start", first.ID)
}

// SilentCluster returns the error for a cluster of which no server answers.
func (c *Conn) SilentCluster(cluster *shard.Cluster, phase string) *api.Error {
	return silentCluster(cluster, phase, c.lookupFailure(cluster.Servers...))
}

func silentCluster(cluster *shard.Cluster, phase, lookupFailure string) *api.Error {
	return &api.Error{
		Code: api.CodeUnavailable, Cause: api.CauseNoServer, Shard: int(cluster.Shard), Phase: phase, Retryable: true,
		Message: withLookupFailure(cluster.Silence(), lookupFailure), Hint: startServer(cluster),
	}
}

// refusal turns a status other than OK into an error.
func refusal(r *session.Result, phase string) *api.Error {
	e := &api.Error{Phase: phase, Shard: int(r.Shard)}
	from := fmt.Sprintf("server %s", r.Server)
	switch r.Reply.Status {
	case wire.StatusBadRequest:
		e.Code, e.Message = api.CodeRefused, from+" refused the request: "+excerpt.Message(r.Reply.Text)
	case wire.StatusWrongShard:
		e.Code, e.Message = api.CodeUsage, from+" has a different configuration: "+r.Reply.Text
		e.Hint = "raftbank config"
	case wire.StatusNotLeader:
		e.Code = api.CodeUnavailable
		e.Message = from + " is not the leader"
		e.Retryable = true
	default:
		e.Code = api.CodeUnavailable
		e.Message = from + " is not ready: " + r.Reply.Text
		e.Retryable = true
		e.Cause = api.CauseNotServing
	}
	return e
}

// failureDetail says why a request to one server failed, for a list that names the server already.
// It is empty if the error's message is all there is to say.
func failureDetail(r *session.Result) string {
	switch {
	case r.Reply == nil:
		return r.LinkError
	case refusal(r, "").Cause == api.CauseNotServing:
		return wire.Reported(r.Server, r.Reply.Text)
	}
	return ""
}

// AsSetupError returns err as an *api.Error if the call is invalid, the server has another
// configuration, or it rejects the token. Otherwise it returns nil.
func AsSetupError(err error) *api.Error {
	if e := (*api.Error)(nil); errors.As(err, &e) && IsSetupError(e) {
		return e
	}
	return nil
}

// Obstacle returns err as an *api.Error if a server has said why it cannot answer. It returns nil
// for mere silence.
func Obstacle(err error) *api.Error {
	e, ok := errors.AsType[*api.Error](err)
	if !ok {
		return nil
	}
	switch e.Cause {
	case api.CauseDamaged, api.CauseNotServing, api.CauseOverloaded, api.CauseMemoryFull, api.CauseQuota:
		return e
	}
	return nil
}

// ReasonOf returns the public code of a reason of the ledger.
func ReasonOf(r ledger.Reason) api.Reason {
	if r == ledger.ReasonNone {
		return ""
	}
	return api.Reason(r.String())
}

// FinishUpgrade is the command that errors suggest if a cluster's format level is too low.
const FinishUpgrade = "raftbank upgrade finish"
