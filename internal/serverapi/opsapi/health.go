package opsapi

import (
	"fmt"
	"strings"
)

// maxLagEntries is how far a server may be behind and still count as able to take over.
const maxLagEntries = 10_000

// Health describes the bank's current problems, and reports whether any single server can be stopped
// without making an account unavailable. The list is empty, but not nil, if the bank is healthy.
func (s *Status) Health() (problems []string, anyServerMayStop bool) {
	problems, anyServerMayStop = []string{}, true
	for i := range s.Shards {
		c := s.Shards[i].WithoutPending()
		able, newest := 0, uint64(0)
		for j := range c.Servers {
			newest = max(newest, c.Servers[j].Commit)
		}
		for j := range c.Servers {
			mayNotStart := c.Servers[j].DiskNearlyFull || c.Servers[j].ConfigError != ""
			anyServerMayStop = anyServerMayStop && !mayNotStart
			switch v := &c.Servers[j]; {
			case !v.Up || v.Note != "":
				problems = append(problems, v.problem(c.Cluster))
			case v.Applied+maxLagEntries < newest:
				problems = append(problems, fmt.Sprintf("server %d of %s is %d entries behind", v.Server, c.Cluster, newest-v.Applied))
			default:
				able++
			}
		}
		switch {
		case c.Leader != nil:
		case c.UnreachedLeader() != 0:
			problems = append(problems, fmt.Sprintf("the leader of %s is server %d, but it has not answered this client", c.Cluster, c.UnreachedLeader()))
		case c.Last == "0": // a split left it without founding accounts
			problems = append(problems, fmt.Sprintf("%s has no leader: its accounts cannot be used", c.Cluster))
		default:
			problems = append(problems, fmt.Sprintf("%s has no leader: its named accounts and accounts %s to %s cannot be used", c.Cluster, c.First, c.Last))
		}
		anyServerMayStop = anyServerMayStop && c.Leader != nil && able > len(c.Servers)/2+1 && len(c.AwaitingRepair()) == 0
		anyServerMayStop = anyServerMayStop && len(c.UnsafeToRestart()) == 0 && len(c.RebuildingSearch()) == 0
	}
	problems = append(problems, s.LossWarnings()...)
	problems = append(problems, s.ConfigWarnings()...)
	problems = append(problems, s.StorageWarnings()...)
	problems = append(problems, s.SearchWarnings()...)
	problems = append(problems, s.MemoryWarnings()...)
	problems = append(problems, s.RevocationWarnings()...)
	problems = append(problems, s.PendingWarnings()...)
	problems = append(problems, s.SlowDiskWarnings()...)
	// With a broken link, the next leader may be one that cannot reach the others.
	return append(problems, s.Stalls()...), anyServerMayStop && len(s.BrokenLinks) == 0
}

// problem says why the server does not serve, in a sentence that begins with its name.
func (s *ServerStatus) problem(cluster string) string {
	name := fmt.Sprint("server ", s.Server)
	switch {
	case s.Note == "":
		return name + " of " + cluster + " does not answer"
	case strings.HasPrefix(s.Note, name+" "):
		return s.Note
	case s.Up && s.Detail != "":
		return s.Detail
	}
	return name + " of " + cluster + ": " + s.Note
}
