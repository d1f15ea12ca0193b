package inspect

import (
	"time"

	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

const (
	// revocationGraceSeconds is how long a revocation may take to reach all clusters.
	revocationGraceSeconds = 5
	// expirySkewSeconds allows for a cluster whose clock is ahead, and which has already dropped a
	// revocation as expired.
	expirySkewSeconds = 60
)

// compareRevocations notes in each cluster the revocations that only other clusters have. lists has
// the servers' lists by their numbers. A cluster is left out unless its leader has sent one.
func compareRevocations(clusters []opsapi.ShardStatus, lists map[int]*serverapi.RevocationList) {
	leaders := map[int]*serverapi.RevocationList{} // by index in clusters
	for i, c := range clusters {
		if c.Leader != nil && lists[*c.Leader] != nil {
			leaders[i] = lists[*c.Leader]
		}
	}
	for i, own := range leaders {
		missing := map[uint64]int64{} // when each was made, by subject
		for _, other := range leaders {
			for _, r := range missingFrom(own, other) {
				missing[r.Subject] = max(missing[r.Subject], r.MadeAt)
			}
		}
		newest := int64(0)
		for _, madeAt := range missing {
			newest = max(newest, madeAt)
		}
		clusters[i].MissingRevocations = len(missing)
		if newest != 0 {
			clusters[i].MissingRevocationAt = time.Unix(newest, 0).UTC()
		}
	}
}

// missingFrom returns the revocations of other that own lacks, and whose tokens it would accept.
func missingFrom(own, other *serverapi.RevocationList) (missing []serverapi.Revocation) {
	listed := make(map[uint64]serverapi.Revocation, len(own.Entries))
	for _, r := range own.Entries {
		listed[r.Subject] = r
	}
	for _, r := range other.Entries {
		inProgress := other.Now < r.MadeAt+revocationGraceSeconds
		expired := r.Until < other.Now+expirySkewSeconds
		keysRetired := r.LastKey != 0 && r.LastKey < own.FirstKey
		if inProgress || expired || keysRetired {
			continue
		}
		// Each cluster takes a name's cutoff from its own clock, so only a different request with an
		// earlier cutoff shows that a later revocation of the name is missing.
		same, found := listed[r.Subject]
		if !found || same.Request != r.Request && same.Until < r.Until {
			missing = append(missing, r)
		}
	}
	return missing
}
