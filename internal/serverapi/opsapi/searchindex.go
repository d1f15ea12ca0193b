package opsapi

import "fmt"

// RebuildingSearch returns the servers that are rebuilding their search indexes. No machine should be
// stopped meanwhile: such a server could become the leader, and would fail searches and totals.
func (c ShardStatus) RebuildingSearch() (servers []int) {
	for i := range c.Servers {
		if c.Servers[i].SearchRebuildRows > 0 {
			servers = append(servers, c.Servers[i].Server)
		}
	}
	return servers
}

// SearchWarnings describes the progress of each server that is rebuilding its search index.
func (s *Status) SearchWarnings() (warnings []string) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			if v := &c.Servers[i]; v.SearchRebuildRows > 0 {
				warnings = append(warnings, fmt.Sprintf("server %d of %s %s", v.Server, c.Cluster, SearchRebuild(v.SearchRebuildRows, v.Storage)))
			}
		}
	}
	return warnings
}

// SearchRebuild describes a server that has yet to index some rows. storage may be nil.
func SearchRebuild(rows uint64, storage *StorageStatus) string {
	text := fmt.Sprintf("is rebuilding its search index: %d rows remain", rows)
	if storage != nil && storage.LostBlocks > 0 {
		text += ". The index cannot pass damaged rows, so it waits there for raftbank repair"
	}
	return text
}
