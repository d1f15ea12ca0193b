package shard

import (
	"slices"
	"strings"
)

// ChartGroup is a group of customers' accounts that the chart stores.
type ChartGroup struct {
	Pattern string `json:"pattern"`
	Asset   bool   `json:"asset,omitempty"` // otherwise its accounts are liabilities
}

// ChartGroups are the groups of a chart, in the order in which they are tried. An account that is in
// none of them is a liability. The methods never modify the slice, so goroutines can share it.
type ChartGroups []ChartGroup

// GroupKey identifies a line of a report. One name has two lines if a reader's pattern matches both
// assets and liabilities.
type GroupKey struct {
	Key   string // see GroupName
	Asset bool
}

// Index returns the position of the group with a pattern, or -1.
func (c ChartGroups) Index(pattern string) int {
	return slices.IndexFunc(c, func(g ChartGroup) bool { return g.Pattern == pattern })
}

// With returns the groups with one that is new or has another type. Patterns with more characters
// other than * come first, so that a narrower pattern can be added at any time. Of two equally long
// ones, the older comes first.
func (c ChartGroups) With(g ChartGroup) ChartGroups {
	c = slices.Clone(c)
	if i := c.Index(g.Pattern); i >= 0 {
		c[i] = g
		return c
	}
	c = append(c, g)
	slices.SortStableFunc(c, func(a, b ChartGroup) int { return b.literals() - a.literals() })
	return c
}

func (g ChartGroup) literals() int { return len(g.Pattern) - strings.Count(g.Pattern, "*") }

// Without returns the groups without the one that has a pattern.
func (c ChartGroups) Without(pattern string) ChartGroups {
	return slices.DeleteFunc(slices.Clone(c), func(g ChartGroup) bool { return g.Pattern == pattern })
}

// Of returns the group of an account's name. It is zero if there is none, as for an account without
// a name.
func (c ChartGroups) Of(name string) ChartGroup {
	for _, g := range c {
		if name != "" && matches(g.Pattern, name) {
			return g
		}
	}
	return ChartGroup{}
}

// Key returns the line of an account's name in a report with a reader's patterns. These replace the
// chart's patterns, but the chart still decides the type.
func (c ChartGroups) Key(patterns Grouping, name string) GroupKey {
	g := c.Of(name)
	if g.Pattern != "" && len(patterns) == 0 {
		return GroupKey{g.Pattern, g.Asset}
	}
	return GroupKey{patterns.Key(name), g.Asset}
}

// Patterns returns the groups' patterns.
func (c ChartGroups) Patterns() (patterns Grouping) {
	for _, g := range c {
		patterns = append(patterns, g.Pattern)
	}
	return patterns
}
