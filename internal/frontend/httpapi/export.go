package httpapi

import (
	"bytes"
	"context"
	"io"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/internal/text/csvtable"
	"raftbank/internal/text/spool"
)

// An export is a whole list as CSV. It is made by calling the route's handler for every page, so it has
// the route's filters and errors, and contains only what the caller may see.
//
// The pages are collected in a spool before the first byte is sent. That reverses a list that the
// bank returns newest first, turns a failure on any page into an error status, and gives the
// response a Content-Length, by which a caller detects a broken download even through a proxy.

const (
	csvContentType    = "text/csv"
	provisionalHeader = "Raftbank-Provisional"
	// byteOrderMark makes Excel read a file as UTF-8.
	byteOrderMark = "\ufeff"
)

// export is one export in progress.
type export struct {
	exportForm
	bank     Bank
	request  *http.Request
	response http.ResponseWriter
	places   map[string]int // decimal places by currency
	failure  *Problem       // the first failure to convert a line
	pages    spool.Spool    // one record per page, with its lines in the order of the file
	bytes    int            // in pages
	maxBytes int
	// provisional is set if a page is of a time that was not final.
	provisional bool
	collected   bool // pages has the whole list
}

// exportKey finds the export in the context of a request.
type exportKey struct{}

// serveExport is the middleware that answers requests for a list as CSV, and passes on all others.
func (a *API) serveExport(c huma.Context, next func(huma.Context)) {
	form, ok := exportForms[c.Operation().OperationID]
	if !ok {
		next(c)
		return
	}
	r, w := humago.Unwrap(c)
	w.Header().Add("Vary", "Accept")
	if !r.URL.Query().Has("format") && negotiate(r, jsonContentType, csvContentType) != csvContentType {
		next(c)
		return
	}
	e := &export{exportForm: form, bank: a.bank, request: r, response: w, places: map[string]int{}, maxBytes: a.limits.exportBytes}
	defer e.pages.Close()
	slot, p := a.limits.exports.take(r.Context(), callerOf(r.Context()).Name, 1)
	defer slot.release()
	var query url.Values
	if p == nil {
		query, p = e.firstQuery()
	}
	if p != nil {
		p.write(w)
		return
	}
	first := r.Clone(context.WithValue(r.Context(), exportKey{}, e))
	first.URL.RawQuery, first.Header = query.Encode(), http.Header{"Accept": {jsonContentType}}
	if next(humago.NewContext(c.Operation(), first, problemsOnly{w, e})); e.collected {
		e.send(w)
	}
}

// problemsOnly passes on the response of a route unless its export has been collected.
type problemsOnly struct {
	http.ResponseWriter
	e *export
}

func (w problemsOnly) WriteHeader(status int) {
	if !w.e.collected {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w problemsOnly) Write(b []byte) (int, error) {
	if w.e.collected {
		return len(b), nil
	}
	return w.ResponseWriter.Write(b)
}

// documentCSV describes the CSV form of an operation, if it has one. It does so only in words: a
// second media type would change the operation's return type in generated clients.
func documentCSV(op *huma.Operation) {
	if form, ok := exportForms[op.OperationID]; ok {
		op.Description += " With the header Accept: text/csv, or format=csv in the query, the response is the whole list as CSV, and limit and after are refused. " +
			"Its columns are " + strings.Join(strings.Fields(strings.ReplaceAll(form.columns, "#", "")), ", ") + "."
	}
}

// exporting makes a handler collect all its pages if the request is for an export. The input of every
// list has its cursor in a field After.
func exporting[I, O any](serve func(context.Context, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (*O, error) {
		e, ok := ctx.Value(exportKey{}).(*export)
		if !ok {
			return serve(ctx, in)
		}
		for {
			if ctx.Err() != nil {
				return nil, newProblem(codeUnavailable, "the export was interrupted, or its token has ended; request it again")
			}
			extendWriteDeadline(e.response) // HTTP/2 ends a response at its deadline, even before the first byte
			page, err := serve(ctx, in)
			if err != nil {
				return nil, err
			}
			next, p := e.add(ctx, page)
			if p != nil {
				return nil, p
			}
			if e.collected = next == ""; e.collected {
				return new(O), nil
			}
			reflect.ValueOf(in).Elem().FieldByName("After").SetString(next)
		}
	}
}

// firstQuery returns the query of the first page.
func (e *export) firstQuery() (url.Values, *Problem) {
	if p := unread(e.request, false); p != nil {
		return nil, p
	}
	query := e.request.URL.Query()
	if query.Has("format") && query.Get("format") != "csv" {
		return nil, invalid("query.format: must be csv; omit it to get JSON")
	}
	for _, name := range []string{"limit", "after"} {
		if query.Get(name) != "" {
			return nil, invalid("query.%s: a CSV export always has the whole list; remove %[1]s, or request JSON", name)
		}
	}
	if e.needsPeriod && !query.Has("from") && !query.Has("to") {
		query.Set("from", "1970-01-01T00:00:00Z")
	}
	if query.Del("format"); e.pageSize > 0 {
		query.Set("limit", strconv.Itoa(e.pageSize))
	}
	return query, nil
}

// add spools the lines of a page, and returns the cursor of the next page.
func (e *export) add(ctx context.Context, page any) (next string, p *Problem) {
	lines, next := e.convert(ctx, e, page)
	if e.failure != nil {
		return "", e.failure
	}
	if e.reversed {
		slices.Reverse(lines)
	}
	var text bytes.Buffer
	out := e.writer(&text)
	for _, line := range lines {
		_ = out.Write(line) // a bytes.Buffer does not fail
	}
	_ = out.Flush()
	if e.bytes += text.Len(); e.bytes > e.maxBytes {
		return "", invalid("the export is larger than the limit of %d MiB; narrow it with a filter, such as a shorter period", e.maxBytes>>20)
	}
	if err := e.pages.Add(spool.Record(nil).Text(text.String())); err != nil {
		return "", newProblem(codeUnavailable, "the client server cannot prepare the export: %v", err)
	}
	return next, nil
}

// send writes the response.
func (e *export) send(w http.ResponseWriter) {
	head := e.header()
	if e.request.URL.Query().Has("format") {
		head = append([]byte(byteOrderMark), head...)
	}
	h := w.Header()
	h.Set("Content-Type", csvContentType+"; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(len(head)+e.bytes))
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": e.fileName()}))
	if e.provisional {
		h.Set(provisionalHeader, "true")
	}
	if e.request.Method == http.MethodHead {
		return
	}
	_, err := w.Write(head)
	pages := e.pages.All()
	if e.reversed {
		pages = e.pages.Backward()
	}
	for page, failed := range pages {
		if failed != nil || err != nil {
			panic(http.ErrAbortHandler) // the response stays shorter than its Content-Length
		}
		extendWriteDeadline(w)
		_, err = w.Write(page.Bytes())
	}
}

// fileName returns a name such as statement-shop-eur.csv, which every file system allows.
func (e *export) fileName() string {
	subject := e.request.PathValue("account") + e.request.PathValue("audit")
	words := strings.FieldsFunc(subject, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	return strings.Join(append([]string{e.name}, words...), "-") + ".csv"
}

func extendWriteDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout)) // not every writer has one
}

// writer returns a writer for the form's columns.
func (f exportForm) writer(w io.Writer) *csvtable.Writer {
	var columns []csvtable.Column
	for name := range strings.FieldsSeq(f.columns) {
		name, numeric := strings.CutPrefix(name, "#")
		columns = append(columns, csvtable.Column{Name: name, Numeric: numeric})
	}
	// Every account in an export was named by the bank, and a customer's name never begins with @.
	return csvtable.NewWriter(w, columns, func(string) bool { return true })
}

// header returns the first line of the file.
func (f exportForm) header() []byte {
	var text bytes.Buffer
	out := f.writer(&text)
	_, _ = out.WriteHeader(), out.Flush() // a bytes.Buffer does not fail
	return text.Bytes()
}
