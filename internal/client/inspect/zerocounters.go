package inspect

// addZeroCounters adds the counters that a status reports even when they are 0. A server sends a
// counter only after it has counted something. A nil map, of a server that is down, stays nil.
func addZeroCounters(counters map[string]uint64) {
	if counters == nil {
		return
	}
	for _, name := range []string{
		"audit_barriers", "audit_voids", "audit_withheld", "bad_messages", "busy", "deferred", "elections",
		"finishes", "inquiries", "poisons", "prepares", "proposals", "reads", "snapshot_parts_sent",
		"snapshot_parts_taken", "transfers", "unknown_here", "wrong_incarnation",
	} {
		counters[name] += 0
	}
}
