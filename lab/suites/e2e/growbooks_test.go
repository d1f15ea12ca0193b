//go:build e2e

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// TestBooksSurviveASplit compares what the commands print before and after C1 splits. The new servers
// have built their search indexes as learners.
func TestBooksSurviveASplit(t *testing.T) {
	t.Parallel()
	b := newBank(t)
	for i, accounts := range []string{"1 2", "1 900", "900 901", "901 1500", "1500 902", "902 @fees"} {
		b.want(0, fmt.Sprintf("transfer %s 2 --id order-%d --reference secret-%d", accounts, i, i))
	}
	b.want(0, "account set 900 --metadata crm=secret")
	at := time.Now().UTC()
	day := at.Format(time.DateOnly)
	reads := []string{
		"audit -o json --at " + at.Format(time.RFC3339Nano), "find secret -o csv", "find --account 902 -o csv", "history 901 -o csv",
		fmt.Sprintf("totals --from %s --to %s -o csv", at.AddDate(0, 0, -1).Format(time.DateOnly), day),
		"events --types committed,account_changed -o csv",
	}
	// A position in the events has a part for each cluster.
	read := func(line string) string {
		return regexp.MustCompile(`,[0-9a-f]{32}(\.[0-9a-z-]+)+`).ReplaceAllString(b.want(0, line).Out, "")
	}
	var before []string
	for _, line := range reads {
		before = append(before, read(line))
	}
	position := decode[report.Events](t, b.want(0, "events -o json")).Next

	s, err := b.NextSplit(1)
	b.must(err)
	b.want(0, "grow C1 --prepare --hosts "+process.Hosts(s))
	b.must(b.Start(10, 11, 12))
	b.want(0, "grow C1 --yes")
	for i, line := range reads {
		if after := read(line); after != before[i] || len(after) < 80 {
			t.Errorf("%s printed\n%s\nand now prints\n%s", line, before[i], after)
		}
	}
	b.want(0, "reverse order-2 --id back")
	b.want(3, "refund order-2 1", "refunded in full")
	if events := decode[report.Events](t, b.want(0, "events -o json --after "+position)).Events; len(events) != 1 {
		t.Errorf("after the saved position: %+v", events)
	}

	b.want(0, "datastore --all -o json", "secret")
	b.want(0, "erase --account 900")
	b.want(0, "erase order-0 order-3 order-4 order-5")
	_, err = process.Await(runBound, "all replicas have erased the text", func() (bool, string) {
		rows := b.want(0, "datastore --all -o json").Out
		return !strings.Contains(rows, "secret"), rows
	})
	b.must(err)
}
