package api

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Upgrade says how far the bank is on its way to a newer version. Servers of neighbouring versions work together. What only the newer one can read has a
// higher level, which FinishUpgrade lets the clusters use.
type Upgrade struct {
	Level    uint32         `json:"level"` // the newest that a server's program knows: there the upgrade leads
	Versions []VersionInUse `json:"versions"`
	Old      []int          `json:"old"`            // servers whose program does not know it
	Silent   []int          `json:"silent"`         // servers that do not answer: they count as old
	Behind   []string       `json:"behind"`         // clusters that do not use it yet, as far as they answer
	Next     string         `json:"next,omitempty"` // what to do; absent: the upgrade is finished
	Error    *Error         `json:"error,omitempty"`
	// Decimals are the decimal places of each currency, if FinishUpgrade has just recorded them.
	Decimals map[Currency]int `json:"decimals,omitempty"`
	// BankAccounts are the names of the company accounts in the order of their numbers, if
	// FinishUpgrade has just recorded them.
	BankAccounts []string `json:"bank_accounts,omitempty"`
}

// VersionInUse is a version of raftbank with the servers that run it.
type VersionInUse struct {
	Version string `json:"version"`
	Level   uint32 `json:"level"` // the newest that it knows
	Servers []int  `json:"servers"`
}

// UpgradeOptions are an operator's decisions for an upgrade.
type UpgradeOptions struct {
	// Decimals gives the decimal places, 0 to 18, of some currencies. They take precedence over all
	// configurations and are recorded permanently.
	Decimals map[Currency]int
}

const finishUpgrade = "raftbank upgrade finish"

// Upgrade returns what is left of an upgrade.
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
	for _, cluster := range s.Shards {
		// A follower may not have applied yet what raised it.
		if !slices.ContainsFunc(cluster.Servers, func(s ServerStatus) bool {
			return s.Level == u.Level && (s.DecimalsRecorded || u.Level < ledger.LevelFacts)
		}) {
			u.Behind = append(u.Behind, cluster.Cluster)
		}
	}
	start := slices.Sorted(slices.Values(slices.Concat(u.Old, u.Silent)))
	switch {
	case len(u.Old)+len(u.Behind) == 0:
	case len(start) == 0:
		u.Next = finishUpgrade
	default:
		oneAtATime := ""
		if len(start) > 1 {
			oneAtATime = ", one at a time"
		}
		u.Next = fmt.Sprintf("start the newer raftbank on %s%s, then: %s", shard.ServerNames(start), oneAtATime, finishUpgrade)
	}
	return u
}

func (u *Upgrade) add(s *ServerStatus) {
	i := slices.IndexFunc(u.Versions, func(v VersionInUse) bool { return v.Version == s.Version && v.Level == s.MaxLevel })
	if i < 0 {
		i = len(u.Versions)
		u.Versions = append(u.Versions, VersionInUse{Version: s.Version, Level: s.MaxLevel})
	}
	u.Versions[i].Servers = append(u.Versions[i].Servers, s.Server)
}
