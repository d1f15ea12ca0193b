package client

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// search returns the query's filters on metadata, or nil if it has none.
func (q *AccountQuery) search() *serverapi.AccountSearch {
	if q.Text == "" && len(q.Metadata.Map()) == 0 {
		return nil
	}
	return &serverapi.AccountSearch{Text: q.Text, Metadata: q.Metadata.Map()}
}

// checkSearch applies the limits of a search for payments to the filters on metadata.
func (q *AccountQuery) checkSearch() error {
	return (&searchCursor{Filters: serverapi.SearchQuery{Text: q.Text, Metadata: q.Metadata.Map()}}).check()
}

// searchField returns the filters on metadata as a field of a cursor.
func (q *AccountQuery) searchField() string {
	b, _ := json.Marshal(q.search()) // it has only strings
	return base64.RawURLEncoding.EncodeToString(b)
}

// resumeSearch decodes a cursor field that searchField wrote, and copies its filters into q unless
// q sets its own. It reports whether the field is valid.
func (q *AccountQuery) resumeSearch(field string) bool {
	var kept serverapi.AccountSearch
	b, err := base64.RawURLEncoding.DecodeString(field)
	if err != nil || json.Unmarshal(b, &kept) != nil || kept.Text == "" && len(kept.Metadata) == 0 {
		return false
	}
	q.Text = cmp.Or(q.Text, kept.Text)
	if len(q.Metadata.Map()) == 0 {
		q.Metadata = (*Metadata)(&kept.Metadata)
	}
	return true
}

// askFiltered is like askAccounts, for a page or for one name, but also applies q's filters on
// metadata. These need a separate kind of query.
func (c *Client) askFiltered(ctx context.Context, s shard.ID, q *AccountQuery, r query.AccountsArgs) (*serverapi.Accounts, error) {
	search := q.search()
	if search == nil {
		return c.askAccounts(ctx, s, r)
	}
	search.Prefix = r.Prefix
	if len(r.Names) > 0 {
		search.Prefix, search.Exact = r.Names[0], true
	}
	request := query.AccountSearch.With(query.AccountSearchArgs{Query: query.Encode(*search), AccountList: r.AccountList})
	page, err := conn.Query(ctx, c.view, s, 0, request)
	return &page, err
}
