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
	// maxCachedRuns is enough for 16 million rows of an account if they are far apart in the
	// history, or for 134 million if they are close together.
	maxCachedRuns = 1024
	// defaultCachedKeys is the default of MaxKeys. That many keys take 48 MiB, and shrink never has
	// to leave a run with less than a full page of keys.
	defaultCachedKeys = maxCachedRuns * 2 * serverapi.MaxReportLines
)

// StatementCache keeps the sums and the line order of recently read statements by effective date. A
// backdated line can be anywhere in an account's chain, so without the cache every page would read
// the whole period. It is derived data: a page reads again whatever is missing.
//
// It belongs to the event loop of one State. The zero value is an empty cache.
type StatementCache struct {
	// MaxKeys limits the lines whose order is kept; 0: the default.
	MaxKeys int
	runs    []cachedRun // least recently used first
}

// statementID is a digest of everything that a run depends on, apart from its rows.
type statementID [sha256.Size]byte

// statementOf returns the id of a statement. It includes the version of the placement table,
// because a split changes which debits and credits belong to this shard.
func statementOf(at *ledger.Cursor, span *ledger.Span, version shard.Version) statementID {
	return sha256.Sum256(fmt.Appendf(nil, "%d %d %d %d", at.Account, at.Currency, *span, version))
}

type cachedRun struct {
	*datedRun
	statement statementID
	position  *serverapi.LineKey // how far the client has paged: Below in its latest request
}

// use returns the cached runs of a statement, keyed by start. It marks them as recently used, and
// records how far the client has paged.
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

// add stores a run, replacing any run of the statement with the same start.
func (c *StatementCache) add(r cachedRun) {
	if i := c.index(r.statement, r.start); i >= 0 {
		c.runs = slices.Delete(c.runs, i, i+1)
	}
	// Join adjacent runs that have no lines. On a busy account, each request finds new payments
	// after the period, and their runs would otherwise fill the cache.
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

// shrink enforces MaxKeys. It first drops the keys of pages that clients have already read, and
// then the keys that they will need last. Evicting a whole run instead would make the very next
// page read it again.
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
