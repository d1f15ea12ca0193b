package opsapi

import (
	"fmt"
	"time"
)

// SlowDiskWarnings describes the servers whose writes to the log are slow, or whose writes or reads
// have just stalled. Health includes these descriptions.
func (s *Status) SlowDiskWarnings() (warnings []string) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			v := &c.Servers[i]
			switch {
			case v.SlowSyncMs > 0:
				warnings = append(warnings, fmt.Sprintf("server %d of %s has a slow disk: a write to its log takes %v",
					v.Server, c.Cluster, time.Duration(v.SlowSyncMs)*time.Millisecond))
			case v.StalledSyncMs > 0:
				warnings = append(warnings, fmt.Sprintf("a write to the log of server %d of %s stalled for %v within the last minute: check its disk",
					v.Server, c.Cluster, time.Duration(v.StalledSyncMs)*time.Millisecond))
			}
			if v.StalledReadMs > 0 {
				warnings = append(warnings, fmt.Sprintf("a read of the history, the id index or the search index of server %d of %s has stalled for %v: check its disk",
					v.Server, c.Cluster, time.Duration(v.StalledReadMs)*time.Millisecond))
			}
		}
	}
	return warnings
}
