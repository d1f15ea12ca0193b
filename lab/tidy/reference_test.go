package tidy

import (
	"flag"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftbank/api"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/exit"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the generated tables in docs/reference")

const referenceDir = "../../docs/reference/"

// generatedTable matches a table after a comment that says what it is generated from.
var generatedTable = regexp.MustCompile(`(<!-- Generated: ([\w ]+)\..*-->\n\n)(?:\|.*\n)+`)

// TestReference compares the pages on metrics, configuration and errors with the code. With
// -rewrite, it generates their tables. Package httpapi checks what depends on HTTP.
func TestReference(t *testing.T) {
	all := load(t, "../..", func(string, string) {})

	metrics := all.metricRows()
	page := generate(t, "metrics.md", func(prefixes string) string {
		table := "| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n"
		for prefix := range strings.FieldsSeq(prefixes) {
			for _, row := range metrics {
				if strings.HasPrefix(row, "| `"+prefix) {
					table += row + "\n"
				}
			}
		}
		return table
	})
	wantSame(t, "metrics.md", matches(page, "(?m)^(\\| `raftbank_.*)"), metrics)

	page = generate(t, "configuration.md", func(string) string { return storageTable() })
	wantSame(t, "configuration.md", matches(page, "(?m)^\\| `\\[*(?:\\w+\\.)?([a-z_]+)\\]*` \\|"), all.find("internal/config/", `toml:"(\w+)"`))

	page = generate(t, "errors.md", nil)
	var codes []string
	for _, code := range append(all.find("api/error.go", `\bCode\w+ += "(\w+)"`), exit.CodeInterrupted) {
		codes = append(codes, fmt.Sprintf("%d | `%s`", exit.Wrap(&api.Error{Code: code}).Code, code))
	}
	wantSame(t, "errors.md", matches(page, "(?m)^\\| (\\d+ \\| `\\w+`)"), codes)

	_, refusals, _ := strings.Cut(page, "\n## Refusals\n")
	refusals, _, _ = strings.Cut(refusals, "\n## ")
	reasons := append(all.find("api/reason.go", `Reason = "(\w+)"`), all.find("internal/core/ledger/text.go", `\bReason\w+: +"(\w+)"`)...)
	wantSame(t, "errors.md", append(matches(refusals, "(?m)^\\| `(\\w+)` \\|"), "none"), reasons)
}

// generate returns a page with its generated tables made anew, and checks that the file is the same.
func generate(t *testing.T, name string, table func(subject string) string) string {
	t.Helper()
	got, err := os.ReadFile(referenceDir + name)
	if err != nil {
		t.Fatal(err)
	}
	want := generatedTable.ReplaceAllStringFunc(string(got), func(old string) string {
		m := generatedTable.FindStringSubmatch(old)
		return m[1] + table(m[2])
	})
	wantPage(t, name, string(got), want)
	return want
}

// wantPage checks that a page has the wanted text. With -rewrite, it writes that text.
func wantPage(t *testing.T, name, got, want string) {
	t.Helper()
	switch {
	case want == got:
	case *rewrite:
		if err := os.WriteFile(referenceDir+name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date. Run: go test ./lab/tidy -run TestReference -rewrite", name)
	}
}

// wantSame compares what a page lists with what the code has.
func wantSame(t *testing.T, page string, listed, inCode []string) {
	t.Helper()
	for _, name := range inCode {
		if !slices.Contains(listed, name) {
			t.Errorf("%s lacks %s", page, name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(inCode, name) {
			t.Errorf("%s lists %s, which the code does not have", page, name)
		}
	}
}

// matches returns the first group of every match of a pattern.
func matches(text, pattern string) (found []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	return found
}

// find is like matches, but searches the non-test source files whose paths have the given prefix.
func (t *tree) find(prefix, pattern string) (found []string) {
	for _, f := range t.files {
		if !f.test && strings.HasPrefix(f.path, prefix) {
			found = append(found, matches(strings.Join(f.lines, "\n"), pattern)...)
		}
	}
	return found
}

func storageTable() string {
	table := "| Key | Flag | Default | Range | Meaning |\n|---|---|---:|---|---|\n"
	defaults := config.DefaultStorage()
	for _, f := range defaults.Fields() {
		table += fmt.Sprintf("| `%s` | `--%s` | %d | %d to %d | %s |\n", f.Key, f.Flag, *f.Value, f.Min, f.Max, f.Meaning)
	}
	return table
}

// metricCall matches what creates a metric: a constructor of the Prometheus library, or a method of
// the daemon's sheet.
var metricCall = regexp.MustCompile(`^(?:prometheus\.New(Counter|Gauge|Histogram|Summary)(?:Vec|Func)?|s\.(counter|gauge))$`)

// metricRows returns a sorted table row for every metric of the product. It reads the source, because
// no process registers them all. TestMetricsMatchTheDocsAndShowFaults compares the rows with the registry of a running server.
func (t *tree) metricRows() (rows []string) {
	for _, f := range t.files {
		if f.test || isLab(f.dir) {
			continue
		}
		ast.Inspect(f.File, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if m := metricCall.FindStringSubmatch(types.ExprString(call.Fun)); m != nil {
				texts := stringLiterals(call) // the name, the help and the labels
				if m[2] != "" {
					texts[0] = "raftbank_server_" + texts[0]
				}
				labels := slices.Sorted(slices.Values(texts[2:]))
				rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |", texts[0], strings.ToLower(m[1]+m[2]), strings.Join(labels, ", "), texts[1]))
			}
			return true
		})
	}
	slices.Sort(rows)
	return rows
}

// stringLiterals returns the strings in a call's arguments, but not those in further calls or functions.
func stringLiterals(call *ast.CallExpr) (texts []string) {
	ast.Inspect(call, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			return n == call
		case *ast.FuncLit:
			return false
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil && n.Kind == token.STRING {
				texts = append(texts, text)
			}
		}
		return true
	})
	return texts
}
