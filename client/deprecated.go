package client

// This file keeps the names and fields of version 0.1.0 that can coexist with today's.
// docs/releases/deprecated-names.md lists them with their replacements.

import (
	"context"
	"errors"
	"slices"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// Topology says which servers hold which accounts.
//
// Deprecated: Open gets the configuration from the servers, and Client.Status lists it.
type Topology = shard.Topology

// Topology returns the configuration of the bank. The caller must not change it.
//
// Deprecated: Use Status, which lists the clusters, their accounts and their servers.
func (c *Client) Topology() *Topology { return c.latest().topology }

// Validate reports what is wrong with the deprecated fields of the options.
//
// Deprecated: OpenWith validates the options.
func (o *Options) Validate() error {
	h := o.withDeprecated(clienthook.Hook{})
	return checkHook(&h)
}

// withDeprecated returns h with the deprecated options that are set.
func (o *Options) withDeprecated(h clienthook.Hook) clienthook.Hook {
	if o.Topology != nil {
		h.Topology = o.Topology
	}
	if o.CrashPoint != 0 {
		h.CrashPoint, h.Crash = o.CrashPoint, o.Crash
	}
	return h
}

// String returns "intra" or "cross", or "" if an account is on no shard.
//
// Deprecated: A Kind is a string.
func (k Kind) String() string { return string(k) }

// String returns the name of the outcome, for example "committed".
//
// Deprecated: An Outcome is a string.
func (o Outcome) String() string { return string(o) }

// ReadOptions choose which servers answer a read. The zero value asks the leaders, linearizably.
//
// Deprecated: Use HistoryOptions.Stale and HistoryOptions.Server. Explain shows what each server
// has applied of a transfer.
type ReadOptions struct {
	Stale  bool // ask any replica for what it has applied
	Server int  // ask this server alone, for what it has applied; 0: any
}

// withDeprecated moves the embedded ReadOptions to the fields that replace them.
func (o HistoryOptions) withDeprecated() HistoryOptions {
	o.Stale = o.Stale || o.ReadOptions.Stale
	if o.Server == 0 {
		o.Server = o.ReadOptions.Server
	}
	return o
}

// GetTransferWith is the GetTransfer of version 0.1.0, which took ReadOptions. Shards lists every
// shard that was asked. In a stale answer, the outcome not-found means only that the replicas that
// were asked have not applied the transfer.
//
// Errors: ErrClosed; *Error with code usage if the bank has no such server.
//
// Deprecated: Use GetTransfer for the outcome and Explain for what each server has applied.
func (c *Client) GetTransferWith(ctx context.Context, id ID, o ReadOptions) (TransferRecord, error) {
	return withCurrentTable(c, func(c *Client) (TransferRecord, error) { return c.getTransferWith(ctx, id, o) })
}

func (c *Client) getTransferWith(ctx context.Context, id ID, o ReadOptions) (TransferRecord, error) {
	out := TransferRecord{ID: id.String(), Shards: []ShardTransfer{}}
	var only *shard.Cluster // the one cluster to ask; nil: all
	if o.Server != 0 {
		var err error
		if only, err = c.view.FindServer(ctx, o.Server); err != nil {
			return out, err
		}
	}
	var errs []error
	out.Shards, errs = conn.Gather(ctx, c.topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (ShardTransfer, error) {
		if only != nil && only.Shard != cluster.Shard {
			return ShardTransfer{}, nil
		}
		return c.shardTransfer(ctx, &cluster, id, o)
	})
	failed := errors.Join(errs...)
	if errors.Is(failed, ErrClosed) {
		return out, ErrClosed
	}
	// Shards that were not asked count as silent: a cancellation at one shard is not yet an abort.
	final := deriveOutcome(&out)
	out.Shards = slices.DeleteFunc(out.Shards, func(t ShardTransfer) bool { return t.Shard == 0 })
	if final || failed == nil || out.Outcome == Committed || out.Outcome == Aborted {
		return out, nil
	}
	if !errors.As(failed, &out.Error) {
		return out, failed
	}
	if out.Outcome == NotFound {
		out.Outcome = "" // a silent shard may know it
	}
	return out, nil
}

// shardTransfer asks one cluster for a transfer. If that fails, the state returned is "unknown".
func (c *Client) shardTransfer(ctx context.Context, cluster *shard.Cluster, id ID, o ReadOptions) (t ShardTransfer, err error) {
	_, err = c.view.ReadFrom(ctx, cluster, conn.Replicas(o), func(server shard.ServerID) (*Freshness, error) {
		t, err = c.askTransfer(ctx, cluster.Shard, server, id)
		return &t.Freshness, err
	})
	return t, err
}

// ShardAnswer is what one shard answered to Lie or SendLatePrepare.
//
// Deprecated: Use the demo's CrashClient command.
type ShardAnswer = clienthook.ShardAnswer

// LieReport is the result of Lie.
//
// Deprecated: Use the demo's CrashClient command.
type LieReport = clienthook.LieReport

// Lie plays a client that breaks the commit protocol (docs/internals/protocol/invariants.md, crash
// point 9). It needs a bank without tokens and a transfer between two shards.
//
// Deprecated: Use CrashClient 9 in the demo.
func (c *Client) Lie(ctx context.Context, t Transfer) (LieReport, error) {
	if t.ID.IsZero() {
		t.ID = NewID()
	}
	return clienthook.Lie(ctx, c.latest().topology, c.recordOf(&t, ledger.KindTransfer))
}

// SendLatePrepare sends one PREPARE to the last participant of a transfer between two shards, as a
// delayed copy would arrive (docs/internals/protocol/invariants.md, crash point 7). It needs a bank
// without tokens.
//
// Deprecated: Use CrashClient 7 in the demo.
func (c *Client) SendLatePrepare(ctx context.Context, t Transfer) (ShardAnswer, error) {
	return clienthook.SendLatePrepare(ctx, c.latest().topology, c.recordOf(&t, ledger.KindTransfer))
}

// FaultRequest describes the network faults of one server.
//
// Deprecated: Use the demo's Partition and Heal commands.
type FaultRequest = transport.Faults

// FaultReply confirms a FaultRequest.
//
// Deprecated: Use the demo's Partition and Heal commands.
type FaultReply struct {
	Block []int `json:"block"`
}

// Fault sets the network faults of one server. Servers refuse it without --allow-faults.
//
// Errors: ErrClosed, *Error.
//
// Deprecated: Use the demo's Partition and Heal commands.
func (c *Client) Fault(ctx context.Context, server int, f FaultRequest) (FaultReply, error) {
	if _, err := c.view.FindServer(ctx, server); err != nil {
		return FaultReply{}, err
	}
	return conn.AskServer[FaultReply](ctx, c.view, shard.ServerID(server), wire.AdminFault, f)
}
