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

const regenerateRoutes = "go test ./internal/frontend/httpapi -run TestReferenceRoutes -rewrite"

const routesIntroduction = "# HTTP routes\n\n<!-- Generated from the OpenAPI document and the routes' rights. Do not edit; run: " + regenerateRoutes + " -->\n\n" +
	"[HTTP API](http.md) has the conventions, and the [OpenAPI document](../openapi.json) explains every route and field.\n\n" +
	"*Right* is the [right](../operate/tokens.md#rights) that a token needs in a protected bank, and *Owner* says whether a token that is\n" +
	"restricted to an owner can use the route. Required fields and parameters are **bold**. *Exportable* marks the lists that\n" +
	"are also available as [files](../guide/exports.md).\n"

// otherRoutes describes the public routes that the OpenAPI document leaves out.
var otherRoutes = map[string]string{
	"GET /{$}":             "The [web console](../guide/console.md). The routes under `/console/` and `/demo` exist only for it.",
	"GET /livez":           "`ok` while the client server is running.",
	"GET /readyz":          "`ok`, or 503 while the client server is [unready](../operate/monitor.md#readiness).",
	"GET /metrics":         "The client server's [Prometheus metrics](metrics.md#client-servers).",
	"GET /performance":     "The throughput and latency that `raftbank performance` prints.",
	"GET /docs":            "The API documentation as a web page.",
	"GET /v1/openapi.json": "The OpenAPI document.",
}

// TestReferenceRoutes checks that docs/reference/routes.md matches the OpenAPI document and the routes'
// rights. With -rewrite, it generates the page.
func TestReferenceRoutes(t *testing.T) {
	doc, rows := servedDocument(t), map[string]string{}
	undocumented := regexp.MustCompile(`^/$| /(console|demo)`) // the console's
	pathFirst := func(pattern string) string { return pattern[strings.Index(pattern, "/"):] + " " + pattern }
	byPath := func(a, b string) int { return strings.Compare(pathFirst(a), pathFirst(b)) }
	for _, pattern := range slices.SortedFunc(maps.Keys(rights), byPath) {
		method, route, _ := strings.Cut(pattern, " ")
		tag, description := "other routes", otherRoutes[pattern]
		if op := doc.at("paths", route, strings.ToLower(method)); op != nil {
			tag, description = op["tags"].([]any)[0].(string), describeOperation(doc, op)
		}
		if description != "" {
			rows[tag] += routeRow(pattern, description)
		} else if !undocumented.MatchString(pattern) {
			t.Errorf("%s is neither in the OpenAPI document nor in otherRoutes", pattern)
		}
	}
	var tags []string
	for _, tag := range doc["tags"].([]any) {
		tags = append(tags, tag.(map[string]any)["name"].(string))
	}
	want := routesIntroduction
	for _, tag := range append(tags, "other routes") {
		want += "\n## " + strings.ToUpper(tag[:1]) + tag[1:] + "\n\n| Route | Right | Owner | Description |\n|---|---|---|---|\n" + rows[tag]
	}
	if *rewrite {
		if err := os.WriteFile(referenceDir+"routes.md", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if referencePage(t, "routes.md") != want {
		t.Error("docs/reference/routes.md is out of date. Run:", regenerateRoutes)
	}
}

func routeRow(pattern, description string) string {
	need, owner := "`"+strings.ReplaceAll(string(rights[pattern]), " or ", "` or `")+"`", "no"
	if rights[pattern] == open {
		need = "none"
	}
	if rights[pattern] == open || forOwners[pattern] {
		owner = "yes"
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n", strings.TrimSuffix(pattern, "{$}"), need, owner, description)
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
