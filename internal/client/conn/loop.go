package conn

import (
	"cmp"
	"runtime"
	"time"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// crashDelay gives a caller time to print the outcome that it has just received, before a crash
// point ends the process.
const crashDelay = 100 * time.Millisecond

// maxTicksAtOnce bounds how many ticks the loop catches up on after the process was suspended.
const maxTicksAtOnce = 10

// eventKind is the type of an event.
type eventKind uint8

const (
	eventCall eventKind = 1 + iota
	eventAbandon
	eventUp
	eventDown
	eventPings
	eventMessage
	eventTable
	eventWatch
	eventClose
)

// event is one input of the loop.
type event struct {
	kind         eventKind
	call         *Call
	link         *link
	message      wire.Message
	err          error
	answersPings bool
	cause        route.Cause // set for eventDown
	table        *txn.Table  // set for eventTable
}

// loop owns the engine's driver, and implements session.Host for it. All input reaches it through
// Conn.inbox.
type loop struct {
	c      *Conn
	driver *session.Driver[*link, part]
	// Transfers have their own admission queue, so that a backlog of them does not delay reads.
	transfers, others admission

	closing       bool
	crashed       bool
	everConnected bool // some server has accepted a connection from this client
	// disconnected has every server whose connection has failed or ended. The value is the server's
	// reason if it rejected the token, and otherwise "".
	disconnected map[shard.ServerID]string
	seeker       seeker
	verdict      session.Readiness // as last published
	// connected has the links that are up, and addresses the last value of Hook.Addresses.
	connected map[shard.ServerID]*link
	addresses *shard.Addresses
	foundedNs map[shard.ID]int64 // by founding cluster, as first seen
	spare     []event
	now       time.Time // cached so that a turn reads the clock once; zero until since is called
}

// run is the loop's goroutine. Each turn handles the inbox or the elapsed ticks, flushes the
// engine's output, and admits waiting calls. After Close, it continues until the FINISH messages
// are sent or closeFlush has passed.
func (l *loop) run() {
	defer close(l.c.ended)
	ticker := time.NewTicker(Tick)
	defer ticker.Stop()
	last := time.Now()
	var giveUp <-chan time.Time
	for {
		ticked := false
		select {
		case <-l.c.wake:
			l.yieldToBatch()
			l.drain()
		case now := <-ticker.C:
			ticked = true
			for n := 0; now.Sub(last) >= Tick; n++ {
				if n == maxTicksAtOnce {
					last = now
					break
				}
				last = last.Add(Tick)
				l.transfers.tick()
				l.others.tick()
				l.driver.Tick()
			}
		case <-giveUp:
			l.end()
			return
		}
		l.now = time.Time{}
		l.followAddresses()
		l.publish()
		l.publishOutages()
		l.publishReadiness(ticked)
		l.driver.Flush()
		if others, transfers := l.others.admit(), l.transfers.admit(); others || transfers {
			l.c.wakeLoop() // the next turn sends them
		}
		if !l.closing {
			continue
		}
		if l.driver.Finishing() == 0 {
			l.end()
			return
		}
		if giveUp == nil {
			giveUp = time.After(closeFlush)
		}
	}
}

// maxYields bounds how often a turn yields before it drains the inbox.
const maxYields = 8

// yieldToBatch yields to other goroutines for as long as they add events to the inbox. Their calls
// then share a request, which is cheaper than one for each.
func (l *loop) yieldToBatch() {
	n := l.c.inboxLen()
	for range maxYields {
		runtime.Gosched()
		more := l.c.inboxLen()
		if more == n {
			return
		}
		n = more
	}
}

// drain handles all events in the inbox.
func (l *loop) drain() {
	l.c.mu.Lock()
	events := l.c.inbox
	l.c.inbox = l.spare
	l.c.mu.Unlock()
	for i := range events {
		l.step(&events[i])
	}
	clear(events)
	l.spare = events[:0]
}

func (l *loop) step(e *event) {
	switch e.kind {
	case eventCall:
		l.admissionOf(e.call).add(e.call)
	case eventAbandon:
		l.admissionOf(e.call).abandon(e.call)
	case eventUp:
		l.stepUp(e.link)
	case eventDown:
		l.c.Options.Logger.Debug("connection ended", "node", e.link.server, "err", e.err)
		delete(l.connected, e.link.server)
		l.driver.Down(e.link.server, e.link, e.cause, linkError(e.err))
		_, known := l.disconnected[e.link.server]
		if e.cause == route.CauseUnauthorised {
			l.disconnected[e.link.server] = e.err.Error()
		} else if !known {
			l.disconnected[e.link.server] = ""
		}
		if why := l.clusterTokenRefusal(e.link.server); why != "" && !l.everConnected {
			l.failAllUnauthorised(why)
		}
		if e.cause == route.CauseOther {
			l.seekTable(e.link.server)
		}
	case eventPings:
		l.driver.Pings(e.link.server, e.link, e.answersPings)
	case eventTable:
		l.adopt(*e.table)
	case eventWatch:
		l.driver.Watch()
	case eventMessage:
		if r, ok := e.message.(*wire.Reply); ok && r.Request == foundingRequest {
			l.stepFounding(e.link, r)
			return
		}
		l.driver.Receive(e.link.server, e.link, e.message)
	case eventClose:
		l.closing = true
		l.driver.Drain()
		l.abandonAll()
	default:
		panic("unreachable: event kind")
	}
}

// stepUp begins to use a link whose connection is established.
func (l *loop) stepUp(k *link) {
	l.everConnected = true
	l.connected[k.server] = k
	delete(l.seeker.down, k.server)
	l.adopt(*k.table)
	if k.replaces != nil {
		l.c.Options.Logger.Warn("connection hung, and was replaced", "node", k.server)
		l.driver.Replace(k.server, k.replaces, k, transport.ErrHung.Error())
		k.replaces = nil
	}
	l.driver.Up(k.server, k)
}

// clusterTokenRefusal returns why the cluster of a server rejects the client's token, or "" if no
// such rejection is known. It requires that a connection to every server of the cluster has failed,
// and that at least one server has rejected the token. A single rejection alone is not enough,
// because that server may have the wrong key.
func (l *loop) clusterTokenRefusal(id shard.ServerID) (why string) {
	_, cluster, _ := l.driver.Topology().Server(id)
	for _, s := range cluster.Servers {
		said, ended := l.disconnected[s.ID]
		if !ended {
			return ""
		}
		why = cmp.Or(why, said)
	}
	return why
}

func (l *loop) admissionOf(k *Call) *admission {
	if k.Op != nil || k.Batch != nil {
		return &l.transfers
	}
	return &l.others
}

// abandonAll ends every call immediately, with the outcomes that are known so far.
func (l *loop) abandonAll() {
	l.transfers.giveUpAll()
	l.others.giveUpAll()
	l.driver.Calls(func(op session.OpID, _ part) { l.driver.Abandon(op) })
}

// Dial implements session.Host. The connection's goroutine then reads from it.
func (l *loop) Dial(id shard.ServerID) *link {
	s, cluster, _ := l.driver.Topology().Server(id)
	k := &link{server: id}
	l.c.links.Add(1)
	go l.c.serve(k, s, cluster.Shard)
	return k
}

// Send implements session.Host.
func (l *loop) Send(k *link, ms []wire.Message) {
	l.write(k, k.founding.filter(ms)...)
	if len(k.founding.held) > maxHeldBytes {
		go k.conn.Close() // its reader reports the end
	}
}

func (l *loop) write(k *link, ms ...wire.Message) {
	if err := k.conn.Send(ms...); err != nil {
		l.c.Options.Logger.Debug("send failed", "node", k.server, "err", err)
		go k.conn.Close() // its reader reports the end
	}
}

// Step implements session.Host.
func (l *loop) Step(p part, s *session.Step) {
	p.Steps = append(p.Steps, Step{*s, l.since(p.Call)})
}

// Committed implements session.Host.
func (l *loop) Committed(p part, c *session.Committed, _ bool) {
	p.Batch.Committed(p.first, c, l.since(p.Call))
	l.transfers.ended(p.Call, int(c.Count), true)
}

// Done implements session.Host.
func (l *loop) Done(p part, d *session.Done, _ bool) {
	r := &d.Result
	l.c.explainLookup(r)
	if p.Batch == nil {
		p.result = *r
	} else {
		p.Batch.Answer(p.first+d.Place, r, l.since(p.Call))
	}
	l.admissionOf(p.Call).ended(p.Call, 1, r.Decision != txn.DecidedUnavailable && r.Decision != txn.DecidedUnknown)
}

// Crash implements session.Host.
func (l *loop) Crash(reported bool) {
	if l.crashed {
		return
	}
	l.crashed = true
	if !reported {
		l.c.Options.Hook.Crash()
		return
	}
	time.AfterFunc(crashDelay, l.c.Options.Hook.Crash)
}

// since returns how long a call has taken up to this turn.
func (l *loop) since(k *Call) time.Duration {
	if l.now.IsZero() {
		l.now = time.Now()
	}
	return l.now.Sub(k.Start)
}

// end closes the connections, and ends the remaining calls with an unknown outcome.
func (l *loop) end() {
	l.c.cancel()
	closed := session.Result{Decision: txn.DecidedUnknown, Detail: "the client was closed"}
	l.driver.Calls(func(_ session.OpID, p part) {
		k := p.Call
		if k.pending == 0 { // another part of its batch has ended it
			return
		}
		k.pending = 0
		if k.Batch != nil {
			k.Batch.End(&closed, time.Since(k.Start))
			closed.Operation = nil
		} else {
			closed.Operation = k.Op
		}
		k.result = closed
		k.done <- struct{}{}
	})
}

// failAllUnauthorised ends every call because a cluster has rejected the token. All clusters have
// the same keys, so the others would reject it too.
func (l *loop) failAllUnauthorised(why string) {
	for _, s := range l.driver.Topology().Servers() {
		l.driver.ConnFailed(s.ID, route.CauseUnauthorised, why)
	}
	l.abandonAll()
}
