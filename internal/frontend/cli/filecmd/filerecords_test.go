package filecmd_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/query"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// A file that one release has paid or imported must be recognized by the next, or it is paid twice.
// testdata/filerecords.txt has what release 0.3.0 stores for these commands. Never regenerate it.
func TestFilesKeepTheirIDsAndRecords(t *testing.T) {
	const (
		accounts = "name,currency,balance,credit line,state\nann:eur,EUR,100.00,,\nbob:eur,EUR,-2.50,5,\n" +
			"carl:eur,EUR,0,,\ndora:eur,EUR,1,,frozen\n@fees,EUR,3,,\n7,,25,4,\n1007,,3,,\n"
		numbers  = "# by place\n1,2,3\n\n2,1001,4\n3,4,11\n5,5,1\n"
		named    = "from,to,amount,reference,date\nann:eur,bob:eur,12.50,Rent,2020-05-01\nann:eur,eve:eur,1,,\n@world,@fees,2 CHF,,\n"
		withIDs  = "id,from,to,amount\n007,ann:eur,bob:eur,1\ninv-8,ann:eur,@fees,2\n"
		terms    = "from,to,amount,effective_date,overdraw\nbob:eur,ann:eur,500,2020-01-15,true\n"
		toCarl   = "ann:eur,carl:eur,5\n"
		fromCarl = "carl:eur,ann:eur,5\n"
	)
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c := withoutLineIDs{clitest.ClientOf(t, served)}
	want, err := os.ReadFile("testdata/filerecords.txt")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	newRecords(t, served, seen, string(want))
	var got strings.Builder
	for _, step := range [][2]string{
		{"account import FILE", accounts},
		{"account import FILE", accounts},
		{"file-transfer FILE --batch may --rejected REST", numbers},
		{"file-transfer FILE --batch 01j9zq6x3k4m8n2p5r7t9v1w3y", named},
		{"file-transfer FILE --batch own", withIDs},
		{"file-transfer FILE --batch global --global-ids", withIDs},
		{"reverse --file FILE --batch may", numbers},
		{"reverse --file FILE --batch own --reference Mistake --effective-date 2020-02-01", withIDs},
		{"reverse --file FILE --batch global --global-ids", withIDs},
		{"file-transfer FILE --batch terms", terms},
		{"file-transfer FILE --batch there", toCarl},
		{"file-transfer FILE --batch back", fromCarl},
		{"reverse --file FILE --batch there", toCarl}, // refused, so the next attempt has another id
		{"reverse --file FILE --batch there --overdraw", toCarl},
	} {
		paths := strings.NewReplacer("FILE", clitest.NewFile(t, "pay.csv", step[1]), "REST", filepath.Join(t.TempDir(), "rest.csv"))
		line := paths.Replace(step[0])
		if strings.HasPrefix(line, "file-transfer") { // that release had these defaults
			line += " --fail-on-abort=false --again"
		}
		if step[0] == "file-transfer FILE --batch own" {
			beginWithOwnIDs(t, c, "own")
		}
		code, out := clitest.RunLine(t, c, line)
		t.Logf("%s\n%s", step[0], out)
		fmt.Fprintf(&got, "%s: exit %d\n%s", step[0], code, newRecords(t, served, seen, string(want)))
	}
	if got.String() != string(want) {
		t.Errorf("the records differ from testdata/filerecords.txt:\n%s", &got)
	}
}

// withoutLineIDs sends lines as releases up to 0.11.0 did. The reversals must still recognize them.
type withoutLineIDs struct{ app.Backend }

func (b withoutLineIDs) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	delete(t.Note.Metadata, "line_id")
	return b.Backend.Transfer(ctx, t)
}

// newRecords lists the id and the digest of every stored record that has not been seen, sorted. It
// leaves out the cancelled ids that are not in want, because later releases write more markers.
func newRecords(t *testing.T, served *sessiontest.Bank, seen map[string]bool, want string) string {
	var lines []string
	for _, cluster := range served.Topology.Clusters {
		header := wire.Header{Request: 1, Shard: cluster.Shard, Placement: served.Topology.Version()}
		reply, err := clienthook.Ask(t.Context(), cluster.Servers[0].Addr, query.Rows.With(query.RowsArgs{Limit: 1000}).Message(header, false))
		if err != nil {
			t.Fatal(err)
		}
		for raw := range slices.Chunk(reply.Body, ledger.RowSize) {
			var row ledger.Row
			if err := row.Decode(raw); err != nil {
				t.Fatal(err)
			}
			line := fmt.Sprintf("  %s %x\n", client.ID(row.Record.ID()), sha256.Sum256(row.Record[:]))
			isNewMarker := row.Reason == ledger.ReasonCancelled && !strings.Contains(want, line)
			if !seen[line] && !isNewMarker {
				seen[line] = true
				lines = append(lines, line)
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
