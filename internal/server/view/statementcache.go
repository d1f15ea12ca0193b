package view

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

const (
	// maxCachedRuns cover 16 million rows that are far apart, or 134 million that are close.
	maxCachedRuns = 1024
	// defaultCachedKeys take 48 MiB. They leave every run at least the keys of a full page.
	defaultCachedKeys = maxCachedRuns * 2 * serverapi.MaxReportLines
)

// StatementCache keeps the sums and the order of the statements by effective date that were read
// last. A backdated line can be anywhere in an account's chain, so without it every page would read
// the whole period. It is derived data: a page reads again whatever is missing.
//
// It belongs to the event loop of one State. The zero value is an empty cache.
type StatementCache struct {
	// MaxKeys limits the lines whose order is kept; 0: the default.
	MaxKeys int
	runs    []cachedRun // least recently used first
}

// statementID is a digest of everything but the rows that a run depends on.
type statementID [sha256.Size]byte

// statementOf includes the table's version, because a split changes which sides count.
func statementOf(at *ledger.Cursor, span *ledger.Span, version shard.Version) statementID {
	return sha256.Sum256(fmt.Appendf(nil, "%d %d %d %d", at.Account, at.Currency, *span, version))
}

type cachedRun struct {
	*datedRun
	statement statementID
	position  *serverapi.LineKey // the Below of the statement's latest request
}

// use returns the runs of a statement by their starts, and notes how far its reader has come.
func (c *StatementCache) use(id statementID, position *serverapi.LineKey) map[uint64]*datedRun {
	found := map[uint64]*datedRun{}
	var used []cachedRun
	c.runs = slices.DeleteFunc(c.runs, func(r cachedRun) bool {
		if r.statement == id {
			found[r.start] = r.datedRun
			used = append(used, cachedRun{r.datedRun, id, position})
		}
		return r.statement == id
	})
	c.runs = append(c.runs, used...)
	return found
}

func (c *StatementCache) index(id statementID, start uint64) int {
	return slices.IndexFunc(c.runs, func(r cachedRun) bool { return r.start == start && r.statement == id })
}

// add stores a run in place of one with the same start.
func (c *StatementCache) add(r cachedRun) {
	if i := c.index(r.statement, r.start); i >= 0 {
		c.runs = slices.Delete(c.runs, i, i+1)
	}
	// Each page of a busy account finds new payments, whose runs would otherwise fill the cache.
	if i := c.index(r.statement, r.next); i >= 0 && !r.hasLines() && !c.runs[i].hasLines() {
		joined := *c.runs[i].datedRun
		joined.start = r.start
		joined.later = new(big.Int).Add(joined.later, r.later)
		r.datedRun = &joined
		c.runs = slices.Delete(c.runs, i, i+1)
	}
	if len(c.runs) == maxCachedRuns {
		c.runs = slices.Delete(c.runs, 0, 1)
	}
	c.runs = append(c.runs, r)
	c.shrink()
}

// shrink enforces MaxKeys. It drops the keys that readers have passed, and then those that they
// will need last. Evicting a whole run instead would make the very next page read it again.
func (c *StatementCache) shrink() {
	excess := -cmp.Or(c.MaxKeys, defaultCachedKeys)
	for _, r := range c.runs {
		excess += len(r.keys)
	}
	halve := func(r *cachedRun) {
		half := r.halved(r.position)
		excess -= len(r.keys) - len(half.keys)
		r.datedRun = half
	}
	for i := 0; i < len(c.runs) && excess > 0; i++ {
		if r := &c.runs[i]; 2*len(r.below(r.position)) < len(r.keys) {
			halve(r)
		}
	}
	for excess > 0 {
		largest := &c.runs[0]
		for i := range c.runs {
			if len(c.runs[i].keys) > len(largest.keys) {
				largest = &c.runs[i]
			}
		}
		halve(largest)
	}
}
