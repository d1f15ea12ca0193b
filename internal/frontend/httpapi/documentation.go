package httpapi

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/internal/serverapi/errcode"
)

//go:embed docs.html
var docsText string

//go:embed docs.css
var docsStyle string

//go:embed docs.js
var docsScript string

var docsPage = template.Must(template.New("docs").Parse(docsText))

// documented is one operation on the documentation page.
type documented struct {
	*huma.Operation
	Right             right
	Sent, Answer      []field
	Command, Response string // the operation's example
}

// field is a parameter, or a field of a request or response.
type field struct{ Name, Type, Doc string }

// document adds the routes that serve the OpenAPI document and its HTML page.
func (a *API) document(api huma.API) {
	doc := api.OpenAPI()
	operations := a.describe(doc)
	// Rendering takes most of the time of New, and few processes are ever asked for either document.
	text := sync.OnceValue(func() []byte {
		text, err := json.Marshal(doc)
		if err != nil {
			panic("httpapi: the description is no JSON: " + err.Error())
		}
		return text
	})
	page := sync.OnceValue(func() []byte { return renderDocs(operations, doc.Components.Schemas, a.verify != nil) })
	// The page shares its origin with the console, so it may run no other script and send no request.
	policy := fmt.Sprintf("default-src 'none'; script-src %s; style-src %s; base-uri 'none'; form-action 'none'",
		hashSource(docsScript), hashSource(docsStyle))
	a.HandleFunc("GET /v1/openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(text())
	})
	a.HandleFunc("GET /docs", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", policy)
		_, _ = w.Write(page())
	})
}

// hashSource returns what a Content-Security-Policy needs to allow an inline script or style.
func hashSource(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// renderDocs returns the documentation page, which has the operations in the order of their examples.
func renderDocs(operations map[string]*huma.Operation, schemas huma.Registry, protected bool) []byte {
	var setup []string
	byTag := map[string][]documented{}
	for _, x := range examples {
		if x.tag == setupTag {
			setup = append(setup, x.command(protected))
			continue
		}
		op := operations[x.operation]
		byTag[x.tag] = append(byTag[x.tag], documented{
			Operation: op,
			Right:     rights[op.Method+" "+op.Path],
			Sent:      requestFields(schemas, op),
			Answer:    contentFields(schemas, op.Responses["200"].Content, false),
			Command:   x.command(protected),
			Response:  indented(x.response, ""),
		})
	}
	problems := map[string]errcode.Row{}
	for _, code := range errcode.Codes() {
		problems[code] = errcode.Of(code)
	}
	var page bytes.Buffer
	err := docsPage.Execute(&page, map[string]any{
		"About": about, "Protected": protected, "Setup": strings.Join(setup, "\n\n"),
		"Tags": tags, "Operations": byTag, "Problems": problems,
		"Style": template.CSS(docsStyle), "Script": template.JS(docsScript),
	})
	if err != nil {
		panic("httpapi: the page of the documentation: " + err.Error())
	}
	return page.Bytes()
}

// requestFields lists an operation's parameters, and then the fields of its body.
func requestFields(schemas huma.Registry, op *huma.Operation) (list []field) {
	for _, in := range op.Parameters {
		list = append(list, field{in.Name, in.In, in.Description + bounds(in.Schema, in.Required && in.In != "path")})
	}
	if op.RequestBody != nil {
		list = append(list, contentFields(schemas, op.RequestBody.Content, true)...)
	}
	return list
}

func contentFields(schemas huma.Registry, content map[string]*huma.MediaType, sent bool) []field {
	for _, m := range content {
		if list := schemaFields(schemas, m.Schema, "", sent); list != nil {
			return list
		}
	}
	return nil
}

// schemaFields lists the fields of a schema recursively, each named by its path, such as
// "parts[].amount".
func schemaFields(schemas huma.Registry, s *huma.Schema, at string, sent bool) (list []field) {
	if s.Ref != "" {
		s = schemas.SchemaFromRef(s.Ref)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		v := s.Properties[name]
		here, inner := strings.TrimPrefix(at+"."+name, "."), v
		if v.Items != nil {
			here, inner = here+"[]", v.Items
		}
		if inner.Ref != "" {
			inner = schemas.SchemaFromRef(inner.Ref)
		}
		if below := schemaFields(schemas, inner, here, sent); below != nil && name != "problem" {
			list = append(list, below...)
		} else {
			list = append(list, field{here, inner.Type, cmp.Or(v.Description, inner.Description) + bounds(inner, sent && slices.Contains(s.Required, name))})
		}
	}
	return list
}

// bounds describes a schema's constraints, such as " Default: 50. Range: 1 to 1000.".
func bounds(s *huma.Schema, needed bool) string {
	var text strings.Builder
	if needed {
		text.WriteString(" Required.")
	}
	if s.Default != nil {
		fmt.Fprintf(&text, " Default: %v.", s.Default)
	}
	if s.Minimum != nil && s.Maximum != nil {
		fmt.Fprintf(&text, " Range: %.0f to %.0f.", *s.Minimum, *s.Maximum)
	}
	if s.MaxLength != nil {
		fmt.Fprintf(&text, " At most %d characters.", *s.MaxLength)
	}
	for i, v := range s.Enum {
		text.WriteString([]string{", ", " One of "}[max(0, 1-i)])
		fmt.Fprint(&text, v)
	}
	if len(s.Enum) > 0 {
		text.WriteString(".")
	}
	return text.String()
}
