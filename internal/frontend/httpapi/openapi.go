package httpapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// about introduces the API in its documentation.
const about = `raftbank is a replicated ledger of accounts, transfers and holds. Every transfer and hold has an id that you choose, ` +
	`and it is always safe to retry a request with the same id. ` +
	`Only an error with "applied": "no" guarantees that the request moved no money. Account numbers and amounts are strings, and amounts are in minor units, such as cents. ` +
	`Unknown fields and query parameters are rejected. Responses can gain fields and values in later versions. Times are in RFC 3339 format and are returned in UTC.`

// bearer is the name of the security scheme in the OpenAPI document.
const bearer = "token"

// tags are the groups of operations. Generators make a class or a module of each.
var tags = []*huma.Tag{
	{Name: "accounts", Description: "Accounts, their balances and their statements."},
	{Name: "transfers", Description: "Payments, one at a time or in batches."},
	{Name: "holds", Description: "Money that is set aside to be paid later."},
	{Name: "books", Description: "The company's accounts, its reports and the period lock."},
	{Name: "events", Description: "The feed of committed transfers."},
	{Name: "audits", Description: "Consistent totals and closing balances."},
	{Name: "status", Description: "The health of the bank."},
	{Name: "streams", Description: "Responses that are read while they arrive. Each has a paged JSON equivalent, which suits generated clients better."},
}

// describe completes the OpenAPI document that the library has derived from the routes, and returns
// its operations by id. It does not change what is validated.
func (a *API) describe(doc *huma.OpenAPI) map[string]*huma.Operation {
	doc.Info.Description = about
	doc.Info.License = &huma.License{Name: "Apache-2.0", Identifier: "Apache-2.0"}
	doc.Servers = []*huma.Server{{URL: "..", Description: "The client server that serves this document, under any path prefix."}}
	doc.Tags = tags
	doc.Components.SecuritySchemes = map[string]*huma.SecurityScheme{bearer: {Type: "http", Scheme: "bearer", BearerFormat: "JWT",
		Description: "A token created with 'raftbank token create'. An open bank does not use tokens."}}
	describeSchemas(doc.Components.Schemas)
	byID := map[string]*huma.Operation{}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths)) {
		p := doc.Paths[path]
		for _, op := range []*huma.Operation{p.Put, p.Post, p.Get, p.Patch, p.Delete} {
			if op == nil {
				continue
			}
			for _, name := range rights[op.Method+" "+op.Path].alternatives() {
				op.Security = append(op.Security, map[string][]string{bearer: {name}})
			}
			if a.verify == nil {
				op.Security = append(op.Security, map[string][]string{}) // an empty requirement makes the token optional
			}
			describeParameters(op)
			addExample(op)
			documentExport(op)
			byID[op.OperationID] = op
		}
	}
	return byID
}

func describeParameters(op *huma.Operation) {
	for _, in := range op.Parameters {
		s := *in.Schema // the library validates with the original
		if s.Type == huma.TypeString && s.Format == "" {
			s.Pattern = cmp.Or(s.Pattern, parameterPatterns[op.OperationID+"."+in.Name], parameterPatterns[in.Name])
		}
		if s.Type == huma.TypeObject { // no value in a query may be empty; see refuseIgnoredInput
			s.AdditionalProperties = &huma.Schema{Type: huma.TypeString, MinLength: new(1)}
		}
		if len(s.Examples) > 0 {
			in.Example = s.Examples[0]
		}
		s.Description, s.Examples = "", nil // the parameter has both
		describeInteger(&s)
		markAmount(op.OperationID+"."+in.Name, &s)
		in.Schema = &s
	}
}

// addExample gives an operation its tag and its example.
func addExample(op *huma.Operation) {
	i := exampleIndex(op.OperationID)
	if i < 0 {
		return // TestOpenAPIConventions reports it
	}
	x := examples[i]
	op.Tags = []string{x.tag}
	if op.RequestBody != nil {
		op.RequestBody.Content[jsonContentType].Example = json.RawMessage(x.body)
	}
	for kind, m := range op.Responses["200"].Content {
		if kind == jsonContentType {
			m.Example = json.RawMessage(x.response)
		} else if kind != bytesContentType {
			m.Example = x.response
		}
	}
}

// streamContent describes a response that is not one JSON value. It has no schema of its items,
// because generated clients would take the first item for the whole response. Generators that do
// not know the stream's own media type return a file for bytesContentType.
func streamContent(contentType string) map[string]*huma.MediaType {
	return map[string]*huma.MediaType{
		contentType:      {Schema: &huma.Schema{Description: "Text that is read line by line."}},
		bytesContentType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
	}
}

// answers documents the errors of an operation: those given, and those that any request can get.
func answers(api huma.API, op *huma.Operation, codes []string) map[string]*huma.Response {
	codes = slices.Concat(codes, []string{codeInvalid, codeUnauthorized, codeForbidden, codeBusy, codeHeadersTooLarge, codeInternal, codeUnavailable})
	if op.Method != http.MethodGet {
		codes = append(codes, codePrecondition)
	}
	if op.MaxBodyBytes > 0 {
		codes = append(codes, codeSlow, codeTooLarge, codeMediaType)
	}
	if strings.Contains(op.Path, "{") { // a parameter such as ".." changes the path
		codes = append(codes, codeNoRoute)
	}
	schema := api.OpenAPI().Components.Schemas.Schema(problemType, true, "")
	text := &huma.Schema{Type: huma.TypeString}
	out := map[string]*huma.Response{}
	for _, code := range slices.Compact(slices.Sorted(slices.Values(codes))) {
		p := newProblem(code, "")
		r := out[strconv.Itoa(p.Status)]
		if r == nil {
			r = &huma.Response{Content: map[string]*huma.MediaType{problemContentType: {Schema: schema}}, Headers: map[string]*huma.Header{}}
			out[strconv.Itoa(p.Status)] = r
		} else {
			r.Description += ", "
		}
		r.Description += code
		if p.GetHeaders().Get("Retry-After") != "" {
			always := p.Status != http.StatusConflict // most conflicts are final
			r.Headers["Retry-After"] = &huma.Header{Description: "Seconds to wait before retrying.", Required: always, Schema: &huma.Schema{Type: huma.TypeInteger}}
		}
		if p.GetHeaders().Get("WWW-Authenticate") != "" {
			r.Headers["WWW-Authenticate"] = &huma.Header{Description: "The Bearer challenge, if the caller's token is the cause.",
				Required: p.Status == http.StatusUnauthorized, Schema: text}
		}
	}
	// Far above the limit, net/http refuses the headers before any handler runs.
	out["431"].Content["text/plain"] = &huma.MediaType{Schema: text}
	return out
}
