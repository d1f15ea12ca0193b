package balances

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// closingCursor is a position in the list of all balances at an audit. The list visits the clusters
// in the order of the placement table. Each cluster owns a range of series (blocks of account
// numbers), and the ranges ascend in that order. The cursor names clusters by series, so it stays
// valid when they split. Its text is DONE.POSITION, followed by ~LAST_RANK for each mark.
type closingCursor struct {
	done uint32 // the clusters whose series are all at most done have been listed
	// position is the next cluster's own cursor. After the last cluster it is AUDIT.N, and counts the
	// bank's own accounts that have been returned.
	position string
	marks    []closingMark // the newest last; each covers fewer series than the one before
}

// closingMark records how far a cluster's listing has got: the cluster whose range ended at the
// series last has listed its accounts below rank (see ledger.ClosingRank). If the cluster has split
// since, it and all its descendants continue at that rank.
type closingMark struct {
	last uint32
	rank uint64
}

// atBank reports whether only the company accounts are left.
func (c closingCursor) atBank() bool { return c.done == shard.Series }

// place returns the cluster to ask and the cursor to send. ok is false if c does not fit the table.
func (c closingCursor) place(m shard.Map, epoch uint32) (cluster shard.ID, position string, ok bool) {
	cluster, _ = m.Shard(shard.InSeries(c.done+1, 1))
	first, last := m.Series(cluster)
	if len(c.marks) == 0 {
		return cluster, c.position, first == c.done+1
	}
	mark := c.marks[len(c.marks)-1]
	if mark.last == last && c.position != fmt.Sprint(epoch) {
		return cluster, c.position, first == c.done+1
	}
	return cluster, wire.ClosingFromRank(epoch, mark.rank), first == c.done+1 && mark.last >= last && mark.rank != 0
}

// after returns the cursor that follows a page of the cluster whose last series is last.
func (c closingCursor) after(page *serverapi.Accounts, last, epoch uint32) closingCursor {
	c.marks = slices.DeleteFunc(slices.Clone(c.marks), func(m closingMark) bool { return m.last <= last })
	if page.Next == "" {
		return closingCursor{done: last, position: fmt.Sprint(epoch), marks: c.marks}
	}
	return closingCursor{done: c.done, position: page.Next, marks: append(c.marks, closingMark{last, page.NextRank})}
}

func (c closingCursor) String() string {
	text := fmt.Sprintf("%d.%s", c.done, c.position)
	for _, m := range c.marks {
		text += fmt.Sprintf("~%d_%d", m.last, m.rank)
	}
	return text
}

// parseClosingCursor reads what String wrote for an audit.
func parseClosingCursor(text string, epoch uint32) (c closingCursor, ok bool) {
	fields := strings.SplitN(text, "~", shard.MaxClusters+1)
	series, position, _ := strings.Cut(fields[0], ".")
	done, err := strconv.ParseUint(series, 10, 32)
	ok = err == nil && done <= shard.Series && strings.HasPrefix(position+".", fmt.Sprintf("%d.", epoch))
	c = closingCursor{done: uint32(done), position: position}
	for _, field := range fields[1:] {
		series, place, _ := strings.Cut(field, "_")
		last, badLast := strconv.ParseUint(series, 10, 32)
		rank, badRank := strconv.ParseUint(place, 10, 64)
		ok = ok && badLast == nil && badRank == nil && last > done && last <= shard.Series
		c.marks = append(c.marks, closingMark{uint32(last), rank})
	}
	return c, ok
}

func badClosingCursor(text string, epoch uint32) error {
	return &api.Error{Code: api.CodeUsage, Phase: "read",
		Message: fmt.Sprintf("invalid cursor %.100q: pass the value that the previous page of audit %d returned, unchanged", text, epoch)}
}
