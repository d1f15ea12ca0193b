package conn

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// DialWith returns a DialFunc that connects over the network and presents token, which may be
// empty.
func DialWith(token string) DialFunc {
	return func(ctx context.Context, addr string) (Link, wire.HelloReply, error) {
		h := wire.Hello{Role: wire.RoleClient, Token: token}
		hook := clienthook.Of(ctx)
		if hook.LogsCallers {
			h.LogsCallers = true
		}
		dial := transport.Dial
		if hook.Connect != nil {
			dial = hook.Connect.Dial
		}
		rand.Read(h.Nonce[:]) // never fails
		c, reply, err := dial(ctx, addr, h)
		if err != nil {
			return nil, wire.HelloReply{}, err
		}
		return c, reply, nil
	}
}

// Link is a connection to one server.
type Link interface {
	// Send queues messages, all or none.
	Send(ms ...wire.Message) error
	// Receive returns the next message.
	Receive() (wire.Message, error)
	// Guard has the connection replaced if it hangs; see transport.Conn.Guard.
	Guard(redial transport.Redial, answers func(bool)) (replaced bool)
	// Close ends the connection; a waiting Receive returns.
	Close() error
}

// DialFunc connects to a server as a client.
type DialFunc func(ctx context.Context, addr string) (Link, wire.HelloReply, error)

// DialTimeout bounds one attempt to connect, so that a paused server does not block the client for
// long.
const DialTimeout = time.Second

// discover asks the servers of a comma-separated list for the bank's configuration, in order, until
// one returns it. Only when all have failed does it wait for the names that were slow to resolve.
func (o *Options) discover(ctx context.Context, servers string) (*wire.HelloReply, error) {
	var failed []error
	var slow []string
	for addr := range strings.SplitSeq(servers, ",") {
		if addr = strings.TrimSpace(addr); addr == "" {
			continue
		}
		hello, err := o.configurationAt(ctx, addr)
		switch {
		case err == nil, TokenRefusal(err) != nil:
			return hello, asOpenError(err)
		case o.Names != nil && isSlowLookup(err):
			slow = append(slow, addr)
		default:
			failed = append(failed, err)
		}
	}
	for _, addr := range slow {
		o.Names.Await(ctx, addr)
		hello, err := o.configurationAt(ctx, addr)
		if err == nil || TokenRefusal(err) != nil {
			return hello, asOpenError(err)
		}
		failed = append(failed, err)
	}
	if failed == nil {
		return nil, &api.Error{Code: api.CodeUsage, Message: "no server address given: use host:port, or a comma-separated list"}
	}
	e := NoHandshake(errors.Join(failed...), "open")
	e.ContextErr = ctx.Err()
	return nil, e
}

// asOpenError turns a refusal of the token into the error of Open. It returns other values unchanged.
func asOpenError(err error) error {
	if refused := TokenRefusal(err); refused != nil {
		return Unauthorised(refused.Error(), "open")
	}
	return err
}

func (o *Options) configurationAt(ctx context.Context, addr string) (*wire.HelloReply, error) {
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	link, hello, err := o.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	link.Close()
	if err := hello.Topology.Validate(); err != nil {
		return nil, fmt.Errorf("the configuration of server %s: %w", hello.Server, err)
	}
	return &hello, nil
}
