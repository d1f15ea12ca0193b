package conn

import (
	"context"
	"time"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
	"raftbank/internal/support/invariant"
)

// Call is one caller's operation or batch. The loop owns it while Do runs.
type Call struct {
	Begin   func(*session.Engine) session.OpID // starts the operation, unless it is a batch; called by the loop
	Request wire.Message                       // the token must have the right to send this; nil for transfers
	Op      ledger.Operation                   // set for a single transfer
	Batch   Batch                              // set for a batch of transfers

	Start time.Time // set by Do
	Steps []Step    // set by Do, with Options.Trace

	caller    string         // see WithCaller
	result    session.Result // written by the loop before done
	done      chan struct{}  // capacity 1
	abandoned bool           // the caller's ctx ended, so the loop may read the call even after done; only the caller uses this field

	// Owned by the loop's admission.
	number   session.OpID   // the engine's id of the call's newest operation
	earlier  []session.OpID // the ids of the earlier parts of a batch
	unsent   int            // operations or transfers not yet passed to the engine
	pending  int            // outcomes not yet reported; done is signalled when it reaches 0
	waitTick uint64         // the tick at which the call last joined the queue
}

// Step is a step of the engine, with the time from the start of its call.
type Step struct {
	session.Step
	At time.Duration
}

// Batch supplies the transfers of a call, and receives their outcomes. Each latency is measured
// from the start of the call.
type Batch interface {
	Len() int
	// Records returns the plain transfers, whose kinds decide the right that the call needs.
	Records() []ledger.Record
	// Begin starts the transfers at the positions from first up to, but not including, end.
	Begin(e *session.Engine, first, end int) session.OpID
	// Committed receives transfers that committed together. Their positions count from first.
	Committed(first uint32, c *session.Committed, latency time.Duration)
	// Answer receives the result of one transfer.
	Answer(at uint32, r *session.Result, latency time.Duration)
	// End gives one result to all transfers that have none yet.
	End(r *session.Result, latency time.Duration)
}

// Reset prepares a call that is done for another use with the same Begin. It returns false if the
// call cannot be used again, because the loop may still look at it.
func (k *Call) Reset() bool {
	if !k.abandoned {
		*k = Call{Begin: k.Begin, done: k.done}
		return true
	}
	return false
}

// submit hands a call to the loop. Errors: ErrClosed.
func (c *Conn) submit(k *Call) error {
	k.Start = time.Now()
	if k.done == nil {
		k.done = make(chan struct{}, 1)
	}
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return ErrClosed
	}
	c.inbox = append(c.inbox, event{kind: eventCall, call: k})
	c.mu.Unlock()
	c.wakeLoop()
	return nil
}

// Do runs a call and returns its result, which points into k. If too many calls are in flight, it
// waits first. If ctx ends, the engine abandons the call and reports what it knows by then. Errors:
// ErrClosed.
func (v *View) Do(ctx context.Context, k *Call) (*session.Result, error) {
	invariant.Check(v.dropped == nil || k.Op == nil && k.Batch == nil, "no transfer is sent inside Follow, which may repeat it")
	if why := v.forbidden(k); why != "" {
		k.Start = time.Now()
		k.result = k.refuse(why)
		return &k.result, nil
	}
	k.caller = callerOf(ctx)
	if err := v.submit(k); err != nil {
		return nil, err
	}
	if ctx.Done() == nil { // a plain receive is cheaper than a select
		<-k.done
		return &k.result, nil
	}
	select {
	case <-k.done:
	case <-ctx.Done():
		k.abandoned = true
		v.post(event{kind: eventAbandon, call: k})
		<-k.done
	}
	return &k.result, nil
}

// Forbidden returns why the client's token does not allow an operation, or "" if it does.
func (c *Conn) Forbidden(op ledger.Operation) string { return c.forbidden(&Call{Op: op}) }

// forbidden returns why the client's token does not allow a call, or "" if it does. Every server
// would refuse the call for the same reason, so it need not be sent.
func (c *Conn) forbidden(k *Call) string {
	if c.Options.Claims == nil {
		return ""
	}
	if k.Request == nil {
		records := k.Op
		if k.Batch != nil {
			records = k.Batch.Records()
		}
		k.Request = &wire.TransferRequest{Records: records}
	}
	token := c.Options.Claims()
	if why := transport.RefusalOf(token, k.Request); why != "" {
		return NotAuthorised + why
	}
	return ""
}

// refuse ends a call before anything is sent.
func (k *Call) refuse(why string) session.Result {
	r := session.Result{Decision: txn.DecidedUnavailable, Cause: route.CauseUnauthorised, Detail: why, Operation: k.Op}
	if k.Batch != nil {
		k.Batch.End(&r, 0)
	}
	return r
}

// Pause waits for d. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
