package client

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"strings"
	"time"
	"unicode/utf8"

	"raftbank/internal/client/ownership"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// searchCursor is the content of a SearchQuery.Cursor. It grants no access: it has only filters
// that the caller could set, and a caller's Owner replaces the one in it.
type searchCursor struct {
	Bank    string                `json:"b,omitempty"`
	Owner   string                `json:"o,omitempty"`
	Hold    string                `json:"h,omitempty"`
	Filters serverapi.SearchQuery `json:"f"`
	// Before has the clusters with more to list, and the row below which each continues.
	Before map[shard.ID]uint64 `json:"r"`
	// Splits is how many splits the bank had when Before was written.
	Splits uint `json:"s,omitempty"`
	// A search for refunds continues after LastRefund, and has no Before.
	RefundOf   string       `json:"p,omitempty"`
	LastRefund *refundPlace `json:"l,omitempty"`
	// Amount, Net and Currency are not among the Filters, because only the client applies them.
	Amount   Amount   `json:"a,omitzero"`
	Net      Amount   `json:"n,omitzero"`
	Currency Currency `json:"c,omitempty"`
}

// inherit updates the cursor for the splits since it was written: each child continues where its
// parent stopped. Parent and child then each list the payments of their own accounts.
func (c *searchCursor) inherit(splits []shard.Split) {
	for _, s := range splits[c.Splits:] {
		if row, more := c.Before[s.Parent]; more {
			c.Before[s.Child] = row
		}
	}
	c.Splits = uint(len(splits))
}

// These begin a cursor with a filter on days, declines, an actor, an amount or a net amount. Earlier
// versions refuse such a cursor, and so cannot continue the search without its filter. Other cursors
// begin with "ey", the encoding of {".
const (
	daysPrefix     = "D"
	since050Prefix = "N"
	amountPrefix   = "A"
	netPrefix      = "T"
)

func (c *searchCursor) String() string {
	b, _ := json.Marshal(c) // it has only strings and numbers
	prefix := ""
	if !c.Net.IsZero() {
		prefix = netPrefix
	} else if !c.Amount.IsZero() {
		prefix = amountPrefix
	} else if c.Filters.Declined || c.Filters.Actor != "" {
		prefix = since050Prefix
	} else if c.Filters.Days != nil {
		prefix = daysPrefix
	}
	return prefix + base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

func parseSearchCursor(text string) (c searchCursor, err error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimLeft(text, daysPrefix+since050Prefix+amountPrefix+netPrefix))
	n := len(b) - 4
	if err != nil || n < 0 || binary.LittleEndian.Uint32(b[n:]) != crc32.ChecksumIEEE(b[:n]) || json.Unmarshal(b[:n], &c) != nil ||
		(len(c.Before) == 0) != (c.RefundOf != "" && c.LastRefund != nil) {
		return c, badSearchCursor(text)
	}
	return c, nil
}

func badSearchCursor(text string) error {
	return badQuery("invalid cursor %.40q: pass the value that the previous page of this search returned, unchanged", text)
}

func badQuery(format string, args ...any) error {
	return &Error{Code: CodeUsage, Phase: "read", Message: fmt.Sprintf(format, args...)}
}

func reversedPeriod() error {
	return badQuery("the period ends before it begins: from must not be later than to")
}

// startOf returns the cursor at which a query begins or continues, with its filters.
func (c *Client) startOf(ctx context.Context, q *SearchQuery, holds bool) (at searchCursor, err error) {
	if q.Cursor == "" {
		at.Before = map[shard.ID]uint64{}
		for i := range c.topology.Clusters {
			at.Before[c.topology.Clusters[i].Shard] = 0
		}
	} else if at, err = parseSearchCursor(q.Cursor); err != nil {
		return at, err
	} else if at.Filters.Holds != holds {
		return at, badSearchCursor(q.Cursor)
	}
	if at.Splits > uint(len(c.routes.Splits())) {
		c.view.Refresh(ctx)
		return at, badSearchCursor(q.Cursor)
	}
	at.inherit(c.routes.Splits())
	for id := range at.Before {
		if c.topology.Cluster(id) == nil {
			return at, badSearchCursor(q.Cursor)
		}
	}
	if q.Cursor != "" && q.RefundOf != "" && at.RefundOf == "" {
		return at, badSearchCursor(q.Cursor)
	}
	kept := at.Filters
	at.RefundOf = cmp.Or(q.RefundOf, at.RefundOf)
	at.Owner, at.Hold = cmp.Or(q.Owner, at.Owner), cmp.Or(q.Hold, at.Hold)
	at.Amount = cmp.Or(q.Amount, at.Amount)
	at.Net = cmp.Or(q.Net, at.Net)
	at.Currency = cmp.Or(q.Currency, at.Currency)
	at.Filters = serverapi.SearchQuery{
		Text: cmp.Or(q.Text, kept.Text), Reference: cmp.Or(q.Reference, kept.Reference), Metadata: q.Metadata,
		Account: cmp.Or(uint64(q.Account), kept.Account), Holds: holds, Declined: q.Declined || kept.Declined,
		FromNs: cmp.Or(boundNs(q.From), kept.FromNs), ToNs: cmp.Or(boundNs(q.To), kept.ToNs),
		Actor: cmp.Or(q.Actor, kept.Actor),
	}
	if at.Filters.Days, err = searchDays(q, kept.Days); err != nil {
		return at, err
	}
	if len(q.Metadata) == 0 {
		at.Filters.Metadata = kept.Metadata
	}
	if q.Limit < 0 || q.Limit > MaxSearchLimit {
		return at, badQuery("the limit is %d, but must be between 1 and %d", q.Limit, MaxSearchLimit)
	}
	if err := at.check(); err != nil {
		return at, err
	}
	if at.byAmount() {
		at.Currency, err = c.amountCurrency(ctx, at.Currency, Account(at.Filters.Account), at.Owner)
	}
	return at, err
}

// boundNs returns a bound of a period in Unix nanoseconds, or 0 if there is none. Times that do not
// fit become the earliest or latest that does.
func boundNs(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return int64(max(t.Sub(time.Unix(0, 0)), 1))
}

func (c *searchCursor) check() error {
	f, metadataBytes := &c.Filters, 0
	valid := utf8.ValidString(f.Text) && utf8.ValidString(f.Reference)
	for key, value := range f.Metadata {
		metadataBytes += len(key) + len(value)
		valid = valid && utf8.ValidString(key) && utf8.ValidString(value)
	}
	switch length := max(utf8.RuneCountInString(f.Text), utf8.RuneCountInString(f.Reference)); {
	case !valid:
		return badQuery("the search text is not valid UTF-8")
	case length > MaxSearchText:
		return badQuery("the search text has %d characters; the limit is %d", length, MaxSearchText)
	case len(f.Metadata) > MaxSearchMetadata:
		return badQuery("the search has %d metadata pairs; the limit is %d", len(f.Metadata), MaxSearchMetadata)
	case metadataBytes > MaxNote:
		return badQuery("the metadata to search for takes %d bytes; the limit is %d", metadataBytes, MaxNote)
	case f.ToNs != 0 && f.FromNs > f.ToNs:
		return reversedPeriod()
	case f.Actor != "" && ledger.CheckCaller(f.Actor) != nil:
		return badQuery("%v", ledger.CheckCaller(f.Actor))
	case f.Actor != "" && c.Owner != "":
		return badQuery("a search cannot select both an actor and an owner, because owners see no actors; select an account instead of the owner")
	case f.DeclinedTransfers() && (c.Hold != "" || c.RefundOf != ""):
		return badQuery("a search for declined transfers cannot select the captures of a hold or the refunds of a payment")
	case f.DeclinedTransfers() && f.Days != nil:
		return badQuery("declined transfers do not count on any day: select them by the time when they were declined")
	case f.Holds && c.Hold != "":
		return badQuery("a search for holds cannot select the captures of a hold")
	case f.Holds && f.Days != nil:
		return badQuery("holds have no effective date: select them by the time when they were placed")
	}
	return c.checkAmount()
}

// serverQuery completes a cursor's filters with what the clusters cannot look up themselves.
func (c *Client) serverQuery(ctx context.Context, at *searchCursor) (q serverapi.SearchQuery, err error) {
	q = at.Filters
	if q.Days, err = c.Books().withTimes(ctx, q.Days); err != nil {
		return q, err
	}
	if home, ok := c.routes.Shard(shard.Account(q.Account)); ok && q.Declined && q.Holds { // no other cluster lists them
		maps.DeleteFunc(at.Before, func(id shard.ID, _ uint64) bool { return id != home })
	}
	if at.Owner != "" {
		q.Series = shard.SeriesOf(at.Owner)
		if q.Accounts, err = c.ownerAccounts(ctx, at.Owner, serverapi.MaxSearchAccounts); err != nil {
			return q, err
		}
		if len(q.Accounts) == 0 {
			clear(at.Before)
		} else if len(q.Accounts) > serverapi.MaxSearchAccounts {
			q.Accounts = nil // filter the hits of the whole series by name instead
		}
	}
	if at.Hold != "" {
		h, err := c.searchedHold(ctx, at.Owner, at.Hold, 0)
		if errors.Is(err, ErrHoldAmbiguous) && q.Account != 0 {
			h, err = c.searchedHold(ctx, at.Owner, at.Hold, Account(q.Account))
		}
		if errors.Is(err, ErrNoHold) { // that error has the key, which the caller may never have seen
			err = &Error{Code: CodeRefused, Reason: ReasonNoHold, Phase: "route", Message: "there is no hold " + at.Hold}
		}
		if err != nil {
			return q, err
		}
		q.Hold, q.HoldPayer = h.Row+1, uint64(h.Payer())
		q.HoldID = h.ID
		q.Account = cmp.Or(q.Account, q.HoldPayer)                                             // which the index can look up
		if home, ok := c.routes.Shard(shard.Account(q.HoldPayer)); ok && !h.Payer().OfBank() { // no other cluster lists its captures
			maps.DeleteFunc(at.Before, func(id shard.ID, _ uint64) bool { return id != home })
		}
	}
	kind, text := "transfer", strings.TrimSpace(q.Text)
	if q.Holds {
		kind = "hold"
	}
	if id, err := TextID(kind, at.Owner, text); err == nil {
		q.IDs = append(q.IDs, id.String())
		if key, differs := ownership.AsKey(text, id); differs {
			q.IDs = append(q.IDs, key.String())
		}
	}
	return q, nil
}

// ownerAccounts returns the numbers of an owner's accounts. It stops once it has more than limit.
func (c *Client) ownerAccounts(ctx context.Context, owner string, limit int) (numbers []uint64, err error) {
	infos, err := c.ownerInfos(ctx, owner, limit)
	for i := range infos {
		numbers = append(numbers, uint64(infos[i].Number()))
	}
	return numbers, err
}

// ownerInfos looks up an owner's accounts, without their metadata. It stops once it has more than
// limit.
func (c *Client) ownerInfos(ctx context.Context, owner string, limit int) (all []AccountInfo, err error) {
	if !shard.IsOwner(owner) {
		return nil, badQuery("invalid owner %.100q: an owner is the part of an account's name before the first colon", owner)
	}
	for q := (AccountQuery{Owner: owner}); ; {
		infos, next, err := pageWithCurrentTable(c, func(c *Client) ([]AccountInfo, string, error) {
			return c.listByName(ctx, q, false)
		})
		all = append(all, infos...)
		q.After = next
		if err != nil || next == "" || len(all) > limit {
			return all, err
		}
	}
}

// searchedHold returns the hold that an owner names by its id or key. from is as in HoldQuery.
func (c *Client) searchedHold(ctx context.Context, owner, text string, from Account) (HoldInfo, error) {
	own, err := TextID("hold", owner, text)
	if err != nil {
		return HoldInfo{}, err
	}
	v := c.viewer(owner)
	visible := func(h HoldInfo) (bool, error) { return v.SeesHold(ctx, h, own) }
	h, _, err := v.FindHold(text, own, func(id ID) (HoldInfo, error) {
		return c.SelectHold(ctx, HoldQuery{ID: id, From: from, Visible: visible})
	})
	return h, err
}
