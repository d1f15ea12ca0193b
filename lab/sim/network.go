package sim

import (
	"bufio"
	"bytes"
	"maps"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file replaces TCP and package transport. As in production, each message is encoded as a
// frame with a checksum. A corrupted frame that was accepted could change an amount or a vote, so
// the network also checks that the decoder rejects every frame that it has damaged.

// network carries messages. Between servers, each frame may be lost, duplicated, delayed, reordered
// or corrupted independently. A client's connection behaves like TCP: it delivers in order, or it
// breaks.
//
// An endpoint is a server's id or a client's negated id: {-2, 5} is the link from client 2 to
// server 5.
type network struct {
	w   *world
	rng random
	// cut has the links {from, to} that drop all messages.
	cut map[[2]int]bool
	// mute has the links between servers that drop only Raft's messages.
	mute map[[2]int]bool
	// clogged has the endpoints whose messages are slow in both directions.
	clogged    map[int]bool
	conns      map[uint64]*conn
	lastConnID uint64 // the id of the newest connection
	healed     bool   // set once the random faults of messages have ended
	// reader and bytes are reused to decode every frame.
	reader    *bufio.Reader
	bytes     bytes.Reader
	sentBytes int // bytes that servers have sent each other since sentFrom
	sentFrom  int64
}

// Servers that send each other more than stormBytes within stormUs are in a message storm: they
// reply to each other endlessly. That is a bug, and it would also keep the run from finishing.
const (
	stormBytes = 1 << 30
	stormUs    = DefaultMs * millisecond
)

// conn is a client's connection to a server. Each end notices a break independently. clientBoot and
// serverBoot identify the two processes that opened the connection, so that a restarted process
// does not receive its messages.
type conn struct {
	id         uint64
	client     *clientProc
	clientBoot uint64
	server     *server
	serverBoot uint64
	clientOpen bool
	serverOpen bool
	// toServer and toClient are the arrival times of the latest message in each direction. Later
	// messages arrive after them.
	toServer int64
	toClient int64
}

func newNetwork(w *world) *network {
	return &network{
		w: w, rng: newRandom(w.o.Seed, "network"), cut: map[[2]int]bool{}, mute: map[[2]int]bool{}, clogged: map[int]bool{}, conns: map[uint64]*conn{},
		reader: bufio.NewReaderSize(nil, 4096),
	}
}

// delay draws the latency of one message.
func (n *network) delay(from, to int) int64 {
	p := &n.w.plan
	d := n.rng.between(p.delayMinUs, p.delayMaxUs)
	if n.chance(p.slow) {
		n.w.countFault(faultDelay)
		d = n.w.capAtFaultsEnd(n.w.now+d+n.rng.between(0, pick(n.rng, []int64{500, 500, 3000})*millisecond)) - n.w.now
	}
	if n.clogged[from] || n.clogged[to] {
		d += n.rng.between(20*millisecond, 400*millisecond)
	}
	return d
}

// chance returns true with probability p, but never after the network has been healed.
func (n *network) chance(p float64) bool { return !n.healed && n.rng.chance(p) }

// splitBytes is the size up to which raft messages share a frame, as in package transport.
const splitBytes = wire.MaxFrameBytes / 2

// encoded returns a message's frame. The initial capacity is enough for most frames.
func encoded(m wire.Message) []byte { return wire.Append(make([]byte, 0, 192), m) }

// sendToPeer sends a message from one server to another. A large batch of Raft messages is split
// into several frames.
func (n *network) sendToPeer(from, to shard.ServerID, m wire.Message) {
	if p, ok := m.(*wire.CheckpointPart); ok && len(p.Data) > 0 {
		n.notePartAndMaybeCrash(n.w.server(from), n.w.server(to))
		m = n.maybeCorruptPart(p)
	}
	r, ok := m.(*wire.Raft)
	if !ok {
		n.sendFrame(from, to, encoded(m))
		return
	}
	if n.mute[[2]int{int(from), int(to)}] {
		return
	}
	for i := 0; i < len(r.Messages); {
		j, size := i+1, r.Size(i)
		for j < len(r.Messages) && size+r.Size(j) <= splitBytes {
			size += r.Size(j)
			j++
		}
		n.sendFrame(from, to, encoded(r.Slice(i, j)))
		i = j
	}
}

// sendFrame sends a frame from one server to another, subject to the network's faults.
func (n *network) sendFrame(from, to shard.ServerID, frame []byte) {
	if n.cut[[2]int{int(from), int(to)}] {
		return
	}
	n.checkStorm(len(frame))
	if n.chance(n.w.plan.loss) && !n.shielded(to) {
		n.w.countFault(faultLoss)
		return
	}
	copies := 1
	if n.chance(n.w.plan.duplicate) {
		n.w.countFault(faultDuplicate)
		copies = 2 + n.rng.IntN(2)
	}
	for range copies {
		sent := frame
		if n.chance(n.w.plan.corrupt) {
			sent = n.corrupted(frame)
		}
		n.w.after(n.delay(int(from), int(to)), func() {
			if n.cut[[2]int{int(from), int(to)}] {
				return
			}
			// A corrupted frame is a copy, so it has another address than the original.
			if m := n.decodeFrame(sent, &frame[0] != &sent[0]); m != nil {
				n.w.hashEvent('p', uint64(from), uint64(to), sent)
				n.w.server(to).receive(input{Peer: from, Message: m})
			}
		})
	}
}

// checkStorm counts sent bytes, and ends the run if there is a message storm. That is a violation
// even beyond the fault model, because the run skips its final checks. The count restarts every
// stormUs, except in the liveness phase, which extends the last window.
func (n *network) checkStorm(bytes int) {
	if n.w.now >= n.sentFrom+stormUs && !n.w.faultsStopped {
		n.sentBytes, n.sentFrom = 0, n.w.now
	}
	if n.sentBytes += bytes; n.sentBytes > stormBytes {
		n.w.violated(CheckProgress, "message storm: the servers have sent each other more than %d bytes since %d ms", stormBytes, n.sentFrom/millisecond)
		n.w.stopped = true
	}
}

// shielded reports whether the server's shard is exempt from faults now (see nemesis.shielded).
func (n *network) shielded(id shard.ServerID) bool {
	m := n.w.nemesis
	return n.w.now < m.shieldUntil && n.w.server(id).shard == m.shielded
}

// corrupted returns a copy with one wrong byte.
func (n *network) corrupted(frame []byte) []byte {
	n.w.countFault(faultCorrupt)
	bad := bytes.Clone(frame)
	bad[n.rng.IntN(len(bad))] ^= byte(1 + n.rng.IntN(255))
	return bad
}

// decodeFrame returns a frame's message, or nil if the frame is rejected. It checks the promise
// that a damaged frame is always rejected and an intact one always accepted.
func (n *network) decodeFrame(frame []byte, damaged bool) wire.Message {
	n.bytes.Reset(frame)
	n.reader.Reset(&n.bytes)
	m, err := wire.ReadFrame(n.reader)
	switch {
	case err == nil && damaged:
		n.w.fail(CheckFrames, "a damaged frame was accepted as %s", wire.TypeOf(m))
	case err != nil && !damaged:
		n.w.fail(CheckFrames, "an intact frame was rejected: %v", err)
	case err == nil:
		return m
	}
	return nil
}

// dial begins to open a connection for a client.
func (n *network) dial(c *clientProc, to shard.ServerID) *conn {
	s := n.w.server(to)
	n.lastConnID++
	k := &conn{id: n.lastConnID, client: c, clientBoot: c.boot, server: s, serverBoot: s.boot}
	rtt := n.delay(-c.id, int(to)) + n.delay(int(to), -c.id)
	switch {
	case n.cut[[2]int{-c.id, int(to)}] || n.cut[[2]int{int(to), -c.id}] || s.paused:
		c.after(second, func() { c.down(k, "timed out") })
	case !s.up:
		c.after(rtt, func() { c.down(k, "connection refused") })
	default:
		k.clientOpen, k.serverOpen = true, true
		n.conns[k.id] = k
		c.after(rtt, func() {
			if !k.serverOpen || s.boot != k.serverBoot || !s.up {
				c.down(k, "connection reset")
				return
			}
			c.connected(k)
		})
	}
	return k
}

// request sends a client's message to its server.
func (n *network) request(k *conn, m wire.Message) {
	if !k.clientOpen {
		return
	}
	from, to := -k.client.id, int(k.server.id)
	frame := encoded(m)
	damaged := n.chance(n.w.plan.corrupt)
	if damaged || n.breaks(from, to) {
		n.breakConn(k, frame, damaged)
		return
	}
	k.toServer = max(k.toServer+1, n.w.now+n.delay(from, to))
	n.w.after(k.toServer-n.w.now, func() {
		if !k.serverOpen || k.server.boot != k.serverBoot || n.cut[[2]int{from, to}] {
			return
		}
		n.w.hashEvent('q', k.id, uint64(to), frame)
		m := n.decodeFrame(frame, false)
		// Record the connection's token as the sender of the request.
		wire.Attribute(m, k.client.token())
		k.server.receive(input{Conn: k.id, Message: m})
	})
}

// answer sends a server's reply over a client's connection.
func (n *network) answer(s *server, id uint64, m wire.Message) {
	k := n.conns[id]
	if k == nil || !k.serverOpen || k.server != s {
		return
	}
	from, to := int(s.id), -k.client.id
	frame := encoded(m)
	damaged := n.chance(n.w.plan.corrupt)
	if damaged || n.breaks(from, to) {
		n.breakConn(k, frame, damaged)
		return
	}
	k.toClient = max(k.toClient+1, n.w.now+n.delay(from, to), k.client.readsAt)
	n.w.after(k.toClient-n.w.now, func() {
		if !k.clientOpen || !k.client.alive(k.clientBoot) || n.cut[[2]int{from, to}] {
			return
		}
		n.w.hashEvent('a', k.id, uint64(from), frame)
		k.client.receive(k, n.decodeFrame(frame, false))
	})
}

// breaks reports whether a client's connection breaks now, because its link is cut or by chance.
// Only a break by chance is counted as the fault "reset": a cut link has already been counted as
// the fault that cut it.
func (n *network) breaks(from, to int) bool {
	if n.cut[[2]int{from, to}] {
		return true
	}
	reset := n.chance(n.w.plan.reset)
	if reset {
		n.w.countFault(faultReset)
	}
	return reset
}

// breakConn breaks a connection with a frame that is corrupted, if damaged is set, or else
// truncated. Each end notices after its own delay, and messages in flight may still arrive.
func (n *network) breakConn(k *conn, frame []byte, damaged bool) {
	if damaged {
		n.decodeFrame(n.corrupted(frame), true)
	} else {
		n.decodeFrame(frame[:n.rng.IntN(len(frame))], true)
	}
	n.w.after(n.rng.between(0, 300*millisecond), func() { n.closeClientEnd(k, "connection reset") })
	n.w.after(n.rng.between(0, 2*second), func() { n.closeServerEnd(k) })
}

func (n *network) closeClientEnd(k *conn, why string) {
	if k.clientOpen {
		k.clientOpen = false
		if k.client.alive(k.clientBoot) {
			k.client.down(k, why)
		}
	}
	n.forget(k)
}

func (n *network) closeServerEnd(k *conn) {
	if k.serverOpen {
		k.serverOpen = false
		if k.server.up && k.server.boot == k.serverBoot {
			k.server.receive(input{Conn: k.id}) // no message means that the connection has closed
		}
	}
	n.forget(k)
}

func (n *network) forget(k *conn) {
	if !k.clientOpen && !k.serverOpen {
		delete(n.conns, k.id)
	}
}

// breakServerConns breaks a server's connections. After a power failure the clients notice later,
// because the machine sends no TCP reset.
func (n *network) breakServerConns(s *server, power bool) {
	for _, id := range slices.Sorted(maps.Keys(n.conns)) {
		k := n.conns[id]
		if k.server != s {
			continue
		}
		k.serverOpen = false
		wait := n.delay(int(s.id), -k.client.id)
		if power {
			wait += n.rng.between(0, 3*second)
		}
		n.w.after(wait, func() { n.closeClientEnd(k, "connection reset") })
	}
}

// breakClientConns breaks a client's connections.
func (n *network) breakClientConns(c *clientProc) {
	for _, id := range slices.Sorted(maps.Keys(n.conns)) {
		k := n.conns[id]
		if k.client != c {
			continue
		}
		k.clientOpen = false
		n.w.after(n.delay(-c.id, int(k.server.id))+1, func() { n.closeServerEnd(k) })
	}
}

// heal restores all links that are cut, muted or clogged.
func (n *network) heal() {
	clear(n.cut)
	clear(n.mute)
	clear(n.clogged)
}
