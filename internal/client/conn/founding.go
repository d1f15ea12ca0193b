package conn

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"time"

	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Servers that have lost all their data can create ("found") a new, empty bank with the same key.
// That bank gives the old account numbers to other customers, and knows none of the old ids. A
// client that carried on would pay the wrong accounts, and report old payments as not applied.
//
// So each link first asks for its cluster's founding time, which is the time of the first history
// row. It holds back reads and writes until it has compared that time with the one that the client
// has seen before. Restores and splits keep the first row. One check per link is enough, because a
// server cannot get a different first row without a restart, which ends its links.

const (
	// foundingRequest is the number of a link's own query. The engine's numbers never get this high.
	foundingRequest = math.MaxUint64
	// maxHeldBytes limits what waits for a silent server, as a connection's send queue does.
	maxHeldBytes = 64 << 20
)

// foundingCheck is the state of one link's comparison.
type foundingCheck struct {
	passed  bool
	shard   shard.ID
	version shard.Version // of the server's placement table
	held    []byte        // frames of requests
}

// foundingQuery asks any replica when its cluster was founded.
func foundingQuery(h wire.Header) wire.Message {
	return query.Finality.With(query.AtTime{}).Message(h, false)
}

func (f *foundingCheck) query() wire.Message {
	return foundingQuery(wire.Header{Request: foundingRequest, Shard: f.shard, Placement: f.version})
}

// needsFounding reports whether a request must wait for the comparison. Admin requests do not wait,
// because operators must be able to inspect a server without data. Neither do the audit steps other
// than COLLECT: an audit pauses a cluster's replies, including the reply to the founding query, and
// must be able to end that pause.
func needsFounding(m wire.Message) bool {
	switch m := m.(type) {
	case *wire.AdminRequest:
		return false
	case *wire.AuditRequest:
		return m.Step == wire.AuditCollect
	}
	return true
}

// filter holds back the requests that must wait, and returns what to send now.
func (f *foundingCheck) filter(ms []wire.Message) (send []wire.Message) {
	if f.passed {
		return ms
	}
	for _, m := range ms {
		if !needsFounding(m) {
			send = append(send, m)
			continue
		}
		f.held = wire.Append(f.held, m) // a copy, because the caller may reuse the message's memory
	}
	if len(send) < len(ms) { // repeat the query whenever the engine retries the held requests
		send = append(send, f.query())
	}
	return send
}

// release returns the requests that were held back. It fails if one is too large for a frame.
func (f *foundingCheck) release() (ms []wire.Message, err error) {
	r := bufio.NewReader(bytes.NewReader(f.held))
	f.held = nil
	for {
		m, err := wire.ReadFrame(r)
		if err == io.EOF {
			return ms, nil
		}
		if err != nil {
			return nil, err
		}
		ms = append(ms, m)
	}
}

// stepFounding handles the reply to a link's founding query.
func (l *loop) stepFounding(k *link, reply *wire.Reply) {
	f := &k.founding
	if f.passed {
		return
	}
	if reply.Status == wire.StatusWrongShard {
		if reply.Table.Version() != f.version { // otherwise the query has been repeated already
			f.version = reply.Table.Version()
			l.write(k, f.query())
		}
		return
	}
	held, err := f.release()
	if err == nil && reply.Status == wire.StatusOK {
		err = l.compareFounding(f.shard, reply.Body)
	}
	switch {
	case err != nil:
		l.refuseHeld(k, held, wire.Reply{Status: wire.StatusNotReady, Text: err.Error()})
		go k.conn.Close() // its reader reports the end
	case reply.Status == wire.StatusOK:
		f.passed = true
		l.write(k, held...)
	default: // for example, the cluster is not founded yet; the next request asks again
		l.refuseHeld(k, held, *reply)
	}
	if l.c.Refounded() != nil {
		l.leaveBank()
	}
}

// refuseHeld reports to the engine that these copies of requests were not applied. The engine still
// knows about any earlier copy, whose outcome stays unknown.
func (l *loop) refuseHeld(k *link, held []wire.Message, refusal wire.Reply) {
	for _, m := range held {
		refusal.Request = wire.HeaderOf(m).Request
		l.driver.Receive(k.server, k, new(refusal))
	}
}

// compareFounding compares a cluster's founding time with the one that the client has seen first.
func (l *loop) compareFounding(id shard.ID, answer []byte) error {
	var now struct {
		FoundedNs int64 `json:"founded_ns"`
	}
	if err := json.Unmarshal(answer, &now); err != nil {
		return fmt.Errorf("invalid founding time: %w", err)
	}
	founder := ledger.Lineage(l.driver.Topology().Map(), id)[0]
	switch was := l.foundedNs[founder]; {
	case was == 0:
		l.foundedNs[founder] = now.FoundedNs
		l.c.noteFounding(now.FoundedNs)
	case now.FoundedNs != 0 && now.FoundedNs != was: // 0: the first row is damaged
		text := func(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339) }
		err := fmt.Errorf("the servers now run a different bank: %s was founded at %s, but this client has used one founded at %s",
			founder, text(now.FoundedNs), text(was))
		l.c.refounded.CompareAndSwap(nil, &err)
	}
	return l.c.Refounded()
}

// noteFounding passes a cluster's founding time to the hook, which keeps the earliest.
func (c *Conn) noteFounding(ns int64) {
	earliest := c.Options.Hook.FoundedNs
	if earliest == nil || ns == 0 {
		return
	}
	if known := earliest.Load(); known == 0 || ns < known {
		earliest.Store(ns)
	}
}

// leaveBank ends all links. Clusters that the client has not used yet have probably changed too.
func (l *loop) leaveBank() {
	for id, k := range l.connected {
		l.driver.Down(id, k, route.CauseOtherBank, l.c.Refounded().Error())
		go k.conn.Close()
	}
}

// Refounded returns an error once the client has found that a cluster was founded again. The error
// is permanent.
func (c *Conn) Refounded() error {
	if err := c.refounded.Load(); err != nil {
		return *err
	}
	return nil
}
