package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Now is the event position after everything that has happened so far. Start there to get only new
// events.
const Now = "now"

// ErrOtherBank means that an event position is not in this bank's feed. A restored bank accepts the
// positions of the old bank up to the backup. For a position after the backup, or after events that a
// cluster has lost with the end of its log, Events.Resume says where to continue.
var ErrOtherBank = errors.New("this event position belongs to another bank")

var errEventsLost = fmt.Errorf("%w, or follows events that this bank has lost: continue at Events.Resume", ErrOtherBank)

// Events is a page of the event feed.
type Events struct {
	Events []Event  // in order within a cluster; those of a new cluster follow its parent's from before the split
	Next   string   // the position to pass to the next call
	Silent []string // clusters that did not answer; their events come later
	More   bool     // a cluster that answered has further rows, which the next call reads
	// Resume is set only together with ErrOtherBank, if this bank has lost events that precede the
	// position, through a restore or damage. A reader that continues at Resume misses no event of this bank.
	Resume string
	// Waiting lists the clusters that answered, but whose next event needs a cluster in Silent.
	Waiting []EventWait
	// Obstacles are those of the clusters in Silent.
	Obstacles Obstacles `json:"-"`
}

// EventWait says why a working cluster's events are delayed.
type EventWait struct {
	Cluster  string `json:"cluster"`   // the cluster whose events wait
	WaitsFor string `json:"waits_for"` // the cluster that does not answer
	Needs    string `json:"needs"`     // "name" or "details"
}

// Values of EventWait.Needs.
const (
	NeedsName    = "name"    // an account's name; see EventQuery.AllowUnnamed
	NeedsDetails = "details" // something else, such as the hold of a capture
)

// String returns the explanation as a sentence.
func (w EventWait) String() string {
	what := "an event's details"
	if w.Needs == NeedsName {
		what = "an account's name"
	}
	return fmt.Sprintf("the events of %s wait for %s from %s", w.Cluster, what, w.WaitsFor)
}

// Events returns the next committed transfers after a position. Pass "" to start at the first
// event, Now to start at the present, or the Next of an earlier call. A reader that follows Next
// gets every event exactly once. The page is empty if there are no new events yet, so poll.
//
// A cluster that does not answer is listed in Events.Silent. It delays the first call by up to
// Options.Deadline, and later ones by 0.3 s, or not at all with Options.FailFast.
//
// Errors: ErrClosed, ErrOtherBank; ErrRefused for an invalid position; ErrUnavailable if no cluster
// answers or, with Now, if any cluster does not.
func (c *Client) Events(ctx context.Context, after string) (Events, error) {
	return c.EventsOf(ctx, EventQuery{After: after})
}

// EventsOf is Events for a choice of event types. All types share their positions, so a reader can
// add a type and continue from its saved position.
//
// Errors: as those of Events; *Error: usage for an unknown type, refused if a type other than
// EventCommitted is requested and a cluster's leader runs a release that lacks it.
func (c *Client) EventsOf(ctx context.Context, q EventQuery) (Events, error) {
	return withCurrentTable(c, func(c *Client) (Events, error) { return c.eventsOf(ctx, q) })
}

// eventsOf reads events, and translates the position if it turns out to be another bank's.
func (c *Client) eventsOf(ctx context.Context, q EventQuery) (Events, error) {
	out, err := c.readEvents(ctx, q)
	if out.Resume != "" || !errors.Is(err, ErrOtherBank) && !errors.Is(err, ErrRefused) { // a server refuses a row that it lacks
		return out, err
	}
	p, invalid := c.position(q.After)
	if invalid != nil || p.bank == "" {
		return out, err
	}
	feed, silent := c.askAncestors(ctx)
	switch {
	case silent != nil:
		return out, silent
	case feed.Bank == p.bank:
		return out, err
	}
	i := slices.IndexFunc(feed.Ancestors, func(a serverapi.Ancestor) bool { return a.Bank == p.bank })
	if i < 0 {
		return out, ErrOtherBank
	}
	own, clamped, ok := p.inherit(feed.Bank, feed.Ancestors[i].Rows, len(c.topology.Clusters))
	switch {
	case !ok:
		return out, badPosition(q.After)
	case clamped:
		out.Resume = own.String()
		return out, ErrOtherBank
	}
	q.After = own.String()
	return c.readEvents(ctx, q)
}

// askAncestors returns the bank's id and ancestors from the first cluster that answers.
func (c *Client) askAncestors(ctx context.Context) (*serverapi.Events, error) {
	pages, errs := conn.QueryAll(ctx, c.view, 0, func(int) query.Request[serverapi.Events] {
		return query.Events.With(query.EventsArgs{})
	}, func(*serverapi.Events) bool { return true })
	if i := slices.Index(errs, nil); i >= 0 {
		return &pages[i], nil
	}
	return nil, errs[0]
}

// eventOf converts a row of a cluster. The caller sets Cluster and After.
func eventOf(cluster shard.ID, row *serverapi.Event) (Event, error) {
	e := Event{
		EventID:  eventID(cluster, row),
		Type:     cmp.Or(EventType(row.Type), EventCommitted),
		Time:     time.Unix(0, cmp.Or(row.CommitNs, row.TimeNs)).UTC(),
		HoldInfo: row.HoldInfo,
		EndedBy:  row.EndedBy,
		Actor:    row.Actor,

		Adjustment: row.Adjustment,
	}
	if r := row.Erased; r != nil {
		e.Erased = &ErasedText{Kind: r.Kind, Key: r.Key, Account: r.Account, Name: r.Name, Refused: r.Refused}
		e.Erased.UUID = new(Note).UUID(serverapi.IDText(r.Key)) // any text id has been erased
		e.ID, e.Parts = r.Key, row.Parts
		return e, nil
	}
	if a := row.Account; a != nil {
		e.Account = &ChangedAccount{Account: a.Account, Name: a.Name, Currency: a.Currency, AccountChange: accountChangeOf(&a.Change)}
		return e, nil
	}
	p, err := row.StoredPayment()
	if err != nil {
		return e, &Error{Code: CodeInternal, Phase: "read", Message: fmt.Sprintf("row %d of %s: %v", row.Row, cluster, err)}
	}
	e.setPayment(&p)
	return e, nil
}

// eventsAtOnce is how many events of a page are looked up concurrently.
const eventsAtOnce = 16

// completeEvents fills in what only another cluster knows: the hold of a capture, the text of a
// transfer whose TextAt names another cluster, and the change of an account that a split has moved.
// If that cluster does not answer, its name is returned and the page is cut before the event, so
// that no event is delivered incomplete.
func (c *Client) completeEvents(ctx context.Context, page *serverapi.Events, silent []string) (awaited string, err error) {
	var lacking []int
	for i := range page.Entries {
		if row := &page.Entries[i]; row.Capture && row.Hold == (ID{}) || row.TextAt != 0 || row.Account != nil && row.Account.Moved || erasureIncomplete(row.Erased) {
			lacking = append(lacking, i)
		}
	}
	for group := range slices.Chunk(lacking, eventsAtOnce) {
		clusters, errs := conn.Gather(ctx, group, func(ctx context.Context, i int) (string, error) {
			return c.completeEvent(ctx, &page.Entries[i], silent)
		})
		for j, err := range errs {
			if err == nil {
				continue
			}
			if !errors.Is(err, ErrUnavailable) {
				return "", err
			}
			page.Next, page.Entries, page.More = page.Entries[group[j]].Row, page.Entries[:group[j]], false
			return clusters[j], nil
		}
	}
	return "", nil
}

// completeChange asks the cluster that has an account now about one of its versions, and returns that
// cluster's name.
func (c *Client) completeChange(ctx context.Context, row *serverapi.ChangedAccount, silent []string) (cluster string, err error) {
	home, _ := c.routes.Shard(shard.Account(row.Account))
	if slices.Contains(silent, home.String()) {
		return home.String(), ErrUnavailable
	}
	changes, err := c.changeRows(ctx, row.Account, ChangesQuery{After: fmt.Sprint(uint64(row.Change.Version) + 1), Limit: 1})
	if err != nil {
		return home.String(), err
	}
	info, err := c.infoOf(ctx, row.Account)
	row.Name, row.Change = info.Name, changes[0]
	return home.String(), err
}

// completeEvent asks the cluster that knows what an event lacks, and returns that cluster's name.
func (c *Client) completeEvent(ctx context.Context, row *serverapi.Event, silent []string) (cluster string, err error) {
	if row.Erased != nil {
		return c.completeErasure(ctx, row.Erased, silent)
	}
	if row.Account != nil {
		return c.completeChange(ctx, row.Account, silent)
	}
	p, err := row.StoredPayment()
	if err != nil {
		return "", &Error{Code: CodeInternal, Phase: "read", Message: fmt.Sprintf("row %d: %v", row.Row, err)}
	}
	home, known := c.routes.Shard(shard.Account(p.Parts[0].From))
	if row.TextAt != 0 {
		home = shard.ID(row.TextAt)
	} else if !known {
		return "", nil // the configuration lacks the payer, so there is no cluster to ask
	}
	if slices.Contains(silent, home.String()) {
		return home.String(), ErrUnavailable
	}
	found, err := c.askTransfer(ctx, home, 0, p.ID)
	if err == nil && row.TextAt != 0 {
		row.Text, row.Actor = found.Text, found.Actor
	}
	if err == nil && found.Hold != "" {
		if row.Hold, err = ParseID(found.Hold); err != nil {
			err = &Error{Code: CodeInternal, Phase: "read", Message: fmt.Sprintf("the hold of capture %s: %v", p.ID, err)}
		}
	}
	return home.String(), err
}
