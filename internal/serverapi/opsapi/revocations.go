package opsapi

import (
	"fmt"
	"time"

	"raftbank/internal/core/ledger"
)

// revocationsWarningPercent of the limit is where the warning begins. docs/alerts.yml has the same
// value.
const revocationsWarningPercent = 80

// RevocationWarnings has a warning for each cluster that lacks revocations which others have, and
// one if the list of revocations is nearly full on some cluster. Health includes them.
func (s *Status) RevocationWarnings() (warnings []string) {
	for i := range s.Shards {
		if c := &s.Shards[i]; c.MissingRevocations > 0 {
			warnings = append(warnings, c.missingRevocationsWarning())
		}
	}
	return append(warnings, s.fullListWarnings()...)
}

func (c *ShardStatus) missingRevocationsWarning() string {
	newest := ""
	if !c.MissingRevocationAt.IsZero() {
		newest = " (the latest from " + c.MissingRevocationAt.Format(time.RFC3339) + ")"
	}
	return fmt.Sprintf("%s lacks %d of the other clusters' revocations%s, so a revoked token may still be accepted: "+
		"repeat each raftbank token revoke that has failed, or rotate the bank's key", c.Cluster, c.MissingRevocations, newest)
}

func (s *Status) fullListWarnings() []string {
	most := 0
	for _, c := range s.Shards {
		for i := range c.Servers {
			most = max(most, c.Servers[i].Revocations)
		}
	}
	if 100*most < revocationsWarningPercent*ledger.MaxRevoked {
		return nil
	}
	remedy := "rotate the bank's key with raftbank key change"
	if s.Upgrade().Next != "" {
		remedy = "finish the upgrade, and then " + remedy
	}
	return []string{fmt.Sprintf("the list of revoked tokens has %d of at most %d entries, and no token can be revoked when it is full: %s",
		most, ledger.MaxRevoked, remedy)}
}
