package restorepoint

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// askEveryTicks is how often a waiting server asks the others: 200 ms.
const askEveryTicks = 4

// Options configure a Comparison.
type Options struct {
	Server shard.ServerID
	Shard  shard.ID
	Own    Claim
	// Shards are the shards of the restored state. Topology may list more, from later splits.
	Shards   []shard.ID
	Topology *shard.Topology
}

// Comparison collects the other servers' claims until its own is confirmed, and answers their
// requests at any time. The zero value, for a bank that was never restored, does neither.
type Comparison struct {
	o      Options
	claims map[shard.ServerID]Claim // the latest of each server
	ticks  uint64
	sends  []raftgroup.Send
}

// New returns the comparison of a server in a restored bank.
func New(o Options) Comparison {
	c := Comparison{o: o, claims: map[shard.ServerID]Claim{o.Server: o.Own}}
	c.ask()
	return c
}

func (c *Comparison) restored() bool { return c.claims != nil }

// Pending reports whether the server must still stay out of its cluster.
func (c *Comparison) Pending() bool { return c.restored() && !c.o.Own.Confirmed }

// Confirm ends the wait. The caller must have recorded durably that no cluster is awaited.
func (c *Comparison) Confirm() { c.o.Own.Confirmed = true }

// Tick advances the time by 50 ms.
func (c *Comparison) Tick() {
	c.ticks++
	if c.ticks%askEveryTicks == 0 {
		c.ask()
	}
}

// ask requests the claims of all other servers. That includes those that have answered, because
// they may have been restored again since.
func (c *Comparison) ask() {
	if !c.Pending() {
		return
	}
	for _, id := range c.o.Shards {
		for _, server := range c.servers(id) {
			if server.ID != c.o.Server {
				c.send(server.ID, message{Claim: c.o.Own, request: true})
			}
		}
	}
}

// Step processes a peer's message.
func (c *Comparison) Step(from shard.ServerID, raw *wire.RestorePoint) {
	m, ok := decode(raw.Body)
	if !ok || !c.restored() {
		return
	}
	if m.request {
		c.send(from, message{Claim: c.o.Own})
	}
	if c.Pending() {
		c.claims[from] = m.Claim
	}
}

func (c *Comparison) send(to shard.ServerID, m message) {
	c.sends = append(c.sends, raftgroup.Send{Server: to, Message: m.encode()})
}

// HasSends reports whether Sends would return anything.
func (c *Comparison) HasSends() bool { return len(c.sends) > 0 }

// Sends returns the messages that were produced since the last call.
func (c *Comparison) Sends() []raftgroup.Send {
	sends := c.sends
	c.sends = nil
	return sends
}

// Awaited returns the clusters that do not agree with a pending server yet.
func (c *Comparison) Awaited() []shard.ID {
	return slices.DeleteFunc(slices.Clone(c.o.Shards), c.agrees)
}

// agrees reports whether a cluster is certain to serve from this server's restore point: a
// confirmed server of it matches, or a majority of its servers does.
func (c *Comparison) agrees(id shard.ID) bool {
	servers := c.servers(id)
	matching := 0
	for _, server := range servers {
		claim, heard := c.claims[server.ID]
		if !heard || !c.matches(id, claim) {
			continue
		}
		if claim.Confirmed {
			return true
		}
		matching++
	}
	return matching > len(servers)/2
}

// matches reports whether a claim from a server of cluster id matches this server's own. Within the
// same cluster, the founders must match too.
func (c *Comparison) matches(id shard.ID, claim Claim) bool {
	if id == c.o.Shard && !slices.Equal(claim.Founders, c.o.Own.Founders) {
		return false
	}
	return claim.Point.matches(c.o.Own.Point)
}

func (c *Comparison) servers(id shard.ID) []shard.Server {
	if cluster := c.o.Topology.Cluster(id); cluster != nil {
		return cluster.Servers
	}
	return nil
}

// Waiting describes what a pending server is waiting for, and what the operator should do. It
// continues "server N ...".
func (c *Comparison) Waiting() string {
	awaited := c.Awaited()
	if len(awaited) == 0 {
		return fmt.Sprintf("is starting from %s", c.o.Own.Point)
	}
	var names []string
	for _, id := range awaited {
		names = append(names, id.String())
	}
	return fmt.Sprintf("was restored from %s, and is waiting for %s to confirm it: %s",
		c.o.Own.Point, strings.Join(names, ", "), c.obstacle(awaited))
}

// obstacle gives one reason why some clusters do not agree, with its remedy.
func (c *Comparison) obstacle(awaited []shard.ID) string {
	if slices.Contains(awaited, c.o.Shard) {
		for _, server := range c.servers(c.o.Shard) {
			if c.claims[server.ID].Confirmed {
				return fmt.Sprintf("%s. Start server %s with an empty data directory, and run: raftbank replace %[2]s",
					c.difference(server.ID), c.o.Server)
			}
		}
	}
	for _, id := range awaited {
		if c.servers(id) == nil {
			return fmt.Sprintf("the configuration lacks %s. Use the one that the restore wrote", id)
		}
		for _, server := range c.servers(id) {
			if claim, heard := c.claims[server.ID]; heard && !c.matches(id, claim) {
				return c.difference(server.ID) + ". Stop the servers that are wrong, and restore them again into empty directories, " +
					"with the same --point and other flags as the rest"
			}
		}
	}
	return "restore and start the remaining servers"
}

// difference describes a server whose claim does not match.
func (c *Comparison) difference(server shard.ServerID) string {
	point := c.claims[server].Point
	if point.matches(c.o.Own.Point) {
		return fmt.Sprintf("server %s was restored with another --restore-time, configuration or other flags", server)
	}
	return fmt.Sprintf("server %s has %s instead", server, point)
}
