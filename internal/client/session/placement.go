package session

import (
	"fmt"
	"slices"

	"raftbank/internal/client/lane"
	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Topology returns the bank as the newest known placement table describes it. The result is
// immutable: adopting a newer table creates a new Topology.
func (e *Engine) Topology() *shard.Topology { return e.topology }

// Adopt switches to a placement table that a server has sent, if it is newer than the engine's, and
// reroutes everything in flight. The engine cannot verify the signature; shards do.
// Errors: the table contradicts the engine's table or configuration. Nothing is changed then.
func (e *Engine) Adopt(t txn.Table) error {
	if t.Version() == e.placement.Version() && slices.EqualFunc(t.Splits, e.table.Splits, shard.Split.Same) {
		e.table = t // the bank's key may have changed since the last signature
	}
	if t.Version() <= e.placement.Version() {
		return nil
	}
	topology, err := e.extended(&t)
	if err != nil {
		return fmt.Errorf("adopt placement table version=%d: %w", t.Version(), err)
	}
	e.prepareForNewTable()
	old := e.placement
	e.table = t
	e.topology = topology
	e.placement = topology.Map()
	e.addClusters()
	e.ops.All(func(_ uint64, o *op) { e.reroute(o, old) })
	return nil
}

// extended returns the engine's topology with the splits of a table. Addresses of the configuration
// take precedence, since a server may have moved after its address was logged.
func (e *Engine) extended(t *txn.Table) (*shard.Topology, error) {
	splits := slices.Clone(t.Splits)
	for _, configured := range e.o.Topology.Splits() {
		if i := slices.IndexFunc(splits, configured.Same); i >= 0 {
			splits[i] = configured
		}
	}
	return e.topology.Extend(splits)
}

// addClusters adds the clusters of the topology that the engine lacks. They have the highest ids.
func (e *Engine) addClusters() {
	for i := len(e.clusters); i < len(e.topology.Clusters); i++ {
		config := &e.topology.Clusters[i]
		c := &cluster{id: config.Shard, route: route.New(config), lane: lane.New[*item](e.load, e.o.MaxInFlight), addedTick: e.now}
		c.index = i
		c.ticket = wire.InvalidTicket()
		e.clusters = append(e.clusters, c)
		for _, s := range c.route.Servers() {
			e.servers[s.ID()] = s
		}
	}
}

// versionsDiffer reports whether a reply is a WRONG_SHARD that an exchange of tables resolves. Any
// other WRONG_SHARD means that the configurations differ.
func (e *Engine) versionsDiffer(r *request, reply *wire.Reply) bool {
	if reply.Status != wire.StatusWrongShard || reply.Table.Version() == r.version || r.deliversTable() {
		return false
	}
	_, err := e.extended(&reply.Table)
	return err == nil
}

// onOtherVersion sends a request's items again, after giving the shard the engine's table if it is
// behind. Only this copy was refused: an earlier one may have been applied
// (docs/internals/protocol/splits.md).
func (e *Engine) onOtherVersion(r *request, reply *wire.Reply) {
	if reply.Table.Version() < e.placement.Version() {
		e.deliverTable(r.cluster)
	}
	if r.direct() {
		e.awaitTable(r.items[0])
		return
	}
	for _, it := range r.items {
		if it != nil && !it.over() && r.kind.carriesTransfers() {
			it.transfer.coord.Refused()
		}
	}
	e.resend(r)
}

// maxTableWaits limits how often a call to a specific server is repeated until that server has the
// table. A follower gets the table a little later than its leader, but a partitioned follower never
// gets it.
const maxTableWaits = 6

func (e *Engine) awaitTable(it *item) {
	if it.refusals++; it.refusals <= maxTableWaits {
		e.retryLater(it, route.ElectionTicks)
		return
	}
	it.server.LacksTable()
	e.failCall(it)
}

// deliverTable sends the engine's table to a shard that is behind. The cluster's other work waits
// for the answer.
func (e *Engine) deliverTable(c *cluster) {
	if c.delivery != nil {
		return
	}
	c.delivery = e.ownCall(c, func(h wire.Header) wire.Message { return &wire.TableRequest{Header: h, Table: e.table} })
	e.startCall(c.delivery)
}

// deliversTable reports whether the request is that of deliverTable.
func (r *request) deliversTable() bool {
	return r.kind == itemCall && r.items[0].op == r.cluster.delivery
}

// delivered ends a delivery. The reply is nil if there was none. If the shard has refused the table,
// the waiting work tries again after a pause, until its deadline.
func (e *Engine) delivered(c *cluster, reply *wire.Reply) {
	c.delivery = nil
	if reply != nil && reply.Status != wire.StatusOK {
		c.route.Pause(e.now + e.o.AnswerTicks)
	}
}

// certifiesNewer reports whether a reply has a certificate that was signed under a newer table than
// the engine's. Its signer may no longer take part in the transfer.
func (e *Engine) certifiesNewer(reply *wire.Reply) bool {
	for i := range reply.Blocks {
		if reply.Blocks[i].Version() > e.placement.Version() {
			return true
		}
	}
	return false
}
