package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/growth"
	"raftbank/internal/client/inspect"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/excerpt"
)

// phaseGrow names a split in errors.
const phaseGrow = "grow"

// growPoll is how often Grow asks for the progress of a split.
const growPoll = 100 * time.Millisecond

var growStages = [...]api.GrowStage{
	growth.NotStarted: api.GrowNotStarted, growth.Planned: api.GrowPlanned, growth.Copying: api.GrowCopying, growth.Handover: api.GrowHandover,
	growth.Announcing: api.GrowAnnouncing, growth.Done: api.GrowDone, growth.Cancelled: api.GrowCancelled,
}

// Operator changes the servers, the format level and the tokens of a bank.
type Operator struct {
	*conn.View
	Places *decimals.Cache // an upgrade records the decimal places
	// RecordOffsets, the last step of an upgrade, records the time zone's offsets for the closed days.
	RecordOffsets func(context.Context) error
}

// at returns the operator with another version of the placement table.
func (op Operator) at(v *conn.View) Operator {
	op.View = v
	return op
}

func (op Operator) status(ctx context.Context) (opsapi.Status, error) {
	return inspect.Inspector{View: op.View}.Status(ctx)
}

// Grow implements Client.Grow of package client, which documents it.
func (op Operator) Grow(ctx context.Context, s api.Split, progress func(api.Growth)) (api.Growth, error) {
	run, err := op.newGrowRun(ctx, s)
	if err != nil {
		return api.Growth{Split: s, Stage: api.GrowNotStarted}, err
	}
	run.progress = progress
	return run.drive(ctx)
}

// CheckGrow implements Client.CheckGrow of package client, which documents it.
func (op Operator) CheckGrow(ctx context.Context, s api.Split) (api.Growth, error) {
	run, err := op.newGrowRun(ctx, s)
	if err != nil {
		return api.Growth{Split: s, Stage: api.GrowNotStarted}, err
	}
	run.onlyCheck = true
	return run.drive(ctx)
}

// CancelGrow cancels the split that is under way. The stage is GrowCancelled, or GrowNotStarted if
// there was none. It needs only the first cluster and the parent, and is safe to repeat.
//
// Errors: ErrClosed; ErrRefused if the accounts have already moved; ErrUnavailable: call it again.
func (op Operator) CancelGrow(ctx context.Context) (api.Growth, error) {
	run := growRun{op: op, machine: growth.NewCancel(op.Routes), cancels: true}
	return run.drive(ctx)
}

// growRun is one call that drives a growth.Growth.
type growRun struct {
	op        Operator
	machine   *growth.Growth
	progress  func(api.Growth)
	onlyCheck bool
	cancels   bool
	last      api.Growth
}

func (op Operator) newGrowRun(ctx context.Context, s api.Split) (*growRun, error) {
	split, err := parseSplit(s)
	if err != nil {
		return nil, err
	}
	_, err = op.status(ctx) // a client whose table is outdated starts over
	return &growRun{op: op, machine: growth.New(op.Routes, split)}, err
}

// drive sends the requests of the state machine until it has finished.
func (r *growRun) drive(ctx context.Context) (api.Growth, error) {
	r.last = r.state()
	for q, more := r.machine.Next(); more; q, more = r.machine.Next() {
		if err := r.checkServers(&q); err != nil {
			return r.last, err
		}
		if r.onlyCheck && (q.Advances || r.last.Stage != api.GrowNotStarted) {
			break
		}
		wait, err := r.send(ctx, &q)
		if err != nil {
			return r.last, err
		}
		if wait && !r.onlyCheck && !conn.Pause(ctx, growPoll) {
			return r.last, &api.Error{Code: api.CodeUnavailable, Phase: phaseGrow, Retryable: true, Message: fmt.Sprintf(
				"stopped waiting for the split of %s at the stage %q; it continues unless it is cancelled", shard.ID(r.last.Parent), r.last.Stage)}
		}
	}
	if r.last.AlreadyDone {
		r.last.Stage = api.GrowDone
	}
	return r.last, nil
}

// checkServers validates the new servers before a plan is opened. The state machine cannot do that,
// because it does not know the addresses of the existing servers.
func (r *growRun) checkServers(next *growth.Request) error {
	p, bank := r.machine.Progress(), r.op.Latest().Topology
	if !next.Advances || r.cancels || p.Stage != growth.NotStarted || bank.Cluster(p.Split.Child) != nil {
		return nil
	}
	if err := checkNewServers(bank, p.Split); err != nil {
		return &api.Error{Code: api.CodeUsage, Phase: phaseGrow, Message: fmt.Sprintf("cannot add %s: %v", p.Split.Child, err)}
	}
	return nil
}

func checkNewServers(bank *shard.Topology, s shard.Split) error {
	if _, err := bank.Grow(s); err != nil {
		return err
	}
	// Refuse a loopback address unless the bank already uses them. The parent's leader might reach
	// such a server, but the other machines would not.
	if i := slices.IndexFunc(s.Servers, onlyLocal); i >= 0 && !slices.ContainsFunc(bank.Servers(), onlyLocal) {
		return fmt.Errorf("the bank's machines cannot reach %s: name every machine as the others reach it", s.Servers[i].Addr)
	}
	return nil
}

// onlyLocal reports whether a server's address is a loopback or unspecified address, which other
// machines cannot use.
func onlyLocal(s shard.Server) bool {
	host, _, _ := net.SplitHostPort(s.Addr) // it was validated
	ip := net.ParseIP(host)
	return host == "" || strings.EqualFold(host, "localhost") || ip.IsLoopback() || ip.IsUnspecified()
}

// send sends one request and reports the new state. It returns whether to pause before the next.
func (r *growRun) send(ctx context.Context, q *growth.Request) (wait bool, err error) {
	res, err := r.op.Call(ctx, session.Call{Shard: q.Shard, Build: q.Build})
	if err != nil {
		return false, err
	}
	if res.Reply == nil {
		e := r.op.Unavailable(ctx, res, phaseGrow)
		if !e.Retryable || r.cancels || r.last.Stage == api.GrowNotStarted {
			return false, e
		}
		if ctx.Err() == nil {
			state := r.state()
			state.Waiting = "a cluster: " + e.Message
			r.report(state)
		}
		return true, nil
	}
	err = r.machine.Take(res.Reply)
	state := r.state()
	if state.Stage == api.GrowCopying || state.Stage == api.GrowHandover {
		status, _ := conn.AskServer[opsapi.ServerStatus](ctx, r.op.View, res.Server, wire.AdminStatus, nil) // only for display
		if s := status.Split; s != nil && s.Child == state.Child {
			s.Stage = string(state.Stage) // the state machine's stage is the authoritative one
			g := opsapi.Status{Split: s}.Growth()
			state.Learners = g.Learners
			state.Percent = g.Percent
			state.Waiting = g.Waiting
		} else if ctx.Err() != nil && state.Stage == r.last.Stage {
			state = r.last // the interruption must not erase what the split was waiting for
		}
	}
	r.report(state)
	return r.machine.Waiting(), growError(err)
}

func (r *growRun) state() api.Growth {
	p := r.machine.Progress()
	return api.Growth{Split: splitOf(p.Split), Stage: growStages[p.Stage], Placement: int(p.Version), AlreadyDone: p.AlreadyDone}
}

func (r *growRun) report(state api.Growth) {
	if r.progress != nil && !reflect.DeepEqual(state, r.last) {
		r.progress(state)
	}
	r.last = state
}

// growError converts an error of package growth.
func growError(err error) error {
	if err == nil {
		return nil
	}
	e := &api.Error{Code: api.CodeInternal, Phase: phaseGrow, Message: excerpt.Message(err.Error())}
	if level := (*growth.LevelError)(nil); errors.As(err, &level) {
		e.Code = api.CodeRefused
		e.Shard = int(level.Shard)
		e.Hint = conn.FinishUpgrade
	} else if errors.As(err, new(*growth.RefusedError)) {
		e.Code = api.CodeRefused
	} else if errors.As(err, new(*growth.InvalidError)) {
		e.Code = api.CodeUsage
	}
	return e
}

// parseSplit converts a split. Error: usage, for a number that no cluster or server can have.
func parseSplit(s api.Split) (shard.Split, error) {
	out, numbers := shard.Split{Parent: shard.ID(s.Parent), Child: shard.ID(s.Child)}, []int{s.Parent, s.Child}
	for _, server := range s.Servers {
		numbers = append(numbers, server.Server)
		out.Servers = append(out.Servers, shard.Server{ID: shard.ServerID(server.Server), Addr: server.Addr})
	}
	if slices.Min(numbers) < 1 || slices.Max(numbers) > math.MaxInt32 {
		return out, &api.Error{Code: api.CodeUsage, Phase: phaseGrow, Message: fmt.Sprintf("invalid split: the numbers of clusters and servers must be from 1 to %d", math.MaxInt32)}
	}
	slices.SortFunc(out.Servers, func(a, b shard.Server) int { return cmp.Compare(a.ID, b.ID) })
	return out, nil
}

func splitOf(s shard.Split) api.Split {
	out := api.Split{Parent: int(s.Parent), Child: int(s.Child), Servers: []api.SplitServer{}}
	for _, server := range s.Servers {
		out.Servers = append(out.Servers, api.SplitServer{Server: int(server.ID), Addr: server.Addr})
	}
	return out
}
