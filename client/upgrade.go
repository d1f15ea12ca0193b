package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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
}

// VersionInUse is a version of raftbank with the servers that run it.
type VersionInUse struct {
	Version string `json:"version"`
	Level   uint32 `json:"level"` // the newest that it knows
	Servers []int  `json:"servers"`
}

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
		u.Next = fmt.Sprintf("start the newer raftbank on %s%s, then: %s", serverNames(start), oneAtATime, finishUpgrade)
	}
	return u
}

const finishUpgrade = "raftbank upgrade finish"

func (u *Upgrade) add(s *ServerStatus) {
	i := slices.IndexFunc(u.Versions, func(v VersionInUse) bool { return v.Version == s.Version && v.Level == s.MaxLevel })
	if i < 0 {
		i = len(u.Versions)
		u.Versions = append(u.Versions, VersionInUse{Version: s.Version, Level: s.MaxLevel})
	}
	u.Versions[i].Servers = append(u.Versions[i].Servers, s.Server)
}

// Upgrade asks every server which version it runs. Errors: ErrClosed.
func (c *Client) Upgrade(ctx context.Context) (Upgrade, error) {
	s, err := c.Status(ctx)
	return s.Upgrade(), err
}

// FinishUpgrade lets every cluster use what a new version has brought. Every server must answer, and run the new version. From then on no older one can read the
// bank's logs. Once more changes nothing; after an interruption it goes on.
//
// The upgrade from 0.2.0 also records the decimal places of the bank's currencies. If the configurations
// disagree about them, nothing is changed and the usage error lists them: decide with FinishUpgradeWith.
// Errors: ErrClosed, *Error: it names the servers that are old or silent, or the clusters that cannot be told yet.
func (c *Client) FinishUpgrade(ctx context.Context) (Upgrade, error) {
	return c.FinishUpgradeWith(ctx, UpgradeOptions{})
}

// UpgradeOptions are an operator's decisions for an upgrade.
type UpgradeOptions struct {
	// Decimals gives the decimal places, 0 to 18, of some currencies. They take precedence over all
	// configurations and are recorded permanently.
	Decimals map[Currency]int
}

// FinishUpgradeWith is FinishUpgrade with options.
func (c *Client) FinishUpgradeWith(ctx context.Context, o UpgradeOptions) (Upgrade, error) {
	return follow(c, func(c *Client) (Upgrade, error) { return c.raiseLevel(ctx, o) })
}

func (c *Client) raiseLevel(ctx context.Context, o UpgradeOptions) (Upgrade, error) {
	chosen := map[string]int{}
	for code, digits := range o.Decimals {
		chosen[string(code)] = digits
	}
	if _, err := shard.ParseDigits(chosen); err != nil {
		return Upgrade{}, &Error{Code: CodeUsage, Phase: "upgrade", Message: err.Error()}
	}
	u, err := c.Upgrade(ctx)
	switch {
	case err != nil:
		return u, err
	case u.Error != nil && u.Error.unfit():
		return u, u.Error
	case u.Next == "" && len(chosen) == 0:
		return u, nil
	case len(u.Old) > 0:
		return u, &Error{Code: CodeRefused, Phase: "upgrade", Hint: u.Next,
			Message: fmt.Sprintf("an older version, which cannot read the new data format, is still running on %s", serverNames(u.Old))}
	case len(u.Silent) > 0:
		return u, &Error{Code: CodeUnavailable, Phase: "upgrade", Retryable: true, Hint: u.Next,
			Message: fmt.Sprintf("no answer from %s: every server must confirm that it runs the new version", serverNames(u.Silent))}
	}
	var table map[string]int
	if u.Level >= ledger.LevelFacts {
		if table, err = c.tableToConfirm(ctx, chosen); err != nil {
			return u, err
		}
	}
	if lack, err := c.changeAll(ctx, ledger.RaiseLevel(u.Level)); err != nil {
		if e := (*Error)(nil); len(lack) > 0 && errors.As(err, &e) {
			return u, &Error{Code: e.Code, Cause: e.Cause, Phase: "upgrade", Retryable: true, Hint: finishUpgrade,
				Message: fmt.Sprintf("the upgrade is not finished, because it has not reached %s: %s", strings.Join(lack, " and "), e.Message)}
		}
		return u, err
	}
	if table != nil {
		if err := c.confirmDecimals(ctx, table); err != nil {
			return u, err
		}
		u.Decimals = map[Currency]int{}
		for code, digits := range table {
			u.Decimals[Currency(code)] = digits
		}
		delete(u.Decimals, "") // the unnamed currency
	}
	u.Behind, u.Next = nil, ""
	return u, nil
}

// serverNames is "server 4" or "servers 4, 5".
func serverNames(ns []int) string {
	words := strings.Trim(strings.ReplaceAll(fmt.Sprint(ns), " ", ", "), "[]")
	if len(ns) == 1 {
		return "server " + words
	}
	return "servers " + words
}
