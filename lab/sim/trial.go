package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// A trial balance is a report for a range of days. For each company account and each group of
// customers, it lists the opening balance and the sums of the debits and credits. A payment counts
// on its effective date, or else on the day of its commit time, and only if it had committed by the
// query's time KnownNs. A client adds the report up from pages, each of which covers some rows of
// one shard. If one shard counted a payment's debit of 30 in November and another its credit in
// December, neither month would balance (docs/internals/protocol/books.md).
//
// This file adds up the pages as a client does, and computes the expected report independently from
// the shards' truths. checkbooks.go compares the two.

// trial is a trial balance as a client has read it.
type trial struct {
	by    string // the client's name
	query serverapi.ReportQuery
	zone  string // the time zone that determines where days begin
	lines trialLines
}

// trialPattern is the only pattern by which simulated clients group customers.
const trialPattern = "owner-1:*"

// groupPatterns are those that clients store in the chart. They overlap, and the narrowest is first.
var groupPatterns = []string{"owner-2:*", "owner-*", "o*"}

func (t *trial) setZone(zone string) {
	t.zone, t.query.Calendar = zone, ledger.Calendar{{Seconds: zoneSeconds[zone]}}
}

// request returns the query for a page that begins at row, in a report that stops before end.
func (t *trial) request(row, end uint64) wire.QueryRequest {
	q := t.query
	q.Row, q.End = row, end
	return *query.TrialBalance.With(query.ReportArgs{Query: query.Encode(q)}).Message(wire.Header{}, false)
}

// addPage adds a page's sums.
func (t *trial) addPage(page *serverapi.TrialPage) {
	for _, s := range page.Sums {
		t.lines.of(s.TrialKey).add(s.Opening, s.Debits, s.Credits)
	}
}

// addShard adds all pages of a shard, without a server.
func (t *trial) addShard(v *view.View) error {
	for row, more := uint64(0), true; more; more = row != 0 {
		q := t.request(row, v.State.RowCount())
		body, err := queryView(v, &q)
		if err != nil {
			return err
		}
		var page serverapi.TrialPage
		if err := json.Unmarshal(body, &page); err != nil {
			return err
		}
		t.addPage(&page)
		row = page.Next
	}
	return nil
}

// trialLines has a line for each company account or group of customers, in each currency.
type trialLines map[serverapi.TrialKey]*trialLine

type trialLine struct{ opening, debits, credits big.Int }

func (l *trialLine) add(opening, debits, credits *big.Int) {
	l.opening.Add(&l.opening, opening)
	l.debits.Add(&l.debits, debits)
	l.credits.Add(&l.credits, credits)
}

func (lines trialLines) of(key serverapi.TrialKey) *trialLine {
	lines[key] = cmp.Or(lines[key], &trialLine{})
	return lines[key]
}

// balanced reports whether, in each currency, the opening balances sum to zero and the debits equal
// the credits.
func (lines trialLines) balanced() bool {
	totals := trialLines{}
	for key, l := range lines { // order does not matter in sums
		totals.of(serverapi.TrialKey{Currency: key.Currency}).add(&l.opening, &l.debits, &l.credits)
	}
	for _, l := range totals { // order does not matter: a conjunction
		if l.opening.Sign() != 0 || l.debits.Cmp(&l.credits) != 0 {
			return false
		}
	}
	return true
}

func (lines trialLines) String() string {
	var text []string
	for key, l := range lines { // order does not matter: it is sorted below
		text = append(text, fmt.Sprintf("%+v: opening %s, debits %s, credits %s", key, &l.opening, &l.debits, &l.credits))
	}
	slices.Sort(text)
	return strings.Join(text, "\n")
}

// bookedSide is one debit or credit of a committed payment in the model.
type bookedSide struct {
	// key.Group is not set here, because it depends on the query. A side with neither key.Account
	// nor name is money in transit.
	key      serverapi.TrialKey
	name     string     // the account's name, if it is a customer account
	day      ledger.Day // the effective date, or 0
	commitNs int64
	debit    bool
	amount   *big.Int
}

// bookedSides returns the debits and credits of all committed payments. The model reads each side
// from the shard that posted it, whereas the product reads a customer's sides from the shard that
// stores the account now.
func (k *checker) bookedSides() (sides []bookedSide) {
	names := map[shard.Account]string{}
	for _, t := range k.shards {
		for name, a := range t.ref.names { // order does not matter
			names[a] = name
		}
	}
	books := k.books()
	for _, t := range k.shards {
		for r, version := range k.ownRows(t) {
			switch {
			case r.Kind == ledger.RowGenesis:
				// The founding accounts' opening balances count as one payment from @world.
				total := big.NewInt(int64(k.w.plan.opening) * int64(k.w.plan.accounts))
				sides = append(sides, bookedSide{key: serverapi.TrialKey{Account: shard.World}, commitNs: r.TimeNs, debit: true, amount: total},
					bookedSide{name: shard.GroupNumbered, commitNs: r.TimeNs, amount: total})
			case postsPayment(&r):
				op, commitNs := t.state.OperationOf(&r), r.TimeNs
				if r.Kind == ledger.RowCommit {
					commitNs = k.dateOf(books, t, &r)
				}
				for _, s := range (&refShard{smap: k.w.table.At(version)}).sides(op) {
					if s.home == t.id {
						side := bookedSide{serverapi.TrialKey{Currency: s.Currency}, "", dateOfTerms(op), commitNs, !s.debit, s.Amount.Big()}
						// Without a common commit time, the shards may count a payment on different
						// days. Each side is then balanced by an opposite side for money in
						// transit.
						if r.Kind == ledger.RowCommit && books.untimed[op.Digest()] != nil {
							sides = append(sides, side)
						}
						sides = append(sides, side.on(s, names))
					}
				}
			}
		}
	}
	return sides
}

// ownRows yields the first row of each operation that t has written itself, with the version of the
// placement table at that row. It omits splits, and the rows that a child has inherited.
func (k *checker) ownRows(t *shardTruth) iter.Seq2[ledger.Row, shard.Version] {
	return func(yield func(ledger.Row, shard.Version) bool) {
		_, since, isChild := k.w.table.Origin(t.id)
		version := shard.FirstVersion
		for _, r := range t.state.Rows(0, int(t.state.RowCount())) {
			switch {
			case r.Continuation:
			case r.Kind == ledger.RowSplit:
				version++
			case isChild && version < since:
			case !yield(r, version):
				return
			}
		}
	}
}

// postsPayment reports whether a row commits a cross-shard or a single-shard payment.
func postsPayment(r *ledger.Row) bool {
	return r.Kind == ledger.RowCommit || r.Kind == ledger.RowIntra && r.State == ledger.Committed
}

// on returns a copy of b with the account and the direction of s.
func (b bookedSide) on(s refSide, names map[shard.Account]string) bookedSide {
	b.debit = s.debit
	if s.account.OfBank() {
		b.key.Account = s.account
	} else {
		b.name = cmp.Or(names[s.account], shard.GroupNumbered)
	}
	return b
}

// modelled returns the lines that the trial balance must have.
func (t *trial) modelled(sides []bookedSide) trialLines {
	lines := trialLines{}
	for _, s := range sides {
		day := cmp.Or(s.day, dayIn(t.zone, s.commitNs))
		if day > t.query.To || s.commitNs > t.query.KnownNs {
			continue
		}
		s.key.Group, s.key.Asset = t.lineOf(s.name)
		switch l := lines.of(s.key); {
		case day < t.query.From && s.debit:
			l.opening.Add(&l.opening, s.amount)
		case day < t.query.From:
			l.opening.Sub(&l.opening, s.amount)
		case s.debit:
			l.debits.Add(&l.debits, s.amount)
		default:
			l.credits.Add(&l.credits, s.amount)
		}
	}
	return lines
}

// lineOf returns the group under which the trial balance lists an account name, and its type.
func (t *trial) lineOf(name string) (group string, asset bool) {
	for _, pattern := range groupPatterns {
		i := t.query.ChartGroups.Index(pattern)
		if i < 0 || !strings.HasPrefix(name, strings.TrimSuffix(pattern, "*")) {
			continue
		}
		if len(t.query.Patterns) > 0 {
			pattern = t.groupOf(name)
		}
		return pattern, t.query.ChartGroups[i].Asset
	}
	return t.groupOf(name), false
}

// groupOf returns an account name's group if the chart's groups are ignored. Without patterns,
// for example, "owner-2:eur" is in the group "*:eur".
func (t *trial) groupOf(name string) string {
	switch owner, rest, ok := strings.Cut(name, ":"); {
	case !ok: // every name of a clerk's account has a colon
		return name
	case len(t.query.Patterns) == 0:
		return "*:" + rest
	case owner+":*" == trialPattern:
		return trialPattern
	}
	return shard.GroupOther
}
