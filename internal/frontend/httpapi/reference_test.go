package httpapi

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// tableRows returns the rows of the tables in docs/reference/http.md that match a pattern, as far as they
// match, without backquotes and sorted.
func tableRows(t *testing.T, pattern string) []string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/reference/http.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^"+pattern).FindAllString(strings.ReplaceAll(string(page), "`", ""), -1)
	slices.Sort(rows)
	return rows
}

func wantRows(t *testing.T, got, want []string) {
	t.Helper()
	for _, row := range want {
		if !slices.Contains(got, row) {
			t.Errorf("docs/reference/http.md lacks the row %s", row)
		}
	}
	for _, row := range got {
		if !slices.Contains(want, row) {
			t.Errorf("docs/reference/http.md has a row that the code does not: %s", row)
		}
	}
}

// TestReferenceRoutes compares the routes of docs/reference/http.md, and who may use them, with the code.
func TestReferenceRoutes(t *testing.T) {
	undocumented := regexp.MustCompile(`^/$| /(\{\$\}|console|demo|healthz)`) // the console's, and deprecated ones
	var want []string
	for pattern, need := range rights {
		if undocumented.MatchString(pattern) {
			continue
		}
		owner := "no"
		if forOwners[pattern] || need == open {
			owner = "yes"
		}
		if need == open {
			need = "none"
		}
		want = append(want, fmt.Sprintf("| %s | %s | %s |", pattern, string(need), owner))
	}
	wantRows(t, tableRows(t, `\| [A-Z]+ /\S* \| \w+ \| \w+ \|`), want)
}

// TestReferenceErrors compares the error codes of docs/reference/http.md with the code.
func TestReferenceErrors(t *testing.T) {
	var want []string
	named := tableRows(t, `\| \w+ \|`)
	for code, m := range meanings {
		if m.Status != 422 || m.Applied != appliedNo || m.Retry != retryNew {
			want = append(want, fmt.Sprintf("| %s | %d | %s | %s |", code, m.Status, m.Applied, m.Retry))
		} else if !slices.Contains(named, "| "+code+" |") {
			t.Errorf("docs/reference/http.md lacks the refusal %s", code)
		}
	}
	wantRows(t, tableRows(t, `\| \w+ \| \d{3} \| \w+ \| \w+ \|`), want)
}
