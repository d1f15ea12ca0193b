package checkcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// A mark says what a server has at the position of a row.
const (
	markSame    = "✓"
	markBehind  = "behind"
	markDiffers = "DIFFERS"
	markDown    = "down"
	markNotRead = "?" // the row is older than the server's page
)

// A follower learns of a commit with the next heartbeat, so it counts as behind only after a few.
const (
	catchUpTries = 8
	catchUpPause = 25 * time.Millisecond
)

// A comparison compares the newest rows of a cluster's servers, with one page of each in memory. It
// chooses the rows from the longest history, and then asks every server for the same positions.
type comparison struct {
	bank    app.Backend
	query   opsapi.DatastoreQuery    // its limit does not count rows of text
	servers []opsapi.ServerDatastore // the newest page of each

	// Set by plan.
	pages    []rowRange  // newest first
	newest   []api.Entry // the rows of pages[0]
	rows     int         // in all pages, without rows of text
	hasOlder bool        // there may be rows before the pages

	// Set by compare.
	behind, silent map[int]bool // by server
	conflictIndex  uint64       // of the first row that differs, or 0
	waits          int
}

// A rowRange is a part of the history, with the number of its rows that match the query.
type rowRange struct {
	first, end uint64
	matches    int
}

// tablePageLimit returns the size of a page that usually has so many rows besides those of text. It
// always fits the longest text. A limit of 0 means all rows.
func tablePageLimit(limit int) int {
	const rowsPerOperation, longestText = 4, 128
	return min(rowsPerOperation*pageLimit(limit, 0)+longestText, datastorePageRows)
}

// longest returns the newest page of the server that has applied the most.
func (c *comparison) longest() opsapi.ServerDatastore {
	rank := func(s opsapi.ServerDatastore) uint64 {
		if !s.Up {
			return 0
		}
		return 1 + endOfRows(s)
	}
	return slices.MaxFunc(c.servers, func(a, b opsapi.ServerDatastore) int { return cmp.Compare(rank(a), rank(b)) })
}

// plan reads the longest history backwards until it has enough rows, and divides them into pages.
func (c *comparison) plan(ctx context.Context) (err error) {
	c.behind = map[int]bool{}
	c.silent = map[int]bool{}
	for _, s := range c.servers {
		c.silent[s.Server] = !s.Up
	}
	q := c.query
	q.Limit = tablePageLimit(q.Limit)
	for page := c.longest(); page.Up; {
		left := c.addPage(page.Entries)
		c.hasOlder = page.Next != 0 || slices.ContainsFunc(left, func(x api.Entry) bool { return !isText(x) })
		if c.isFull() || page.Next == 0 || len(page.Entries) < q.Limit {
			break
		}
		q.Before = page.Next
		if len(left) < len(page.Entries) { // text is read again with the row that it continues
			q.Before = page.Entries[len(left)].Row
		}
		page, err = readPage(ctx, c.bank, page.Server, q)
		if err != nil {
			return incompleteRows(c.longest(), err)
		}
	}
	return nil
}

func (c *comparison) isFull() bool { return c.query.Limit != 0 && c.rows == c.query.Limit }

// addPage takes the newest entries up to the limit, and returns the others. A page never begins with text.
func (c *comparison) addPage(entries []api.Entry) (left []api.Entry) {
	first := len(entries)
	for i, x := range slices.Backward(entries) {
		if !isText(x) && !c.isFull() {
			first = i
			c.rows++
		}
	}
	if taken := entries[first:]; len(taken) > 0 {
		if c.pages == nil {
			c.newest = taken
		}
		c.pages = append(c.pages, rowRange{first: taken[0].Row, end: taken[len(taken)-1].Row + 1, matches: len(taken)})
	}
	return entries[:first]
}

// compare returns the rows of a page as most servers have them, and by position a mark for each server.
func (c *comparison) compare(ctx context.Context, r rowRange) (entries []api.Entry, marks map[uint64][]string) {
	var pages []opsapi.ServerDatastore
	versions := map[uint64][]api.Entry{}
	for _, s := range c.servers {
		page := c.read(ctx, s.Server, r)
		pages = append(pages, page)
		for _, x := range page.Entries {
			if x.Row >= r.first {
				versions[x.Row] = append(versions[x.Row], x)
			}
		}
	}
	marks = map[uint64][]string{}
	for _, position := range slices.Sorted(maps.Keys(versions)) {
		x := mostCommon(versions[position])
		entries = append(entries, x)
		for _, page := range pages {
			mark := markOf(page, x)
			marks[position] = append(marks[position], mark)
			switch mark {
			case markBehind:
				c.behind[page.Server] = true
			case markDiffers:
				c.conflictIndex = cmp.Or(c.conflictIndex, x.Index)
			}
		}
	}
	return entries, marks
}

// read returns what a server has of a page. A server that has failed once is not asked again.
func (c *comparison) read(ctx context.Context, server int, r rowRange) opsapi.ServerDatastore {
	q := c.query
	q.Before, q.Limit = r.end, r.matches
	for !c.silent[server] {
		page, err := readPage(ctx, c.bank, server, q)
		switch {
		case err != nil:
			c.silent[server] = true
		case endOfRows(page) >= r.end || c.waits == catchUpTries:
			return page
		default:
			c.waits++
			time.Sleep(catchUpPause)
		}
	}
	return opsapi.ServerDatastore{Server: server}
}

func markOf(page opsapi.ServerDatastore, x api.Entry) string {
	i, found := slices.BinarySearchFunc(page.Entries, x.Row, func(own api.Entry, row uint64) int { return cmp.Compare(own.Row, row) })
	switch {
	case !page.Up:
		return markDown
	case found && sameRow(page.Entries[i], x):
		return markSame
	case !found && x.Row < page.Next:
		return markNotRead
	case x.Row >= endOfRows(page):
		return markBehind
	}
	return markDiffers
}

// sameRow ignores text, which a server that is behind may not have erased yet.
func sameRow(a, b api.Entry) bool {
	content := func(x api.Entry) [8]string {
		return [...]string{x.Kind, x.ID, x.From, x.To, x.Amount, x.Currency, x.Outcome, x.Reason}
	}
	return a.Index == b.Index && a.Term == b.Term && content(a) == content(b)
}

func mostCommon(versions []api.Entry) api.Entry {
	count := func(x api.Entry) (n int) {
		for _, other := range versions {
			if sameRow(x, other) {
				n++
			}
		}
		return n
	}
	return slices.MaxFunc(versions, func(a, b api.Entry) int { return cmp.Compare(count(a), count(b)) })
}

// verdict says whether the servers agree on the pages that have been compared.
func (c *comparison) verdict() string {
	if c.conflictIndex != 0 {
		return fmt.Sprintf("the servers DISAGREE at index %d. Run: raftbank check conservation", c.conflictIndex)
	}
	var current, behind, silent []int
	for _, s := range c.servers {
		switch {
		case c.silent[s.Server]:
			silent = append(silent, s.Server)
		case c.behind[s.Server]:
			behind = append(behind, s.Server)
		default:
			current = append(current, s.Server)
		}
	}
	var findings []string
	if len(current) > 1 {
		findings = append(findings, human.Servers(current)+" agree")
	}
	if len(behind) > 0 {
		findings = append(findings, "the newest rows have not reached "+human.Servers(behind)+" yet")
	}
	if len(silent) > 0 {
		findings = append(findings, human.Servers(silent)+" did not answer")
	}
	if len(current) > 0 && 2*len(silent) >= len(c.servers) {
		findings = append(findings, "they may have newer rows")
	}
	return strings.Join(findings, "; ")
}

// endOfRows returns the position after a server's newest row.
func endOfRows(s opsapi.ServerDatastore) uint64 {
	if len(s.Entries) == 0 {
		return 0
	}
	return s.Entries[len(s.Entries)-1].Row + 1
}
