package checkcmd_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/checkcmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// pagedBank checks that an export prints while it reads, and can fail part way.
type pagedBank struct {
	clitest.StaysOpen
	out           *bytes.Buffer
	calls, failAt int
	unbounded     bool // a query asked for more than a page
	printedEarly  bool // output was written before a query
}

func (b *pagedBank) call() error {
	b.printedEarly = b.printedEarly || b.out.Len() > 0
	if b.calls++; b.calls == b.failAt {
		return clitest.NoServer(1)
	}
	return nil
}

func (b *pagedBank) Datastore(ctx context.Context, server int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	b.unbounded = b.unbounded || q.Limit == 0 || q.Limit > checkcmd.DatastorePageRows
	if err := b.call(); err != nil {
		return opsapi.Datastore{}, err
	}
	return b.Backend.Datastore(ctx, server, q)
}

func (b *pagedBank) History(ctx context.Context, a client.Account, o client.HistoryOptions) (client.History, error) {
	if err := b.call(); err != nil {
		return client.History{}, err
	}
	return b.Backend.History(ctx, a, o)
}

func (b *pagedBank) run(t *testing.T, line string) int {
	b.out = &bytes.Buffer{}
	a := app.New(nil, b.out, &bytes.Buffer{})
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }
	return cli.Run(t.Context(), a, strings.Fields(line))
}

// longHistory is a bank whose server 1 has 9,000 rows, of which two thirds involve account 1.
type longHistory struct{ *clitest.MemBank }

func (longHistory) Datastore(_ context.Context, _ int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	s := opsapi.ServerDatastore{Server: 1, Shard: 1, Cluster: "C1", Up: true, Entries: []api.Entry{}}
	end := uint64(9000)
	if q.Before != 0 {
		end = q.Before
	}
	for row := end; row > q.From; row-- {
		if len(s.Entries) == q.Limit && q.Limit > 0 {
			s.Next = row
			if q.Account == "" {
				s.Truncated, s.Total, s.FirstIndex = row-q.From, end-q.From, q.From
			}
			break
		}
		if from := fmt.Sprint(1 + row%3/2); q.Account == "" || q.Account == from {
			s.Entries = append(s.Entries, api.Entry{Row: row - 1, Index: row - 1, From: from, To: "9", Amount: "1"})
			s.Total, s.FirstIndex = s.Total+1, row-1
		}
	}
	slices.Reverse(s.Entries)
	return opsapi.Datastore{Servers: []opsapi.ServerDatastore{s}}, nil
}

func (longHistory) History(_ context.Context, _ client.Account, o client.HistoryOptions) (client.History, error) {
	return client.History{Lines: make([]client.HistoryLine, o.Limit), Next: o.Cursor + "x"}, nil
}

func TestDatastoreIsPrintedPageByPage(t *testing.T) {
	long := longHistory{clitest.NewMemBank(t)}
	for flags, q := range map[string]opsapi.DatastoreQuery{
		"--all": {}, "--limit 7000": {Limit: 7000}, "--all --from 100": {From: 100},
		"--all --account 1": {Account: "1"}, "--limit 5000 --account 1": {Limit: 5000, Account: "1"},
	} {
		b := &pagedBank{Backend: long}
		code := b.run(t, "datastore --server 1 -o json "+flags)
		var got opsapi.Datastore
		err := json.Unmarshal(b.out.Bytes(), &got)
		want, _ := long.Datastore(t.Context(), 1, q)

		// All rows arrive, and are read and printed page by page.
		require.NoError(t, err, flags)
		require.Equal(t, exit.OK, code, flags)
		require.False(t, b.unbounded, flags)
		require.True(t, b.printedEarly, flags)
		require.Equal(t, want, got, flags)
	}
}

func TestFailedExportIsMarkedIncomplete(t *testing.T) {
	for _, line := range []string{"datastore --server 1 --all", "history 1 --limit 100000"} {
		b := &pagedBank{Backend: longHistory{clitest.NewMemBank(t)}, failAt: 4}
		code := b.run(t, line+" -o json")

		// The output is valid JSON, with an error after the first rows.
		var got struct{ Error *client.Error }
		err := json.Unmarshal(b.out.Bytes(), &got)
		require.NoError(t, err, line)
		require.Equal(t, exit.Unavailable, code, line)
		require.NotNil(t, got.Error, line)
		require.True(t, b.printedEarly, line)
	}
}
