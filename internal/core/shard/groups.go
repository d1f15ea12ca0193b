package shard

import (
	"fmt"
	"slices"
	"strings"
)

// Grouping puts customers' accounts into the groups of a report. It is a list of patterns, in which
// * matches any characters. An account belongs to the group of the first pattern that matches its
// name. Without patterns, accounts are grouped by the part of the name after the owner: ana:wallet
// is in *:wallet.
type Grouping []string

// Groups that no pattern describes.
const (
	GroupOther    = "other"    // names that match no pattern, or that have nothing after their owner
	GroupNumbered = "numbered" // the founding accounts, which have no names
)

// MaxPatterns bounds the patterns of a Grouping.
const MaxPatterns = 32

// Check returns an error if the patterns are invalid.
func (g Grouping) Check() error {
	if len(g) > MaxPatterns {
		return fmt.Errorf("%d group patterns: the limit is %d", len(g), MaxPatterns)
	}
	for i, pattern := range g {
		switch {
		case CheckName(strings.ReplaceAll(pattern, "*", "x")) != nil:
			return fmt.Errorf("invalid group pattern %.100q: use the characters of customer account names and *, for example *:wallet", pattern)
		case pattern == GroupOther || pattern == GroupNumbered:
			return fmt.Errorf("%q is the name of a built-in group, and cannot be a pattern", pattern)
		case slices.Index(g, pattern) < i:
			return fmt.Errorf("group pattern %s is given more than once", pattern)
		}
	}
	return nil
}

// Key returns the key of the group of an account's name, without allocating. See GroupName.
func (g Grouping) Key(name string) string {
	if name == "" {
		return GroupNumbered
	}
	for _, pattern := range g {
		if matches(pattern, name) {
			return pattern
		}
	}
	if i := strings.IndexByte(name, ':'); i >= 0 && len(g) == 0 {
		return name[i:]
	}
	return GroupOther
}

// Has reports whether a report with this grouping can contain the named group.
func (g Grouping) Has(group string) bool {
	suffix, starred := strings.CutPrefix(group, "*:")
	return group == GroupOther || group == GroupNumbered || slices.Contains(g, group) || len(g) == 0 && starred && CheckName("x:"+suffix) == nil
}

// GroupName returns the name that reports give the group with a key.
func GroupName(key string) string {
	if key[0] == ':' {
		return "*" + key
	}
	return key
}

// matches reports whether a whole name matches a pattern.
func matches(pattern, name string) bool {
	prefix, pattern, starred := strings.Cut(pattern, "*")
	name, ok := strings.CutPrefix(name, prefix)
	if !ok || !starred {
		return ok && name == ""
	}
	for {
		literal, rest, more := strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(name, literal)
		}
		if _, name, ok = strings.Cut(name, literal); !ok {
			return false
		}
		pattern = rest
	}
}
