package opsapi

import (
	"fmt"
	"time"
)

// PossibleLossAdvice follows the statement that payments may be lost since some time.
const PossibleLossAdvice = "Every server that had them may have discarded the last block of its log, which is harmless if a power failure " +
	"tore that block, but not if the disk damaged it. Senders: send all payments since that time again with the same ids. " +
	"Readers of events that have seen a lost payment are told where to resume, unless an upgrade is unfinished. " +
	"Then run: raftbank audit"

// LossWarnings has a warning for each cluster that may have lost acknowledged payments. Health
// includes them, but they do not change its verdict.
func (s *Status) LossWarnings() (warnings []string) {
	for _, c := range s.Shards {
		var earliest *ServerStatus
		for i := range c.Servers {
			v := &c.Servers[i]
			if v.PossibleLossSinceNs != 0 && (earliest == nil || v.PossibleLossSinceNs < earliest.PossibleLossSinceNs) {
				earliest = v
			}
		}
		if earliest != nil {
			since := time.Unix(0, earliest.PossibleLossSinceNs).UTC().Format(time.RFC3339)
			warnings = append(warnings, fmt.Sprintf("server %d reports that payments which %s has acknowledged since %s may be lost. %s",
				earliest.Server, c.Cluster, since, PossibleLossAdvice))
		}
	}
	return warnings
}
