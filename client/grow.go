package client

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

	"raftbank/internal/client/conn"
	"raftbank/internal/client/growth"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/text/excerpt"
)

// phaseGrow names a split in errors.
const phaseGrow = "grow"

// growPoll is how often Grow asks for the progress of a split.
const growPoll = 100 * time.Millisecond

var growStages = [...]GrowStage{
	growth.NotStarted: GrowNotStarted, growth.Planned: GrowPlanned, growth.Copying: GrowCopying, growth.Handover: GrowHandover,
	growth.Announcing: GrowAnnouncing, growth.Done: GrowDone, growth.Cancelled: GrowCancelled,
}

// Grow adds a cluster while payments continue: the new servers copy the parent's data, and then take
// over half of its accounts. It returns when they serve them and every cluster knows that. The new
// servers may be started before or during the call. progress, which may be nil, is called whenever
// the state has changed. The accounts move only after the parent's leader has connected to every new
// server at its address.
//
// Grow first makes the checks of CheckGrow. Once the split is planned, Grow waits for unavailable
// servers until ctx ends, and the bank may finish the split even after that. Calling Grow again is
// always safe: it continues the split, or reports AlreadyDone. A split cannot be undone.
// Errors: those of CheckGrow; ErrRefused if the split was cancelled; ErrUnavailable if ctx ends.
func (c *Client) Grow(ctx context.Context, s Split, progress func(Growth)) (Growth, error) {
	run, err := c.newGrowRun(ctx, s)
	if err != nil {
		return Growth{Split: s, Stage: GrowNotStarted}, err
	}
	run.progress = progress
	return run.drive(ctx)
}

// CheckGrow reports whether Grow would accept a split, how far that split is, and whether old
// clients are connected. It changes nothing.
// Errors: ErrClosed; *Error: usage if the split does not fit the bank; ErrRefused if another split
// is under way or an upgrade is not finished; ErrUnavailable if a cluster has no majority.
func (c *Client) CheckGrow(ctx context.Context, s Split) (Growth, error) {
	run, err := c.newGrowRun(ctx, s)
	if err != nil {
		return Growth{Split: s, Stage: GrowNotStarted}, err
	}
	run.onlyCheck = true
	return run.drive(ctx)
}

// CancelGrow cancels the split that is under way. The stage is GrowCancelled, or GrowNotStarted if
// there was none. It needs only the first cluster and the parent, and is safe to repeat.
// Errors: ErrClosed; ErrRefused if the accounts have already moved; ErrUnavailable: call it again.
func (c *Client) CancelGrow(ctx context.Context) (Growth, error) {
	run := growRun{c: c, machine: growth.NewCancel(c.routes), cancels: true}
	return run.drive(ctx)
}

// growRun is one call that drives a growth.Growth.
type growRun struct {
	c          *Client
	machine    *growth.Growth
	progress   func(Growth)
	onlyCheck  bool
	cancels    bool
	oldClients int
	last       Growth
}

func (c *Client) newGrowRun(ctx context.Context, s Split) (*growRun, error) {
	split, err := parseSplit(s)
	if err != nil {
		return nil, err
	}
	status, err := c.Status(ctx)
	run := &growRun{c: c, machine: growth.New(c.routes, split)}
	for _, cluster := range status.Shards {
		for i := range cluster.Servers {
			run.oldClients = max(run.oldClients, cluster.Servers[i].OldClients)
		}
	}
	return run, err
}

// drive sends the machine's requests until it has finished.
func (r *growRun) drive(ctx context.Context) (Growth, error) {
	r.last = r.state()
	for q, more := r.machine.Next(); more; q, more = r.machine.Next() {
		if err := r.checkServers(&q); err != nil {
			return r.last, err
		}
		if r.onlyCheck && (q.Advances || r.last.Stage != GrowNotStarted) {
			break
		}
		wait, err := r.send(ctx, &q)
		if err != nil {
			return r.last, err
		}
		if wait && !r.onlyCheck && !conn.Pause(ctx, growPoll) {
			return r.last, &Error{Code: CodeUnavailable, Phase: phaseGrow, Retryable: true, Message: fmt.Sprintf(
				"stopped waiting for the split of %s at the stage %q; it continues unless it is cancelled", shard.ID(r.last.Parent), r.last.Stage)}
		}
	}
	if r.last.AlreadyDone {
		r.last.Stage = GrowDone
	}
	return r.last, nil
}

// checkServers validates the new servers before a plan is opened. The machine has no addresses.
func (r *growRun) checkServers(next *growth.Request) error {
	p, bank := r.machine.Progress(), r.c.latest().topology
	if !next.Advances || r.cancels || p.Stage != growth.NotStarted || bank.Cluster(p.Split.Child) != nil {
		return nil
	}
	if err := checkNewServers(bank, p.Split); err != nil {
		return &Error{Code: CodeUsage, Phase: phaseGrow, Message: fmt.Sprintf("cannot add %s: %v", p.Split.Child, err)}
	}
	return nil
}

func checkNewServers(bank *shard.Topology, s shard.Split) error {
	if _, err := bank.Grow(s); err != nil {
		return err
	}
	// The parent's leader might reach such a server, but the other machines would not.
	if i := slices.IndexFunc(s.Servers, onlyLocal); i >= 0 && !slices.ContainsFunc(bank.Servers(), onlyLocal) {
		return fmt.Errorf("the bank's machines cannot reach %s: name every machine as the others reach it", s.Servers[i].Addr)
	}
	return nil
}

// onlyLocal reports whether a server's address means the machine that dials it.
func onlyLocal(s shard.Server) bool {
	host, _, _ := net.SplitHostPort(s.Addr) // it was validated
	ip := net.ParseIP(host)
	return host == "" || strings.EqualFold(host, "localhost") || ip.IsLoopback() || ip.IsUnspecified()
}

// send sends one request and reports the new state. It returns whether to pause before the next.
func (r *growRun) send(ctx context.Context, q *growth.Request) (wait bool, err error) {
	res, err := r.c.view.Call(ctx, session.Call{Shard: q.Shard, Build: q.Build})
	if err != nil {
		return false, err
	}
	if res.Reply == nil {
		e := r.c.view.Unavailable(res, phaseGrow)
		if !e.Retryable || r.cancels || r.last.Stage == GrowNotStarted {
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
	if state.Stage == GrowCopying || state.Stage == GrowHandover {
		status, _ := conn.AskServer[ServerStatus](ctx, r.c.view, res.Server, wire.AdminStatus, nil) // only for display
		if s := status.Split; s != nil && s.Child == state.Child {
			s.Stage = string(state.Stage) // the machine's reply is the one that counts
			g := Status{Split: s}.Growth()
			state.Learners, state.Percent, state.Waiting = g.Learners, g.Percent, g.Waiting
		}
	}
	r.report(state)
	return r.machine.Waiting(), growError(err)
}

func (r *growRun) state() Growth {
	p := r.machine.Progress()
	return Growth{Split: splitOf(p.Split), Stage: growStages[p.Stage], Placement: int(p.Version), OldClients: r.oldClients, AlreadyDone: p.AlreadyDone}
}

func (r *growRun) report(state Growth) {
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
	e := &Error{Code: CodeInternal, Phase: phaseGrow, Message: excerpt.Message(err.Error())}
	if level := (*growth.LevelError)(nil); errors.As(err, &level) {
		e.Code, e.Shard, e.Hint = CodeRefused, int(level.Shard), finishUpgrade
	} else if errors.As(err, new(*growth.RefusedError)) {
		e.Code = CodeRefused
	} else if errors.As(err, new(*growth.InvalidError)) {
		e.Code = CodeUsage
	}
	return e
}

// parseSplit converts a split. Error: usage, for a number that no cluster or server can have.
func parseSplit(s Split) (shard.Split, error) {
	out, numbers := shard.Split{Parent: shard.ID(s.Parent), Child: shard.ID(s.Child)}, []int{s.Parent, s.Child}
	for _, server := range s.Servers {
		numbers = append(numbers, server.Server)
		out.Servers = append(out.Servers, shard.Server{ID: shard.ServerID(server.Server), Addr: server.Addr})
	}
	if slices.Min(numbers) < 1 || slices.Max(numbers) > math.MaxInt32 {
		return out, &Error{Code: CodeUsage, Phase: phaseGrow, Message: fmt.Sprintf("invalid split: the numbers of clusters and servers must be from 1 to %d", math.MaxInt32)}
	}
	slices.SortFunc(out.Servers, func(a, b shard.Server) int { return cmp.Compare(a.ID, b.ID) })
	return out, nil
}

func splitOf(s shard.Split) Split {
	out := Split{Parent: int(s.Parent), Child: int(s.Child), Servers: []SplitServer{}}
	for _, server := range s.Servers {
		out.Servers = append(out.Servers, SplitServer{Server: int(server.ID), Addr: server.Addr})
	}
	return out
}
