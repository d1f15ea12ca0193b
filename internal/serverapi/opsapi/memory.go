package opsapi

import "fmt"

// memoryWarningPercent of a limit is where the warning begins. docs/alerts.yml has the same value.
const memoryWarningPercent = 80

// MemoryWarnings describes the clusters whose accounts and holds are near the limit of one of their
// servers, any of which may become the leader. Health includes these descriptions.
func (s *Status) MemoryWarnings() (warnings []string) {
	for _, c := range s.Shards {
		var server int
		var percent uint64
		for i := range c.Servers {
			if v := &c.Servers[i]; v.StateLimitBytes > 0 && 100*v.StateBytes/v.StateLimitBytes > percent {
				server, percent = v.Server, 100*v.StateBytes/v.StateLimitBytes
			}
		}
		if percent >= memoryWarningPercent {
			warnings = append(warnings, fmt.Sprintf("the accounts and holds of %s take %d%% of the memory that server %d has for them, "+
				"and new ones are refused when it is used up: raise the memory limit of its servers, or add a cluster", c.Cluster, percent, server))
		}
	}
	return warnings
}
