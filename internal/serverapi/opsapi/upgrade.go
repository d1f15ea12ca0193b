package opsapi

import (
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Upgrade reports the progress of a rolling upgrade. Servers of consecutive versions work together.
// Features that only the newer version can read need a higher format level, which
// FinishUpgrade enables.
type Upgrade struct {
	Level    uint32         `json:"level"` // the target: the highest format level that any server supports
	Versions []VersionInUse `json:"versions"`
	Old      []int          `json:"old"`            // servers that do not support Level
	Silent   []int          `json:"silent"`         // servers that do not answer; they also block finishing
	Behind   []string       `json:"behind"`         // clusters of which no answering server is at Level yet
	Next     string         `json:"next,omitempty"` // what to do next; empty if the upgrade is finished
	Error    *api.Error     `json:"error,omitempty"`
	// Decimals are the decimal places of each currency, if finishing has just recorded them.
	Decimals map[api.Currency]int `json:"decimals,omitempty"`
	// BankAccounts are the names of the company accounts in the order of their numbers, if
	// finishing has just recorded them.
	BankAccounts []string `json:"bank_accounts,omitempty"`
}

// VersionInUse is a version of raftbank with the servers that run it.
type VersionInUse struct {
	Version string `json:"version"`
	Level   uint32 `json:"level"` // the highest format level that the version supports
	Servers []int  `json:"servers"`
}

// UpgradeOptions are an operator's decisions for an upgrade.
type UpgradeOptions struct {
	// Decimals gives the decimal places, 0 to 18, of some currencies. They take precedence over all
	// configurations and are recorded permanently.
	Decimals map[api.Currency]int
}

const finishUpgrade = "raftbank upgrade finish"

// Upgrade derives the progress of an upgrade from the servers' versions and format levels. If a
// server is too old for this client, the result's Error has the cause CauseOldServer.
func (s *Status) Upgrade() Upgrade {
	u := Upgrade{Error: s.Error}
	for _, cluster := range s.Shards {
		for i := range cluster.Servers {
			if s := &cluster.Servers[i]; s.Up {
				u.Level = max(u.Level, s.MaxLevel, s.Level)
				u.add(s)
			} else {
				u.Silent = append(u.Silent, s.Server)
			}
		}
	}
	for _, v := range u.Versions {
		if v.Level < u.Level {
			u.Old = append(u.Old, v.Servers...)
		}
	}
	silentClusters := 0
	for _, cluster := range s.Shards {
		if !slices.ContainsFunc(cluster.Servers, func(s ServerStatus) bool { return !slices.Contains(u.Silent, s.Server) }) {
			silentClusters++
		}
		// One server at the level is enough: a follower may not have applied the entry that raised
		// it yet.
		if !slices.ContainsFunc(cluster.Servers, func(s ServerStatus) bool {
			return s.Level == u.Level && (s.DecimalsRecorded || u.Level < ledger.LevelFacts)
		}) {
			u.Behind = append(u.Behind, cluster.Cluster)
		}
	}
	start := slices.Sorted(slices.Values(slices.Concat(u.Old, u.Silent)))
	tooOld := s.oldServerError()
	switch {
	case tooOld != nil:
		u.Error = tooOld
		u.Next = tooOld.Hint
	case len(u.Old)+len(u.Behind) == 0:
	case len(start) == 0:
		u.Next = finishUpgrade
	case len(u.Old) == 0 && silentClusters == len(u.Behind): // no answer shows a need to upgrade
		u.Next = fmt.Sprintf("no answer from %s, so the upgrade cannot be checked; see: raftbank status", shard.ServerNames(u.Silent))
	default:
		oneAtATime := ""
		if len(start) > 1 {
			oneAtATime = ", one at a time"
		}
		u.Next = fmt.Sprintf("start the newer raftbank on %s%s, then: %s", shard.ServerNames(start), oneAtATime, finishUpgrade)
	}
	return u
}

// oldServerError names the servers that the handshake has refused as too old, or returns nil.
func (s *Status) oldServerError() *api.Error {
	var old []int
	for _, cluster := range s.Shards {
		for i := range cluster.Servers {
			if cluster.Servers[i].Cause == api.CauseOldServer {
				old = append(old, cluster.Servers[i].Server)
			}
		}
	}
	if old == nil {
		return nil
	}
	return &api.Error{Code: api.CodeUsage, Cause: api.CauseOldServer, Phase: "upgrade", Hint: shard.OldServersHint,
		Message: fmt.Sprintf("raftbank 0.10.0 or older runs on %s, and this release cannot work with it", shard.ServerNames(old))}
}

func (u *Upgrade) add(s *ServerStatus) {
	i := slices.IndexFunc(u.Versions, func(v VersionInUse) bool { return v.Version == s.Version && v.Level == s.MaxLevel })
	if i < 0 {
		i = len(u.Versions)
		u.Versions = append(u.Versions, VersionInUse{Version: s.Version, Level: s.MaxLevel})
	}
	u.Versions[i].Servers = append(u.Versions[i].Servers, s.Server)
}
