package search

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// matcher decides from the rows alone whether a payment matches a query.
type matcher struct {
	query           *serverapi.SearchQuery
	named           []uint64 // first rows of the operations whose id the search text may be
	text, reference *pattern // nil if the query has none
	hashes          []uint64 // every match, except those in named, is indexed under all of these
	accounts        []uint64 // query.Accounts, sorted
	notes           noteReader
}

func newMatcher(q *serverapi.SearchQuery, named []uint64) *matcher {
	m := &matcher{
		query: q, named: named, text: newPattern(q.Text), reference: newPattern(q.Reference),
		accounts: slices.Sorted(slices.Values(q.Accounts)),
	}
	for _, p := range m.patterns() {
		for _, w := range p.others {
			m.hashes = w.appendRequired(m.hashes)
		}
	}
	for key, value := range q.Metadata {
		m.hashes = append(m.hashes, hashPair(pair{[]byte(key), []byte(value)}))
	}
	slices.Sort(m.hashes)
	m.hashes = slices.Compact(m.hashes)
	return m
}

// patterns returns the patterns that the query has.
func (m *matcher) patterns() []*pattern {
	return slices.DeleteFunc([]*pattern{m.text, m.reference}, func(p *pattern) bool { return p == nil })
}

// readsText reports whether the query has a filter on a payment's text.
func (m *matcher) readsText() bool {
	return m.text != nil || m.reference != nil || len(m.query.Metadata) > 0
}

// listsAll reports whether the query has no filter that needs the index.
func (m *matcher) listsAll() bool {
	return !m.readsText() && m.query.Account == 0 && m.query.Series == 0 && m.query.Actor == ""
}

// match checks the operation that begins at a row. The outcome and date of a YES vote are not
// known here, so the caller checks those.
func (m *matcher) match(a *ledger.Archive, position uint64) (found view.Match, ok bool) {
	q, r := m.query, &found.Row
	a.Read(position, r)
	if r.Continuation || !m.matchKind(r) {
		return found, false
	}
	dated := r.State != ledger.Prepared
	if dated && !q.Includes(r.DateNs()) {
		return found, false
	}
	found.Actor = a.ActorOf(r)
	if q.Actor != "" && q.Actor != found.Actor.By && q.Actor != found.Actor.Via {
		return found, false
	}
	found.Operation = a.OperationOf(r)
	if day := found.Operation.Terms().Day; (day != 0 || dated) && !q.Days.Includes(day, r.DateNs()) {
		return found, false
	}
	if !m.matchAccounts(a, &found) {
		return found, false
	}
	if !m.readsText() {
		return found, true
	}
	n := m.notes.read(found.Operation.AppendText(nil))
	for key, value := range q.Metadata {
		if !n.hasPair(key, value) {
			return found, false
		}
	}
	if m.reference != nil && !m.reference.matches(string(n.reference)) {
		return found, false
	}
	if m.text == nil || slices.Contains(m.named, position) {
		return found, true
	}
	texts := []string{string(n.reference)}
	for _, p := range n.metadata {
		texts = append(texts, string(p.value))
	}
	found.ByID = !m.text.matches(texts...)
	return found, !found.ByID || m.text.matches(append(texts, string(n.id))...)
}

// matchKind reports whether the operation that begins at r is of the kind that the query lists: a
// payment or a hold, accepted or declined.
func (m *matcher) matchKind(r *ledger.Row) bool {
	if m.query.Declined {
		first := ledger.Operation{r.Record}
		return isDecline(r.Kind, r.State, first) && m.query.Holds == first.PlacesHold()
	}
	return isListed(r.Kind, r.State) && m.query.Holds == (r.Kind == ledger.RowHold)
}

// matchAccounts reports whether this shard lists the operation, and whether it passes the filters
// on accounts.
func (m *matcher) matchAccounts(a *ledger.Archive, found *view.Match) bool {
	if m.query.Declined {
		return m.matchDecline(a, found)
	}
	route, _ := a.Route(found.Operation)
	return route.TextShard() == a.Shard() && m.matchParts(found.Operation)
}

// matchParts reports whether a single part of the operation passes all filters on accounts. If
// different parts could pass different filters, an owner could learn about parts that it may not
// see.
func (m *matcher) matchParts(op ledger.Operation) bool {
	q, parts := m.query, op.Parts()
	for i := range parts {
		t := ledger.TransferOf(&parts[i])
		switch {
		case q.Series != 0 && !m.owns(t.Debit) && !m.owns(t.Credit):
		case q.Account != 0 && !parts[i].Touches(shard.Account(q.Account)):
		case q.Hold != 0 && (uint64(t.Debit) != q.HoldPayer || !m.captures(op, i)):
		default:
			return true
		}
	}
	return false
}

// captures reports whether a part is a capture of the query's hold. The caller has checked that the
// part and the hold have the same payer.
func (m *matcher) captures(op ledger.Operation, part int) bool {
	if link, ok := op.HoldLink(); ok {
		return part == 0 && link.Hold.String() == m.query.HoldID
	}
	t := ledger.TransferOf(&op[part])
	return t.Kind == ledger.KindCapture && t.UserData == m.query.Hold
}

func (m *matcher) owns(a shard.Account) bool {
	_, listed := slices.BinarySearch(m.accounts, uint64(a))
	return listed || len(m.accounts) == 0 && a.Series() == m.query.Series
}
