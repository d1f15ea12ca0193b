package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/invariant"
)

// fullTrialLines is the number of lines at which a page ends early. It bounds the size of a reply
// that covers many blocks.
const fullTrialLines = 4096

// TrialBalance returns a scan for a page of a trial balance.
func (v *View) TrialBalance(m query.ReportArgs) (*Scan, error) {
	q, err := v.finalReport(m.Query)
	if err != nil {
		return nil, err
	}
	t := &trialScan{
		query:  q,
		groups: &groupFinder{names: v.State.Names(), patterns: q.Patterns, chart: q.ChartGroups},
		budget: v.budget(),
		stored: v.storedSums(q.Patterns, q.ChartGroups),
	}
	return scanOnly(func(a *ledger.Archive) (*serverapi.TrialPage, error) { return t.trialPage(a), nil }), nil
}

// trialScan computes one page. It divides the history into blocks of budget rows. A payment belongs
// to the block that has its first row.
type trialScan struct {
	query  *serverapi.ReportQuery
	groups *groupFinder
	budget int
	stored storedSums
}

// trialPage adds up blocks until the budget is spent. The budget covers many stored blocks, or one
// block that has to be read. The result depends only on rows and account names, which never change,
// so it is the same whenever and wherever it is computed.
func (t *trialScan) trialPage(a *ledger.Archive) *serverapi.TrialPage {
	q := t.query
	sums := trialSums{places: map[serverapi.TrialKey]*trialLine{}}
	row := q.Row
	for spent := 0; row < q.End && spent < t.budget && len(sums.lines) < fullTrialLines; {
		block, cost := t.block(a, row)
		spent += cost
		sums.add(block.daySums, &q.Span)
		if sums.groups > serverapi.MaxGroups {
			return &serverapi.TrialPage{TooManyGroups: true}
		}
		row = block.rows.To
	}
	page := &serverapi.TrialPage{Sums: sums.list()}
	if row < q.End {
		page.Next = row
	}
	return page
}

// block returns the sums from a row to the end of its block at most, or to the query's end if that
// comes first. cost is the part of the budget that this took.
func (t *trialScan) block(a *ledger.Archive, row uint64) (block *trialBlock, cost int) {
	size := uint64(t.budget)
	rows := ledger.RowRange{From: row, To: min(row-row%size+size, t.query.End)}
	if sums := t.stored.load(a, rows, &t.query.Span); sums != nil {
		invariant.Sometimes("view: a trial balance uses stored sums")
		return &trialBlock{daySums: sums, rows: rows}, t.stored.cost(sums)
	}
	block = readTrialBlock(a, t.groups, &t.query.Span, rows)
	t.stored.save(a, block)
	return block, int(block.rows.To - row)
}

// trialSums adds up debits and credits by line of the trial balance.
type trialSums struct {
	places map[serverapi.TrialKey]*trialLine // Group is a shard.Grouping key, not a display name
	lines  []*trialLine
	groups int
}

// trialLine has debits at index 0 and credits at index 1.
type trialLine struct {
	key            serverapi.TrialKey
	before, during [2]ledger.Sum
}

func (t *trialSums) add(d *daySums, span *ledger.Span) {
	lines := make([]*trialLine, len(d.lines))
	for i := range d.cells {
		c := &d.cells[i]
		if d.after(c, span) {
			continue
		}
		if lines[c.line] == nil {
			lines[c.line] = t.line(d.lines[c.line])
		}
		sums := &lines[c.line].before
		if c.day >= span.From {
			sums = &lines[c.line].during
		}
		c.addTo(sums)
	}
}

func (t *trialSums) line(key serverapi.TrialKey) *trialLine {
	l := t.places[key]
	if l == nil {
		l = &trialLine{key: key}
		t.places[key] = l
		t.lines = append(t.lines, l)
		if key.Group != "" {
			t.groups++
		}
	}
	return l
}

func (t *trialSums) list() (sums []serverapi.TrialSum) {
	for _, l := range t.lines {
		key := l.key
		if key.Group != "" {
			key.Group = shard.GroupName(key.Group)
		}
		opening := l.before[0].Big()
		sums = append(sums, serverapi.TrialSum{
			TrialKey: key, Opening: opening.Sub(opening, l.before[1].Big()), Debits: l.during[0].Big(), Credits: l.during[1].Big(),
		})
	}
	return sums
}
