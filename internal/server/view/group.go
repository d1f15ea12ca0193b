package view

import (
	"iter"
	"slices"
	"strings"

	"raftbank/internal/serverapi"
)

// groupPage returns the next page of account names in a group, after q.AfterName. namesFrom must
// yield all names that are at or after first, in ascending order.
func groupPage(namesFrom func(first string) iter.Seq[string], q *serverapi.ReportQuery, pause func()) *serverapi.GroupPage {
	prefix := "" // of every name in the group
	if slices.Contains(q.Patterns, q.Group) || len(q.Patterns) == 0 && q.ChartGroups.Index(q.Group) >= 0 {
		prefix, _, _ = strings.Cut(q.Group, "*")
	}
	page := &serverapi.GroupPage{}
	for name := range namesFrom(max(prefix, q.AfterName)) {
		pause()
		if len(page.Names) == q.Limit || !strings.HasPrefix(name, prefix) {
			break
		}
		if name != q.AfterName && q.TrialKey(name, 0).Group == q.Group {
			page.Names = append(page.Names, name)
		}
	}
	return page
}
