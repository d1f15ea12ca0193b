package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/wire"
)

// Options configure a Client. The zero value of a field takes its default.
type Options struct {
	Deadline    time.Duration // of a transfer, default 3 s; then it is poisoned, within 1 s more
	MaxInFlight int           // operations in flight, default 65536; more wait in a queue
	Trace       bool          // fill Result.Steps
	Token       string        // who the caller is: of raftbank token create. Only an open bank needs none
	Logger      *slog.Logger  // default: discard

	// Topology is the bank's configuration. If it is set, OpenWith asks no server for it.
	//
	// Deprecated: Pass the address of a server to Open.
	Topology *Topology
	// CrashPoint makes the client call Crash at crash point 1 to 8 of docs/PROTOCOL.md.
	//
	// Deprecated: Use the demo's CrashClient command.
	CrashPoint int
	// Crash ends the process and must not return.
	//
	// Deprecated: Use the demo's CrashClient command.
	Crash func()

	// credential replaces Token if it is not nil; see WithCredential.
	credential *Credential
	// dial replaces the network in tests.
	dial dialFunc
}

// discover asks the servers of a list for the bank's configuration, one after the other, until one tells it.
func (o *Options) discover(ctx context.Context, servers string) (*wire.HelloReply, error) {
	var failed []error
	for addr := range strings.SplitSeq(servers, ",") {
		if addr = strings.TrimSpace(addr); addr == "" {
			continue
		}
		hello, err := o.configurationAt(ctx, addr)
		if err == nil {
			return hello, nil
		}
		if refused := turnedAway(err); refused != nil {
			return nil, unauthorised(refused.Error(), "open")
		}
		failed = append(failed, err)
	}
	if failed == nil {
		return nil, &Error{Code: CodeUsage, Message: "no server address given: use host:port, or a comma-separated list"}
	}
	return nil, &Error{Code: CodeUnavailable, Message: fmt.Sprintf("no server answers: %v", errors.Join(failed...)), Phase: "open", Retryable: true}
}

func (o *Options) configurationAt(ctx context.Context, addr string) (*wire.HelloReply, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, hello, err := o.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	c.Close()
	if err := hello.Topology.Validate(); err != nil {
		return nil, fmt.Errorf("the configuration of server %s: %w", hello.Server, err)
	}
	return &hello, nil
}

// checkHook reports what is wrong with a hook.
func checkHook(h *clienthook.Hook) error {
	switch {
	case h.CrashPoint < 0 || h.CrashPoint > 8:
		return fmt.Errorf("client: crash point %d: points are 1 to 8 (point 9 is Lie)", h.CrashPoint)
	case h.CrashPoint > 0 && h.Crash == nil:
		return errors.New("client: Options.CrashPoint requires Options.Crash")
	case h.Topology == nil:
		return nil
	}
	if err := h.Topology.Validate(); err != nil {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}
