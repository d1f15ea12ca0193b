package process

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/freeport"
)

// NextSplit returns a split of parent onto three servers on free ports, and adds them to the
// topology so that Start can run them. It changes no file. No other method may run meanwhile.
func (b *Bank) NextSplit(parent shard.ID) (shard.Split, error) {
	s := b.Topology.NextSplit(parent, "", "", "")
	for i := 0; i < len(s.Servers); {
		ports, err := freeport.Take(1)
		if err != nil {
			return s, err
		}
		s.Servers[i].Addr = fmt.Sprintf("127.0.0.1:%d", ports[0])
		if !slices.ContainsFunc(append(b.Topology.Servers(), s.Servers[:i]...), func(o shard.Server) bool { return o.Addr == s.Servers[i].Addr }) {
			i++
		}
	}
	grown, err := b.Topology.Grow(s)
	if err == nil {
		b.Topology, b.servers = grown, append(b.servers, make([]*Process, len(s.Servers))...)
	}
	return s, err
}

// Hosts returns the value of grow's --hosts for a split.
func Hosts(s shard.Split) string {
	var addresses []string
	for _, server := range s.Servers {
		addresses = append(addresses, server.Addr)
	}
	return strings.Join(addresses, ",")
}
