package client

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"raftbank/internal/core/shard"
)

// A cursor is the servers' position followed by the filters of the request, so that a caller who
// passes only the cursor continues the same list. Without filters it is the position alone.
// Filters that the next request sets take precedence.
// Cursors grant no access: a caller could set the same filters directly.

// cursorAt returns the cursor POSITION.FROM.TO.CLUSTER.CURRENCY of a statement. A position never
// contains a dot, and may follow postedPrefix.
func (o *HistoryOptions) cursorAt(a Account, position string) string {
	if position == "" {
		return ""
	}
	if o.Posted {
		position = postedPrefix + position
	}
	fields := []string{position, formatInstant(o.From), formatInstant(o.To), "", ""}
	if a.OfBank() {
		fields[3], fields[4] = strconv.Itoa(o.Cluster), string(o.Currency)
	}
	if strings.Join(fields, "") == position {
		return position
	}
	return strings.Join(fields, ".") + cursorEnd
}

// cursorEnd closes a statement's cursor, so that one that was truncated is refused.
const cursorEnd = ".0"

// resume moves the filters from o.Cursor into the options. Error: *Error, refused.
func (o *HistoryOptions) resume() error {
	if rest, ok := strings.CutPrefix(o.Cursor, postedPrefix); ok && rest != "" {
		o.Cursor, o.Posted = rest, true
	}
	if !strings.Contains(o.Cursor, ".") {
		return nil
	}
	text, whole := strings.CutSuffix(o.Cursor, cursorEnd)
	fields := strings.SplitN(text, ".", 6)
	if !whole || len(fields) != 5 || fields[0] == "" {
		return badCursor(o.Cursor)
	}
	from, badFrom := parseInstant(fields[1])
	to, badTo := parseInstant(fields[2])
	cluster, badCluster := strconv.Atoi(cmp.Or(fields[3], "0"))
	currency, badCurrency := ParseCurrency(fields[4])
	if cmp.Or(badFrom, badTo, badCluster, badCurrency) != nil {
		return badCursor(o.Cursor)
	}
	if o.From.IsZero() {
		o.From = from
	}
	if o.To.IsZero() {
		o.To = to
	}
	o.Cursor, o.Cluster, o.Currency = fields[0], cmp.Or(o.Cluster, cluster), cmp.Or(o.Currency, currency)
	return nil
}

// formatInstant writes seconds and nanoseconds separately, because a bound such as the year 9999
// does not fit into UnixNano.
func formatInstant(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return fmt.Sprintf("%d_%d", t.Unix(), t.Nanosecond())
}

func parseInstant(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	first, second, _ := strings.Cut(text, "_")
	seconds, badSeconds := strconv.ParseInt(first, 10, 64)
	nanoseconds, badNanoseconds := strconv.ParseInt(second, 10, 32)
	return time.Unix(seconds, nanoseconds), cmp.Or(badSeconds, badNanoseconds)
}

// cursorAt returns the cursor NAME,OWNER,PREFIX of a list of accounts. It appends ,CURRENCY,STATE
// if either is set, and ,SEARCH for filters on metadata.
// The owner and the prefix are both prefixes of the name, so the cursor stores only their lengths.
func (q *AccountQuery) cursorAt(name string) string {
	switch {
	case name == "":
	case q.Overdrawn:
		rest := *q
		rest.Overdrawn = false
		return rest.cursorAt(name) + overdrawnMark
	case q.search() != nil:
		return fmt.Sprintf("%s,%d,%d,%s,%s,%s", name, len(q.Owner), len(q.Prefix), q.Currency, q.State, q.searchField())
	case q.Currency != "" || q.State != "":
		return fmt.Sprintf("%s,%d,%d,%s,%s", name, len(q.Owner), len(q.Prefix), q.Currency, q.State)
	case q.Owner != "" || q.Prefix != "":
		return fmt.Sprintf("%s,%d,%d", name, len(q.Owner), len(q.Prefix))
	}
	return name
}

// overdrawnMark ends the cursor of a list of overdrawn accounts.
const overdrawnMark = ",overdrawn"

func (q *AccountQuery) resumeOverdrawn() {
	if rest, ok := strings.CutSuffix(q.After, overdrawnMark); ok {
		q.After = rest
		q.Overdrawn = true
	}
}

// resume moves the filters from q.After into the query. Error: *Error, refused.
func (q *AccountQuery) resume() error {
	q.resumeOverdrawn()
	fields := strings.SplitN(q.After, ",", 6)
	switch len(fields) {
	case 1:
		return nil
	case 3:
		fields = append(fields, "", "")
	case 2, 4:
		return badCursor(q.After)
	case 6:
		if !q.resumeSearch(fields[5]) {
			return badCursor(q.After)
		}
	}
	name, state := fields[0], AccountState(fields[4])
	owner, badOwner := strconv.ParseUint(fields[1], 10, 8)
	prefix, badPrefix := strconv.ParseUint(fields[2], 10, 8)
	currency, badCurrency := ParseCurrency(fields[3])
	_, badState := parseState(cmp.Or(state, AccountOpen), "read")
	if cmp.Or(badOwner, badPrefix, badCurrency, badState, shard.CheckName(name)) != nil || int(max(owner, prefix)) > len(name) {
		return badCursor(q.After)
	}
	q.After, q.Owner, q.Prefix = name, cmp.Or(q.Owner, name[:owner]), cmp.Or(q.Prefix, name[:prefix])
	q.Currency, q.State = cmp.Or(q.Currency, currency), cmp.Or(q.State, state)
	return nil
}

func badCursor(text string) error {
	return &Error{Code: CodeRefused, Phase: "read", Message: fmt.Sprintf("invalid cursor %.100q: pass the value that the previous page returned, unchanged", text)}
}
