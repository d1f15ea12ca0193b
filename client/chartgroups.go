package client

import (
	"context"
	"time"

	"raftbank/api"
	"raftbank/internal/client/chart"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// AccountGroup is a group of customers' accounts that the chart stores.
type AccountGroup struct {
	Pattern string      `json:"pattern" example:"*:principal" doc:"For the accounts' names. * stands for any characters."`
	Type    AccountType `json:"type" enum:"asset,liability"`
}

// GroupChange adds a group, changes its type, or removes it.
type GroupChange struct {
	Time    time.Time   `json:"time" doc:"By the bank's clock."`
	Pattern string      `json:"pattern" doc:"The group's pattern."`
	Type    AccountType `json:"type,omitempty" enum:"asset,liability" doc:"Its type from then on. It is absent if the group was removed."`
	Actor   Actor       `json:"actor,omitzero"`
}

// SetGroup stores a group of customers' accounts in the chart, or changes its type, which is Asset or
// Liability. In the pattern, * stands for any characters: *:principal has ana:loan-1:principal. An
// account that several patterns match is in the one with the most other characters.
//
// Reports then show the group as one line, and the journal gives its accounts its type. No balance
// changes. Reports that end on a closed day keep the groups of that close.
//
// Errors: ErrClosed; *Error: usage, refused if the chart has 32 other groups, unavailable.
func (b Books) SetGroup(ctx context.Context, pattern string, t AccountType) (Chart, error) {
	if t != Asset && t != Liability {
		return Chart{}, badBooks("invalid type %.100q for a group of customers' accounts: must be asset or liability", t)
	}
	parsed, _ := t.parse()
	return b.updateGroup(ctx, ledger.ChartEntry{Kind: ledger.ChartGroup, Text: pattern, Type: parsed})
}

// RemoveGroup undoes SetGroup. If the chart has no group with the pattern, nothing changes.
//
// Errors: ErrClosed; *Error: usage, unavailable.
func (b Books) RemoveGroup(ctx context.Context, pattern string) (Chart, error) {
	return b.updateGroup(ctx, ledger.ChartEntry{Kind: ledger.ChartNoGroup, Text: pattern})
}

func (b Books) updateGroup(ctx context.Context, e ledger.ChartEntry) (Chart, error) {
	if err := (shard.Grouping{e.Text}).Check(); err != nil {
		return Chart{}, badBooks("%v", err)
	}
	return b.update(ctx, e)
}

// addGroups fills in Groups and GroupChanges.
func (c *Chart) addGroups(stored *chart.Copy) {
	for _, g := range stored.Chart.Groups {
		c.Groups = append(c.Groups, AccountGroup{g.Pattern, customerType(g.Asset)})
	}
	for i, e := range stored.Chart.GroupEntries {
		change := GroupChange{
			Time: time.Unix(0, stored.GroupTimeNs(i)).UTC(), Pattern: e.Text, Actor: api.ActorOf(stored.Chart.Actors[ledger.GroupList].At(i)),
		}
		if e.Kind == ledger.ChartGroup {
			change.Type = AccountType(e.Type.String())
		}
		c.GroupChanges = append(c.GroupChanges, change)
	}
}

func customerType(asset bool) AccountType {
	if asset {
		return Asset
	}
	return Liability
}
