package cli

import (
	"fmt"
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
