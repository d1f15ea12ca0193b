package httpapi

import (
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const referenceDir = "../../../docs/reference/"

func referencePage(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile(referenceDir + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// tableRows returns the rows of a page's tables that match a pattern, as far as they match, without
// backquotes and sorted.
func tableRows(page, pattern string) []string {
	rows := regexp.MustCompile("(?m)^"+pattern).FindAllString(strings.ReplaceAll(page, "`", ""), -1)
	slices.Sort(rows)
	return rows
}

func wantRows(t *testing.T, got, want []string) {
	t.Helper()
	for _, row := range want {
		if !slices.Contains(got, row) {
			t.Errorf("the page lacks the row %s", row)
		}
	}
	for _, row := range got {
		if !slices.Contains(want, row) {
			t.Errorf("the page has a row that the code does not: %s", row)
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
	wantRows(t, tableRows(referencePage(t, "http.md"), `\| [A-Z]+ /\S* \| [\w ]+ \| \w+ \|`), want)
}

// TestReferenceDescriptions checks that the routes in docs/reference/http.md are described as in the
// OpenAPI document. With -rewrite, it generates the descriptions.
func TestReferenceDescriptions(t *testing.T) {
	doc, got := servedDocument(t), referencePage(t, "http.md")
	route := regexp.MustCompile("(?m)^(\\| `([A-Z]+) (/\\S*)` \\|[^|]+\\|[^|]+\\|).*")
	want := route.ReplaceAllStringFunc(got, func(row string) string {
		m := route.FindStringSubmatch(row)
		if op := doc.at("paths", m[3], strings.ToLower(m[2])); op != nil {
			return m[1] + " " + describeOperation(doc, op) + " |"
		}
		return row
	})
	switch {
	case got == want:
	case *rewrite:
		if err := os.WriteFile(referenceDir+"http.md", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Error("docs/reference/http.md is out of date. Run: go test ./internal/frontend/httpapi -run TestReference -rewrite")
	}
}

// describeOperation returns an operation's summary, its query parameters and the fields of its body.
func describeOperation(doc, op object) string {
	var query, required, optional []string
	parameters, _ := op["parameters"].([]any)
	for _, p := range parameters {
		if p := object(p.(map[string]any)); p["in"] == "query" {
			query = append(query, describeParameter(p))
		}
	}
	ref, _ := op.at("requestBody", "content", jsonContentType, "schema")["$ref"].(string)
	body := doc.at("components", "schemas", path.Base(ref))
	needed, _ := body["required"].([]any)
	for _, name := range slices.Sorted(maps.Keys(body.at("properties"))) {
		if slices.Contains(needed, any(name)) {
			required = append(required, "**`"+name+"`**")
		} else {
			optional = append(optional, "`"+name+"`")
		}
	}
	text := fmt.Sprint(op["summary"], ".")
	if fields := slices.Concat(required, optional); len(fields) > 0 {
		text += " Body: " + strings.Join(fields, ", ") + "."
	}
	if len(query) > 0 {
		text += " Query: " + strings.Join(query, ", ") + "."
	}
	if strings.Contains(fmt.Sprint(op["description"]), "format=csv") {
		text += " Exportable."
	}
	return text
}

func describeParameter(p object) string {
	text, schema := fmt.Sprintf("`%s`", p["name"]), p.at("schema")
	if p["style"] == "deepObject" {
		text = fmt.Sprintf("`%s[KEY]`", p["name"])
	}
	if p["required"] == true {
		text = "**" + text + "**"
	}
	var notes []string
	if value, ok := schema["default"]; ok {
		notes = append(notes, fmt.Sprint("default ", value))
	}
	if value, ok := schema["maximum"]; ok {
		notes = append(notes, fmt.Sprint("at most ", value))
	}
	if len(notes) > 0 {
		text += " (" + strings.Join(notes, ", ") + ")"
	}
	return text
}

// between returns the text of a page from one heading to another.
func between(page, first, next string) string {
	_, text, _ := strings.Cut(page, "\n"+first+"\n")
	text, _, _ = strings.Cut(text, "\n"+next+"\n")
	return text
}
