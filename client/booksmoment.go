package client

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"raftbank/internal/client/chart"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Period selects the payments of a report by the day on which they count: their effective date, or else
// the day of their commit in the bank's time zone.
type Period struct {
	From string // the first day; "": the beginning
	To   string // the last day; "": today, or the day of KnownAt
	// KnownAt leaves out the payments that were committed later, so that the report shows the books
	// as they were then. If it is zero, the report has every payment that was acknowledged before
	// the call.
	KnownAt time.Time
}

// ReportHead says what a report covers.
type ReportHead struct {
	From     string    `json:"from,omitempty" doc:"The first day. It is absent if the period starts at the beginning."`
	To       string    `json:"to" doc:"The last day."`
	TimeZone string    `json:"time_zone"`
	KnownAt  time.Time `json:"known_at" doc:"The report has the payments that were committed up to this time. Pass it as known_at to get the same amounts again."`
	Closed   bool      `json:"closed" doc:"True if the books are closed through the last day, and the report has all of its payments."`
}

// moment is a report's period, together with the commit time up to which the report includes
// payments. That time is final on every cluster that the report reads: no further payment can be
// dated at or before it there.
//
// Cursors carry the moment as JSON, so that all pages of a report cover the same payments.
type moment struct {
	Bank string
	Head ReportHead
	Span ledger.Span
	Rows map[shard.ID]uint64 // the length of each cluster's history; it includes every payment up to that time

	chart *ledger.Chart // with the report's types and groups; not in cursors
}

// finalizePeriod chooses the commit time up to which a report includes payments, and waits until
// that time is final on all clusters of the view.
func (b Books) finalizePeriod(ctx context.Context, p Period) (moment, error) {
	return b.chooseMoment(ctx, p, false)
}

// chooseMoment is finalizePeriod. A read of one customer's account needs the time to be final only
// on that account's cluster, and Books.dated waits for that. With oneCustomer, chooseMoment
// therefore waits only if it must confirm that the period is closed.
func (b Books) chooseMoment(ctx context.Context, p Period, oneCustomer bool) (m moment, err error) {
	if m.Span.From, err = parseDay("first day", p.From); err != nil {
		return m, err
	}
	if m.Span.To, err = parseDay("last day", p.To); err != nil {
		return m, err
	}
	first, err := b.copies(ctx, b.c.routes.Shards(), 0)
	if err != nil {
		return m, err
	}
	if slices.ContainsFunc(first, func(c chart.Copy) bool { return c.Level < ledger.LevelFacts }) {
		return m, needsBooksLevel("the company's reports are")
	}
	m.Span.KnownNs = chart.NewestNs(first)
	todayNs, whole := max(time.Now().UnixNano(), m.Span.KnownNs), true
	if !p.KnownAt.IsZero() {
		if conn.UnixNs(p.KnownAt) > todayNs+int64(conn.MaxAhead) {
			return m, badBooks("known_at %s is in the future: choose a time that has passed", conn.InstantText(p.KnownAt))
		}
		whole = conn.UnixNs(p.KnownAt) >= lastLockChangeNs(chart.Longest(first))
		m.Span.KnownNs, todayNs = max(conn.UnixNs(p.KnownAt), 1), max(conn.UnixNs(p.KnownAt), 1)
	}
	// The period counts as closed only if it was already closed when KnownNs was chosen. A close
	// that completed later may cover payments that committed after KnownNs.
	wasClosed := whole && m.Span.To != 0 && m.Span.To <= chart.Longest(first).Chart.Closed
	copies := first
	step := chart.AwaitFinal(first, m.Span.KnownNs)
	if !step.Done() && (wasClosed || !oneCustomer) {
		if copies, err = b.awaitFinal(ctx, b.c.routes.Shards(), m.Span.KnownNs); err != nil {
			return m, err
		}
	}
	if err := m.complete(copies, todayNs); err != nil {
		return m, err
	}
	m.Head.Closed = wasClosed && m.Span.To <= chart.Longest(copies).Chart.Closed
	m.chart = copies[0].ForReport(&m.Span, b.c.topology.BankAccounts)
	return m, nil
}

// awaitFinal waits until a time is final on some clusters, and returns their copies of the chart.
func (b Books) awaitFinal(ctx context.Context, shards []shard.ID, atNs int64) ([]chart.Copy, error) {
	wait := finalWait{since: time.Now()}
	for {
		copies, err := b.copies(ctx, shards, atNs)
		if err != nil {
			return nil, err
		}
		step := chart.AwaitFinal(copies, atNs)
		if step.Done() {
			return copies, nil
		}
		if err := wait.pause(ctx, step); err != nil {
			return nil, err
		}
	}
}

// lastLockChangeNs returns the time at which the latest close was confirmed, or 0. No payment has
// been committed in the closed period since then.
func lastLockChangeNs(c chart.Copy) (ns int64) {
	locking := false
	for i, e := range c.Chart.Entries {
		if locking = locking || e.Kind == ledger.ChartLock; locking && e.Kind == ledger.ChartConfirm {
			ns, locking = c.TimeNs(i), false
		}
	}
	return ns
}

// complete fills in the bank, the history lengths, the calendar and the report's head. The lengths
// are valid only if copies were read after m.Span.KnownNs became final.
func (m *moment) complete(copies []chart.Copy, todayNs int64) error {
	m.Bank, m.Rows = copies[0].Bank, map[shard.ID]uint64{}
	z, err := zoneThrough(chart.Longest(copies).Chart, m.Span.To)
	if err != nil {
		return err
	}
	for _, c := range copies {
		m.Rows[c.Shard] = c.Rows
	}
	m.Span.Calendar = z.Calendar(foundedNs(copies, m.Span.KnownNs), m.Span.KnownNs)
	if m.Span.To == 0 {
		m.Span.To = z.DayOf(todayNs)
	}
	if m.Span.From > m.Span.To {
		return badBooks("the period begins on %s, after its last day, %s", dateOf(m.Span.From), dateOf(m.Span.To))
	}
	m.Head = ReportHead{From: dateOf(m.Span.From), To: dateOf(m.Span.To), TimeZone: z.String(), KnownAt: time.Unix(0, m.Span.KnownNs).UTC()}
	return nil
}

// foundedNs returns the time of the bank's first row, or latestNs if that is earlier.
func foundedNs(copies []chart.Copy, latestNs int64) int64 {
	for _, c := range copies {
		latestNs = min(latestNs, c.FoundedNs)
	}
	return latestNs
}

// resume checks that a moment from a cursor belongs to this bank, and that p does not name a
// different period.
func (b Books) resume(ctx context.Context, m *moment, p Period, cursor string) error {
	if p.From != "" && p.From != m.Head.From || p.To != "" && p.To != m.Head.To || !p.KnownAt.IsZero() && !p.KnownAt.Equal(m.Head.KnownAt) {
		return badBooks("the cursor belongs to another period: pass it with the period of its first page, or with none")
	}
	c, err := b.cached(ctx, func(*ledger.Chart) bool { return true })
	if err == nil && c.Bank != m.Bank {
		err = badCursor(cursor)
	}
	return err
}

// askReport asks a cluster for a page of a report.
func askReport[T any](ctx context.Context, c *Client, s shard.ID, kind query.Kind[query.ReportArgs, T], q *serverapi.ReportQuery) (T, error) {
	return conn.Query(ctx, c.view, s, 0, kind.With(query.ReportArgs{Query: query.Encode(*q)}))
}

// sealCursor encodes a value as a URL-safe cursor that begins with prefix. A checksum detects a
// mistyped or truncated cursor. Like other cursors, it grants no access.
func sealCursor(prefix string, value any) string {
	b, err := json.Marshal(value)
	if err != nil {
		panic("unreachable: cursors always marshal: " + err.Error())
	}
	return prefix + base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// openCursor is the inverse of sealCursor. Error: *Error, refused.
func openCursor(prefix, cursor string, value any) error {
	text, ok := strings.CutPrefix(cursor, prefix)
	b, err := base64.RawURLEncoding.DecodeString(text)
	end := len(b) - 4
	if !ok || err != nil || end < 0 || binary.LittleEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end]) || json.Unmarshal(b[:end], value) != nil {
		return badCursor(cursor)
	}
	return nil
}
