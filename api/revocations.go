package api

import (
	"fmt"

	"raftbank/internal/core/ledger"
)

// revocationsWarningPercent of the limit is where the warning begins. docs/alerts.yml has the same
// value.
const revocationsWarningPercent = 80

// RevocationWarnings has a warning if the list of revocations is nearly full on some cluster.
// Health includes it.
func (s *Status) RevocationWarnings() []string {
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
