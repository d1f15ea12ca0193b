package cli

import (
	"fmt"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/text/human"
)

// storageNotes describes damage, and the age of the oldest complete pass of any server's scrub.
func storageNotes(v client.Status) []string {
	notes := v.StorageWarnings()
	var scrubbed, never []int
	var oldestMs int64
	for _, c := range v.Shards {
		for _, s := range c.Servers {
			switch {
			case s.Storage == nil:
			case s.Storage.Scrubbed:
				scrubbed = append(scrubbed, s.Server)
				oldestMs = max(oldestMs, s.Storage.ScrubAgeMs)
			default:
				never = append(never, s.Server)
			}
		}
	}
	if len(scrubbed) > 0 {
		notes = append(notes, fmt.Sprintf("Last complete scrub of %s: within %s", serversText(scrubbed), ageBound(oldestMs)))
	}
	if len(never) > 0 {
		notes = append(notes, "No complete scrub yet of "+serversText(never))
	}
	return notes
}

// restartRisks says which servers may not start again, and why.
func restartRisks(v client.Status) (risks []string) {
	var lost, damaged, misconfigured []int
	for _, c := range v.Shards {
		unsafe := c.UnsafeToRestart()
		for _, s := range c.Servers {
			if s.ConfigError != "" {
				misconfigured = append(misconfigured, s.Server)
			}
			switch {
			case !slices.Contains(unsafe, s.Server):
			case s.Storage.LostBlocks > 0:
				lost = append(lost, s.Server)
			default:
				damaged = append(damaged, s.Server)
			}
		}
	}
	if len(lost) > 0 {
		risks = append(risks, serversText(lost)+" may not start again without the lost history (first take it from a backup: raftbank repair DIR)")
	}
	if len(damaged) > 0 {
		risks = append(risks, serversText(damaged)+" may not start again because of damaged files")
	}
	if len(misconfigured) > 0 {
		risks = append(risks, serversText(misconfigured)+" would not start again because of the configuration file")
	}
	return risks
}

// ageBound rounds an age up to minutes, hours or days.
func ageBound(ms int64) string {
	age := time.Duration(ms) * time.Millisecond
	switch {
	case age < time.Hour:
		return human.Plural(int(age.Minutes())+1, "minute")
	case age < 48*time.Hour:
		return human.Plural(int(age.Hours())+1, "hour")
	}
	return human.Plural(int(age.Hours())/24+1, "day")
}
