//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestScreensAgreeWithThemselves pipes a script into a demo of 9,000 accounts.
func TestScreensAgreeWithThemselves(t *testing.T) {
	const pairs = 25
	course := filepath.Join(t.TempDir(), "course.csv")
	text := "Set Number,Commands,Live Nodes\n1,\"(6001, 9000, 1)\",\"[n1, n2, n3, n4, n5, n6, n7, n8, n9]\"\n,F(n9),\n"
	if err := os.WriteFile(course, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var script strings.Builder
	for account := 1; account <= pairs; account++ {
		fmt.Fprintf(&script, "Transfer %d %d 3\nPrintBalance %[1]d\n", account, 3000+account)
	}
	script.WriteString("Transfer 1 2 99\nFileTransfer " + course + "\nPrintDatastore --limit 3\n")
	o := command(t, script.String(), "demo", "--acts=false", "--accounts", "9000")
	want(t, o, 0, "/#/consensus", "1 committed", "killed server 9", "C2: servers 4, 5 and 6 agree", "server 9 did not answer", "The index is")
	if rows := regexp.MustCompile(`(?m)(leader|follower) .* 7 +7 +0 +0$`).FindAllString(o.Out, -1); len(rows) != 3*pairs {
		t.Errorf("%d of %d replicas show the new balance\n%s", len(rows), 3*pairs, o)
	}
	if headers := slices.Compact(regexp.MustCompile(`(?m)^  index .* outcome`).FindAllString(o.Out, -1)); len(headers) != 1 {
		t.Errorf("the servers' tables have different layouts: %q", headers)
	}
	for _, word := range []string{"ignored", "skipped", "scrub"} {
		if strings.Contains(o.Out+o.Err, word) {
			t.Errorf("the output says %q\n%s", word, o)
		}
	}
}
