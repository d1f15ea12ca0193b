package client

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/network/keys"
	"raftbank/internal/support/invariant"
)

// tick is the engine's unit of time.
const tick = 10 * time.Millisecond

// closeFlush bounds how long Close waits for FINISH messages.
const closeFlush = time.Second

// Client talks to a bank. See the package comment.
type Client struct {
	*shared
	// A Client value is a view of one version of the placement table, and its requests carry that
	// version. Code that depends on the version runs inside follow.
	topology *shard.Topology
	routes   shard.Map
	dropped  *atomic.Bool // set inside follow: a newer table makes this run's result invalid
}

// shared is what all views of a client have in common.
type shared struct {
	o          Options
	token      *keys.Token // what it says of itself; nil: none
	newest     atomic.Pointer[Client]
	hookLatest *atomic.Pointer[shard.Topology] // clienthook.Hook.Latest; may be nil
	accounts   known
	decimals   decimalsCache
	refunding  refundQueues
	crash      func()        // of the hook
	holdWait   time.Duration // for slow clusters, in a search for a hold
	// ends cancels what dials; ended is closed when the loop has ended.
	ctx   context.Context
	ends  context.CancelFunc
	ended chan struct{}
	links sync.WaitGroup // goroutines of connections

	wake     chan struct{} // capacity 1: the inbox is not empty
	silent   atomic.Uint64 // how many questions for events in a row a cluster has not answered
	calls    sync.Pool     // of *call: those of transfers that are over, each with its channel
	verifier verifier

	mu sync.Mutex
	// guarded by mu
	inbox  []event
	closed bool
}

// Open returns a client of the bank to which the named servers belong: "host:9001,host:9002". One of them has to answer; it
// tells where the others are. ctx bounds that alone. Later the client connects when it needs to: a cluster that is down
// shows at the first call.
// Errors: *Error, ErrUnavailable if none of the servers answers, ErrUnauthorised if they want a token, or another one.
func Open(ctx context.Context, servers string) (*Client, error) {
	return OpenWith(ctx, servers, Options{})
}

// OpenWith is Open with options.
func OpenWith(ctx context.Context, servers string, o Options) (*Client, error) {
	if o.Deadline <= 0 {
		o.Deadline = 3 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	var token *keys.Token
	if o.Token = keys.Clean(o.Token); o.Token != "" {
		var err error
		if token, err = keys.Unproven(o.Token); err != nil {
			return nil, unauthorised(notAuthorised+err.Error(), "open")
		}
	}
	if o.dial == nil {
		o.dial = dialWith(o.Token)
	}
	hook := o.withDeprecated(clienthook.Of(ctx))
	if err := checkHook(&hook); err != nil {
		return nil, err
	}
	own, table := hook.Topology != nil, txn.Table{}
	if !own {
		hello, err := o.discover(ctx, servers)
		if err != nil {
			return nil, err
		}
		hook.Topology, table = &hello.Topology, hello.Table
	}
	c := &Client{shared: &shared{o: o, token: token, crash: hook.Crash, ended: make(chan struct{}), wake: make(chan struct{}, 1)}}
	c = c.viewAt(hook.Topology.Founding()) // only servers can say which splits have happened
	c.hookLatest = hook.Latest
	c.makeLatest()
	c.accounts.limit = hook.KnownAccounts
	c.decimals.init(c.topology, own)
	c.holdWait = cmp.Or(hook.HoldWait, patience)
	c.calls.New = func() any { return &call{done: make(chan struct{}, 1)} }
	c.ctx, c.ends = context.WithCancel(context.Background())
	l := &loop{c: c, away: map[shard.ServerID]string{}, seeker: seeker{configured: hook.Topology, down: map[shard.ServerID]bool{}}}
	l.driver = session.NewDriver(session.Options{
		Topology:      hook.Topology,
		DeadlineTicks: uint64(max(o.Deadline/tick, 1)),
		MaxInFlight:   o.MaxInFlight,
		Trace:         o.Trace,
		CrashPoint:    hook.CrashPoint,
	}, l)
	l.adopt(table)
	l.publish()
	go l.run()
	return c.latest(), nil
}

// Close flushes FINISH messages that are still buffered (bounded by 1 s), ends every call with its
// present knowledge and waits for the client's goroutines. Closing twice is harmless.
func (c *Client) Close() error {
	c.mu.Lock()
	if !c.closed {
		c.closed = true
		c.inbox = append(c.inbox, event{kind: eventClose})
	}
	c.mu.Unlock()
	c.poke()
	c.verifier.mu.Lock()
	c.verifier.closed = true
	c.verifier.mu.Unlock()
	<-c.ended
	c.links.Wait()
	return nil
}

// post hands an event to the loop.
func (c *Client) post(e event) {
	c.mu.Lock()
	c.inbox = append(c.inbox, e)
	c.mu.Unlock()
	c.poke()
}

// submit hands a call to the loop. Errors: ErrClosed.
func (c *Client) submit(k *call) error {
	k.start = time.Now()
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
	c.poke()
	return nil
}

// arrived returns how much waits in the inbox.
func (c *Client) arrived() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.inbox)
}

func (c *Client) poke() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// do carries out a call and returns its result, which is a part of the call. The end of ctx asks the engine for what it knows by
// then. Errors: ErrClosed.
func (c *Client) do(ctx context.Context, k *call) (*session.Result, error) {
	invariant.Check(c.dropped == nil || k.op == nil && k.batch == nil, "no transfer is sent inside follow, which may repeat it")
	if why := c.forbidden(k); why != "" {
		k.start = time.Now()
		k.result = k.refuse(why)
		return &k.result, nil
	}
	if err := c.submit(k); err != nil {
		return nil, err
	}
	if ctx.Done() == nil { // to wait for one thing is cheaper
		<-k.done
		return &k.result, nil
	}
	select {
	case <-k.done:
	case <-ctx.Done():
		k.abandoned = true
		c.post(event{kind: eventAbandon, call: k})
		<-k.done
	}
	return &k.result, nil
}
