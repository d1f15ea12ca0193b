package errcode

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// find returns the first group of each match in a file of the repository, read without backquotes.
func find(t *testing.T, path, pattern string) (found []string) {
	t.Helper()
	text, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(strings.ReplaceAll(string(text), "`", ""), -1) {
		found = append(found, m[1])
	}
	return found
}

func wantSame(t *testing.T, got, want []string) {
	t.Helper()
	for _, row := range slices.Concat(got, want) {
		if !slices.Contains(got, row) {
			t.Errorf("only the table has %s", row)
		} else if !slices.Contains(want, row) {
			t.Errorf("the table lacks %s", row)
		}
	}
}

func TestEveryCodeHasARow(t *testing.T) {
	neverErrors := []string{"none", "declined", "restored", "moved", "bad_name", "bad_flags", "bad_id"}
	wantSame(t, slices.Concat(
		find(t, "api/reason.go", `Reason = "(\w+)"`),
		find(t, "api/error.go", `CauseHoldNotPlaced +Cause = "(\w+)"`),
		find(t, "internal/core/ledger/text.go", `\bReason\w+: +"(\w+)"`),
		find(t, "internal/frontend/httpapi/problem.go", `^\tcode\w+ += "(\w+)"`),
	), append(Codes(), neverErrors...))
}

func TestReference(t *testing.T) {
	recorded := map[Recorded]string{RecordedNo: "no", RecordedYes: "yes", RecordedInRange: "in range"}
	var want []string
	for code, r := range table {
		switch {
		case r.Final() && r.Status == 422 && r.Applied == AppliedNo:
			want = append(want, code+" | "+recorded[r.Recorded])
		case r.Final() || r.UsesUpID():
			t.Errorf("%s is only in part a final refusal: %+v", code, r)
		default:
			want = append(want, fmt.Sprintf("%s | %d | %s | %s", code, r.Status, r.Applied, r.Retry))
		}
	}
	const row = `^\| (\w+ \| (?:yes|no|in range|\d{3} \| \w+ \| \w+)) \|`
	wantSame(t, find(t, "docs/reference/errors.md", row), want)
}

func TestRetryTableOfTheGuide(t *testing.T) {
	statuses := map[string][]string{}
	for _, r := range table {
		key := r.Retry + " | " + r.Applied
		statuses[key] = append(statuses[key], fmt.Sprint(r.Status))
	}
	var want []string
	for key, list := range statuses {
		slices.Sort(list)
		want = append(want, key+" | "+strings.Join(slices.Compact(list), ", "))
	}
	wantSame(t, find(t, "docs/guide/retries.md", `^\| (\w+ \| \w+ \| \d{3}[\d, ]*) \|`), want)
}
