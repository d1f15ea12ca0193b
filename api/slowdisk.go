package api

import (
	"fmt"
	"time"
)

// SlowDiskWarnings describes the servers whose writes to the log are slow or have just stalled.
// Health includes these descriptions.
func (s *Status) SlowDiskWarnings() (warnings []string) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			switch v := &c.Servers[i]; {
			case v.SlowSyncMs > 0:
				warnings = append(warnings, fmt.Sprintf("server %d of %s has a slow disk: a write to its log takes %v",
					v.Server, c.Cluster, time.Duration(v.SlowSyncMs)*time.Millisecond))
			case v.StalledSyncMs > 0:
				warnings = append(warnings, fmt.Sprintf("a write to the log of server %d of %s stalled for %v within the last minute: check its disk",
					v.Server, c.Cluster, time.Duration(v.StalledSyncMs)*time.Millisecond))
			}
		}
	}
	return warnings
}
