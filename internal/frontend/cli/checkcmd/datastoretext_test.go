package checkcmd_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"raftbank/api"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/checkcmd"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// revokedAtPageEnd has a revocation whose second row is the first of the newest page.
type revokedAtPageEnd struct{ app.Backend }

func (revokedAtPageEnd) Datastore(_ context.Context, _ int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	rows := make([]api.Entry, 1+checkcmd.DatastorePageRows)
	rows[0] = api.Entry{Kind: "revoke", Text: `all tokens of "sh`, TimeNs: 86400e9}
	rows[1] = api.Entry{Kind: "revoke", Text: `op"`, Later: true}
	rows[2] = api.Entry{Kind: "chart", Text: "time zone"}
	rows[3] = api.Entry{Kind: "chart", Text: "Europe/Berlin", Later: true}
	rows[4] = api.Entry{Kind: "intra", From: "1"}
	rows[5] = api.Entry{Kind: "intra", Text: "an encoded reference", Later: true}
	for i := range rows {
		rows[i].Row = uint64(i)
	}
	if q.Before > 0 {
		rows = rows[:q.Before]
	}
	first := max(len(rows)-q.Limit, 0)
	s := opsapi.ServerDatastore{Server: 1, Shard: 1, Cluster: "C1", Up: true, Entries: rows[first:],
		Total: uint64(len(rows)), Truncated: uint64(first), Next: uint64(first)}
	return opsapi.Datastore{Servers: []opsapi.ServerDatastore{s}}, nil
}

func TestDatastoreHasWholeTextsAndTimes(t *testing.T) {
	rows := clitest.CSVOf(t, clitest.MustRun(t, revokedAtPageEnd{clitest.NewMemBank(t)}, "datastore", "-o", "csv"))
	for i, want := range [][]string{
		{"text", "time"},
		{`all tokens of "shop"`, "1970-01-02T00:00:00.000000000Z"},
		{"time zone: Europe/Berlin", ""},
		{"", ""},
	} {
		if got := rows[i][17:]; !slices.Equal(got, want) {
			t.Errorf("line %d ends with %q, want %q", i+1, got, want)
		}
	}
}

// TestDatastoreOmitsTextOnlyRows checks that the history row which stores a payment's reference is
// not printed as another payment.
func TestDatastoreOmitsTextOnlyRows(t *testing.T) {
	c := clitest.NewBank(t)
	_, text := clitest.RunLine(t, c, "transfer 1 2 99999 --reference rent")
	if _, rows := clitest.RunLine(t, c, "datastore -o csv"); !strings.Contains(rows, ",99999,aborted,") || strings.Contains(rows, ",intra,,") {
		t.Errorf("want the aborted transfer of 99999, and no row for its text alone:\n%s%s", text, rows)
	}
}
