package checkcmd_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/checkcmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// oddServer is a bank in which one server of C1 is behind or has diverged.
type oddServer struct {
	app.Backend
	server    int
	rows      uint64    // it has applied only so many rows; 0 means all
	catchesUp time.Time // from then on it has all rows; zero means never
	wrongRow  uint64    // it has another amount in this row; 0 means none
}

func (b oddServer) Datastore(ctx context.Context, server int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	v, err := b.Backend.Datastore(ctx, server, q)
	i := slices.IndexFunc(v.Servers, func(s opsapi.ServerDatastore) bool { return s.Server == b.server })
	if i < 0 {
		return v, err
	}
	behind := b.rows != 0 && (b.catchesUp.IsZero() || time.Now().Before(b.catchesUp))
	if behind && (q.Before == 0 || q.Before > b.rows) {
		q.Before = b.rows
		older, err := b.Backend.Datastore(ctx, b.server, q)
		if err != nil {
			return v, err
		}
		v.Servers[i] = older.Servers[0]
	}
	for j, x := range v.Servers[i].Entries {
		if b.wrongRow != 0 && x.Row == b.wrongRow {
			v.Servers[i].Entries[j].Amount = "666"
		}
	}
	return v, err
}

// deposit pays 1, 2 and so on up to count to an account. Each payment has further rows of text.
func deposit(t *testing.T, b app.Backend, account, count int) {
	for amount := 1; amount <= count; amount++ {
		clitest.MustRun(t, b, "transfer", "@world", fmt.Sprint(account), fmt.Sprint(amount), "--reference", strings.Repeat("rent ", 27))
	}
}

// screen returns what datastore prints on a terminal of 80 columns.
func screen(t *testing.T, b app.Backend, args string) string {
	t.Helper()
	code, out, errs := clitest.Run(b, "", nil, strings.Fields("datastore -o table "+args)...)
	require.Equal(t, exit.OK, code, errs)
	return out
}

// transfersOn returns the amount and the marks of each committed transfer within a cluster.
func transfersOn(screen string) (rows []string) {
	for line := range strings.Lines(screen) {
		cells := strings.Fields(line)
		if slices.Contains(cells, "intra") {
			outcome := slices.Index(cells, "committed")
			rows = append(rows, strings.Join(slices.Delete(cells, outcome, outcome+1)[outcome-1:], " "))
		}
	}
	return rows
}

// rowsOfC1 returns the length of the history of C1.
func rowsOfC1(t *testing.T, b app.Backend) uint64 {
	v, err := b.Datastore(t.Context(), 1, opsapi.DatastoreQuery{Limit: 1})
	require.NoError(t, err)
	return v.Servers[0].Total
}

func TestNineServersFitOneScreen(t *testing.T) {
	b := clitest.NewMemBank(t)
	for _, account := range []int{1, 1001, 2001} {
		deposit(t, b, account, 12)
	}
	clitest.RunLine(t, b, "transfer 1002 2002 99") // its reason is the widest cell

	lines := slices.Collect(strings.Lines(screen(t, b, "")))
	require.LessOrEqual(t, len(lines), 50)
	for _, line := range lines {
		require.LessOrEqual(t, output.TextWidth(line), 80, line)
	}
	require.Contains(t, lines[1], "index  term")
	verdicts := []string{"  C1: servers 1, 2 and 3 agree\n", "  C2: servers 4, 5 and 6 agree\n", "  C3: servers 7, 8 and 9 agree\n"}
	require.Equal(t, verdicts, lines[len(lines)-3:])
}

func TestDatastoreTableCountsWhatItShows(t *testing.T) {
	b := clitest.NewMemBank(t)
	deposit(t, b, 1, 5)

	out := screen(t, b, "--server 1 --limit 3")
	require.Contains(t, out, "server 1 of C1: the newest 3 rows (--all shows the rest)\n")
	require.Equal(t, []string{"3", "4", "5"}, transfersOn(out))

	// The genesis row comes before the five transfers.
	require.Contains(t, screen(t, b, "--server 1"), "server 1 of C1: 6 rows\n")
	require.Contains(t, screen(t, b, "--server 1 --limit 6"), "server 1 of C1: 6 rows\n")
}

func TestDatastoreSaysWhetherServersAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := clitest.NewMemBank(t)
		deposit(t, b, 1, 40)
		last := rowsOfC1(t, b)
		deposit(t, b, 1, 1)
		for _, c := range []struct {
			name    string
			odd     oddServer
			want    []string
			verdict string
		}{
			{"one heartbeat behind", oddServer{server: 3, rows: last, catchesUp: time.Now().Add(50 * time.Millisecond)},
				[]string{"40 ✓ ✓ ✓", "1 ✓ ✓ ✓"}, "servers 1, 2 and 3 agree\n"},
			{"one transfer behind", oddServer{server: 3, rows: last},
				[]string{"40 ✓ ✓ ✓", "1 ✓ ✓ behind"}, "servers 1 and 2 agree; the newest rows have not reached server 3 yet\n"},
			{"more than a page behind", oddServer{server: 1, rows: 1},
				[]string{"40 behind ✓ ✓", "1 behind ✓ ✓"}, "servers 2 and 3 agree; the newest rows have not reached server 1 yet\n"},
			{"the first server has diverged", oddServer{server: 1, wrongRow: last},
				[]string{"40 ✓ ✓ ✓", "1 DIFFERS ✓ ✓"}, "the servers DISAGREE at index"},
		} {
			c.odd.Backend = b
			out := screen(t, c.odd, "C1 --limit 2")
			require.Equal(t, c.want, transfersOn(out), c.name)
			require.Contains(t, out, "C1: "+c.verdict, c.name)
		}
	})
}

func TestDatastoreTableComparesEveryPage(t *testing.T) {
	b := clitest.NewMemBank(t)
	first := rowsOfC1(t, b)
	const count = 600
	var file strings.Builder
	var want []string
	for amount := 1; amount <= count; amount++ {
		fmt.Fprintf(&file, "@world,1,%d,%s\n", amount, strings.Repeat("rent ", 27))
		want = append(want, fmt.Sprintf("%d ✓ ✓ ✓", amount))
	}
	clitest.MustRun(t, b, "file-transfer", clitest.NewFile(t, "rent.csv", "from,to,amount,reference\n"+file.String()), "--concurrency", "1")
	require.Greater(t, rowsOfC1(t, b), uint64(checkcmd.DatastorePageRows))

	require.Equal(t, want, transfersOn(screen(t, b, "--all")))
	require.Equal(t, want, transfersOn(screen(t, b, "--all --account 1")))
	require.Equal(t, want[10:], transfersOn(screen(t, b, "--limit 590")))

	// A difference on the oldest page is found.
	require.Contains(t, screen(t, oddServer{Backend: b, server: 2, wrongRow: first}, "--all"), "C1: the servers DISAGREE")
}
