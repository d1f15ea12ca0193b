package opsapi

import "fmt"

// ConfigWarnings describes the servers that would not start again with their present configuration
// file. Health includes these descriptions, and approves no restart while there are any.
func (s *Status) ConfigWarnings() (warnings []string) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			if v := &c.Servers[i]; v.ConfigError != "" {
				warnings = append(warnings, fmt.Sprintf("server %d of %s would not start again until its configuration file is corrected: %s",
					v.Server, c.Cluster, v.ConfigError))
			}
		}
	}
	return warnings
}
