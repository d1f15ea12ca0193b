package httpapi

import (
	"bytes"
	"encoding/json"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the generated files of the tests that run")

// object is a JSON object of the OpenAPI document.
type object map[string]any

// at returns the object below o, or nil.
func (o object) at(names ...string) object {
	for _, name := range names {
		o, _ = o[name].(map[string]any)
	}
	return o
}

// servedDocument returns the OpenAPI document of a protected bank.
func servedDocument(t *testing.T) (doc object) {
	t.Helper()
	api, _, _ := newProtectedAPI(t, newBank(t))
	_, text, _ := send(t, api, request("GET", "/v1/openapi.json", ""))
	if err := json.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

// operations returns the operations of a document by their ids.
func operations(doc object) map[string]object {
	all := map[string]object{}
	for path := range doc.at("paths") {
		for method := range doc.at("paths", path) {
			op := doc.at("paths", path, method)
			all[op["operationId"].(string)] = op
		}
	}
	return all
}

// TestOpenAPIFile checks that docs/openapi.json is the served document. A file has no build's
// version and no address to resolve a relative URL against, so those two differ.
func TestOpenAPIFile(t *testing.T) {
	const file = "../../../docs/openapi.json"
	doc := servedDocument(t)
	doc.at("info")["version"] = "1"
	doc["servers"] = []object{{"url": "http://localhost:9000", "description": "A client server on this machine, such as that of 'raftbank demo'."}}
	var want bytes.Buffer
	e := json.NewEncoder(&want)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(doc); err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		if err := os.WriteFile(file, want.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Errorf("docs/openapi.json is out of date (%v); run: go test ./internal/frontend/httpapi -run OpenAPIFile -rewrite", err)
	}
}

// TestOpenAPIConventions checks that every route and field is fully documented, and reports what is
// missing.
func TestOpenAPIConventions(t *testing.T) {
	doc := servedDocument(t)
	ops, schemas := operations(doc), doc.at("components", "schemas")

	// Every entry of examples.txt has an operation and a known tag.
	for _, x := range examples {
		if x.tag == setupTag {
			continue
		}
		id := x.operation
		require.NotNil(t, ops[id], "%s, %q", id, x.tag)
		require.Contains(t, jsonText(t, doc["tags"]), `"name":"`+x.tag+`"`, "%s, %q", id, x.tag)
	}

	// Every operation has its texts, examples and the common responses.
	for id, op := range ops {
		require.NotNil(t, op["tags"], "%s needs an entry in examples.txt", id)
		require.NotNil(t, op["summary"], "%s needs a summary", id)
		require.NotNil(t, op["description"], "%s needs a description", id)
		content := op.at("responses", "200", "content")
		plain := len(content) == 1 && content[jsonContentType] != nil
		require.NotEqual(t, examples[exampleIndex(id)].tag == "streams", plain, "%s must either return only JSON, or have the tag streams", id)
		for _, m := range []object{content.at(jsonContentType), op.at("requestBody", "content", jsonContentType)} {
			if m != nil {
				checkExample(t, schemas, m.at("schema"), m["example"], id)
			}
		}
		require.NotNil(t, op.at("responses", "431"), id)
		require.NotNil(t, op.at("responses", "429", "headers", "Retry-After"), id)
		parameters, _ := op["parameters"].([]any)
		for _, p := range parameters {
			p := object(p.(map[string]any))
			require.NotNil(t, p["description"], "%s: the parameter %s needs a doc tag", id, p["name"])
			if p["in"] == "path" {
				require.NotNil(t, p["example"], "%s: the parameter %s needs an example tag", id, p["name"])
			}
		}
	}

	// Every schema and field is described, in a form that generators of clients accept.
	for name := range schemas {
		s := schemas.at(name)
		require.NotNil(t, s["description"], "the schema %s needs an entry in schemaNames", name)
		require.NotRegexp(t, "(Response|Params)$", name, "oapi-codegen makes types with this ending for each operation")
		for field := range s.at("properties") {
			p := s.at("properties", field)
			if field != "metadata" {
				require.NotNil(t, p["description"], "%s.%s needs a doc tag or an entry in fieldRules", name, field)
			}
			require.Nil(t, p["enum"], "%s.%s needs a valueSet in fieldRules instead of an enum tag", name, field)
			if s["additionalProperties"] == false {
				_, nullable := p["type"].([]any)
				require.False(t, nullable, "%s.%s is nullable, but requests must not contain null", name, field)
			}
		}
	}
	for key := range fieldRules {
		name, field, qualified := strings.Cut(key, ".")
		if qualified {
			require.NotNil(t, schemas.at(name, "properties", field), "fieldRules has %s, which is no field", key)
		}
	}
}

func jsonText(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// checkExample requires an example to have all required fields and no others, with values that the
// document allows.
func checkExample(t *testing.T, schemas, s object, value any, at string) {
	t.Helper()
	if ref, ok := s["$ref"].(string); ok {
		s = schemas.at(strings.TrimPrefix(ref, schemaPrefix))
	}
	kind := "integer"
	switch v := value.(type) {
	case map[string]any:
		kind = "object"
		required, _ := s["required"].([]any)
		for _, name := range required {
			if v[name.(string)] == nil {
				t.Errorf("the example %s lacks %s", at, name)
			}
		}
		for name := range v {
			field := s.at("properties", name)
			if field == nil {
				field = s.at("additionalProperties")
			}
			checkExample(t, schemas, field, v[name], at+"."+name)
		}
	case []any:
		kind = "array"
		for _, item := range v {
			checkExample(t, schemas, s.at("items"), item, at+"[]")
		}
	case string:
		kind = "string"
		if pattern, _ := s["pattern"].(string); !regexp.MustCompile(pattern).MatchString(v) {
			t.Errorf("the example %s is %q, which does not match %s", at, v, pattern)
		}
		for _, keyword := range []string{"enum", "x-extensible-enum"} {
			if values, ok := s[keyword].([]any); ok && !slices.Contains(values, value) {
				t.Errorf("the example %s is %q, which is not listed", at, v)
			}
		}
	case float64:
		if v != math.Trunc(v) || s["type"] == "number" {
			kind = "number"
		}
	case bool:
		kind = "boolean"
	}
	if !strings.Contains(jsonText(t, s["type"]), kind) {
		t.Errorf("the example %s has the type %s, but the document says %v", at, kind, s["type"])
	}
}

// TestPatternsAgreeWithChecks compares the OpenAPI document's patterns with the functions that
// validate requests, for all short texts over an alphabet with every class of character.
func TestPatternsAgreeWithChecks(t *testing.T) {
	texts := []string{""}
	for i := 0; len(texts[i]) < 5; i++ {
		for _, c := range "aA01:-@ " {
			texts = append(texts, texts[i]+string(c))
		}
	}
	for pattern, accepts := range map[string]func(string) bool{
		nameForm: func(s string) bool { return shard.CheckName(s) == nil },
		currencyForm: func(s string) bool {
			_, err := client.ParseCurrency(s)
			return err == nil
		},
		idForm: func(s string) bool {
			_, err := client.TransferID(s)
			return err == nil
		},
		unsignedForm: func(s string) bool { return new(client.Amount).UnmarshalText([]byte(s)) == nil },
	} {
		form := regexp.MustCompile(pattern)
		for _, text := range texts {
			if form.MatchString(text) != accepts(text) {
				t.Errorf("%s and the server disagree about %q", pattern, text)
				break
			}
		}
	}
}

// TestValueSetsAreComplete compares the listed values with the constants of packages client and api.
func TestValueSetsAreComplete(t *testing.T) {
	sets := map[string]*valueSet{"Reason": problemCodes, "Account": accountStates, "Line": entryResults}
	files, _ := filepath.Glob("../../../client/*.go")
	values, _ := filepath.Glob("../../../api/*.go")
	checked := 0
	for _, name := range slices.Concat(files, values, []string{"../../serverapi/answers.go"}) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 {
				return true
			}
			for prefix, set := range sets {
				if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING && strings.HasPrefix(spec.Names[0].Name, prefix) {
					value, _ := strconv.Unquote(literal.Value)
					if value == string(client.ReasonDeclined) { // only lookups have it, and no request fails with it
						set = abortReasons
					}
					if strings.HasSuffix(name, "trialbalance.go") || strings.HasSuffix(name, "financials.go") { // lines of reports
						set = lineKinds
					}
					checked++
					if !slices.Contains(set.values, value) {
						t.Errorf("%s lacks %s, the value of %s", set.name, value, spec.Names[0].Name)
					}
				}
			}
			return true
		})
	}
	if checked < 30 {
		t.Errorf("found only %d constants", checked)
	}
}
