package config

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
)

// ServerNumbers lists a bank's servers by cluster, for messages: "1, 2, 3 (C1), 4, 5, 6 (C2)".
func ServerNumbers(t *shard.Topology) string {
	var parts []string
	for _, c := range t.Clusters {
		var ids []string
		for _, s := range c.Servers {
			ids = append(ids, s.ID.String())
		}
		parts = append(parts, fmt.Sprintf("%s (%s)", strings.Join(ids, ", "), c.Shard))
	}
	return strings.Join(parts, ", ")
}
