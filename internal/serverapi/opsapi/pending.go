package opsapi

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
)

// Pending returns the servers that were added to the cluster and do not vote yet, according to the
// server that has applied most.
func (c ShardStatus) Pending() (servers []int) {
	applied := uint64(0)
	for i := range c.Servers {
		if s := &c.Servers[i]; s.Applied > applied {
			applied, servers = s.Applied, s.Pending
		}
	}
	return servers
}

// WithoutPending returns the cluster with only those servers that count towards a majority.
func (c ShardStatus) WithoutPending() ShardStatus {
	pending := c.Pending()
	c.Servers = slices.DeleteFunc(slices.Clone(c.Servers), func(s ServerStatus) bool { return slices.Contains(pending, s.Server) })
	return c
}

// PendingWarnings returns a sentence for each cluster that has pending servers.
func (s *Status) PendingWarnings() (warnings []string) {
	for _, c := range s.Shards {
		if pending := c.Pending(); len(pending) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s has not finished adding %s. Start all its servers, with an empty data directory "+
				"for any that was abandoned or has lost its data. Then run: raftbank add-servers finish",
				c.Cluster, shard.ServerNames(pending)))
		}
	}
	return warnings
}
