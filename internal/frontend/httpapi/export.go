package httpapi

import (
	"cmp"
	"context"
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

	"raftbank/client"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/support/missingnames"
	"raftbank/internal/text/human"
	"raftbank/internal/text/spool"
)

// An export is a whole list as CSV, as a workbook or for hledger. It is made by calling the route's handler for
// every page, so it has the route's filters and errors, and contains only what the caller may see.
//
// The pages are collected in a spool before the first byte is sent. That reverses a list that the
// bank returns newest first, turns a failure on any page into an error status, and gives the
// response a Content-Length, by which a caller detects a broken download even through a proxy.

const (
	csvContentType     = "text/csv"
	xlsxContentType    = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
	provisionalHeader  = "Raftbank-Provisional"
	namesMissingHeader = "Raftbank-Names-Missing"
)

// fileKind is a format of exports.
type fileKind struct{ contentType, extension string }

var (
	csvFile     = fileKind{csvContentType + "; charset=utf-8", ".csv"}
	xlsxFile    = fileKind{xlsxContentType, ".xlsx"}
	hledgerFile = fileKind{"text/plain; charset=utf-8", ".journal"}
)

// export is one export in progress.
type export struct {
	exportForm
	bank     Bank
	request  *http.Request
	response http.ResponseWriter
	format   lists.Format
	kind     fileKind
	places   map[client.Currency]int // decimal places by currency
	failure  *Problem                // the first failure to convert a line
	pages    spool.Spool             // one record per page: its number of rows, and their cells in the order of the file
	bytes    int                     // the size of the cells in pages, with a separator each
	maxBytes int
	// provisional is set if a page describes a time that was not yet final.
	provisional bool
	report      *client.ReportHead // nil unless the list is a report of the books
	journal     *journalFile       // replaces pages in an export for hledger
	file        *exportFile        // set once the whole list has been collected
}

// exportKey finds the export in the context of a request.
type exportKey struct{}

// serveExport is the middleware that answers requests for an export, and passes on all others.
func (a *API) serveExport(c huma.Context, next func(huma.Context)) {
	form, ok := exportFormOf(c)
	if !ok {
		next(c)
		return
	}
	r, w := humago.Unwrap(c)
	w.Header().Add("Vary", "Accept")
	wanted := negotiate(r, jsonContentType, csvContentType, xlsxContentType)
	if !r.URL.Query().Has("format") && wanted != csvContentType && wanted != xlsxContentType {
		next(c)
		return
	}
	e := &export{exportForm: form, bank: a.bank, request: r, response: w, kind: csvFile, places: map[client.Currency]int{}, maxBytes: a.limits.exportBytes}
	defer e.close()
	if wanted == xlsxContentType {
		e.kind = xlsxFile
	}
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
	ctx, missing := missingnames.Collect(r.Context())
	first := r.Clone(context.WithValue(ctx, exportKey{}, e))
	first.URL.RawQuery, first.Header = query.Encode(), http.Header{"Accept": {jsonContentType}}
	next(humago.NewContext(c.Operation(), first, problemsOnly{w, e}))
	if e.file == nil {
		return
	}
	if clusters := missing.Clusters(); clusters != nil {
		w.Header().Set(namesMissingHeader, strings.Join(clusters, ", "))
	}
	e.send(w)
}

// problemsOnly passes on the response of a route unless its export has been collected.
type problemsOnly struct {
	http.ResponseWriter
	e *export
}

func (w problemsOnly) WriteHeader(status int) {
	if w.e.file == nil {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w problemsOnly) Write(b []byte) (int, error) {
	if w.e.file != nil {
		return len(b), nil
	}
	return w.ResponseWriter.Write(b)
}

// documentExport describes the exports of an operation, if it has any. It does so only in words: a
// second media type would change the operation's return type in generated clients.
func documentExport(op *huma.Operation) {
	if form, ok := exportForms[op.OperationID]; ok {
		op.Description += " With the header Accept: text/csv, or format=csv or format=xlsx in the query, the response is the whole list as a file, " +
			"with its times in time_zone (by default UTC). It refuses " + human.List(form.refused()) + ". " +
			"Its columns are " + strings.ReplaceAll(strings.Join(form.HTTP, ", "), "#", "") + "."
		if form.hledger {
			op.Description += " With format=hledger, the file is a journal for hledger."
		}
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
			allowWorkTime(e.response)
			page, err := serve(ctx, in)
			if err != nil {
				return nil, err
			}
			next, p := e.add(ctx, page)
			if p != nil {
				return nil, p
			}
			if next == "" {
				return new(O), e.finish(ctx)
			}
			reflect.ValueOf(in).Elem().FieldByName("After").SetString(next)
		}
	}
}

// firstQuery returns the query of the first page.
func (e *export) firstQuery() (url.Values, *Problem) {
	if p := refuseIgnoredInput(e.request, false); p != nil {
		return nil, p
	}
	query := e.request.URL.Query()
	if p := e.chooseKind(query.Get("format")); p != nil {
		return nil, p
	}
	for _, name := range e.refused() {
		if query.Get(name) != "" {
			return nil, invalid("query.%s: an export always has the whole list; remove %[1]s, or request JSON", name)
		}
	}
	zone, p := timeZone(query.Get("time_zone"))
	if p != nil {
		return nil, p
	}
	e.format.Zone = zone
	if !e.takesZone {
		query.Del("time_zone")
	}
	if e.needsPeriod && !slices.ContainsFunc([]string{"from", "to", "effective_from", "effective_to", "known_at"}, query.Has) {
		query.Set("from", "1970-01-01T00:00:00Z")
	}
	query.Del("format")
	if e.pageSize > 0 {
		query.Set("limit", strconv.Itoa(e.pageSize))
	}
	return query, nil
}

// chooseKind applies the parameter format, which takes precedence over the header Accept.
func (e *export) chooseKind(format string) *Problem {
	switch {
	case format == "":
	case format == "csv":
		e.kind = csvFile
	case format == "xlsx":
		e.kind = xlsxFile
	case format == "hledger" && e.hledger:
		e.kind = hledgerFile
	case e.hledger:
		return invalid("query.format: must be csv, xlsx or hledger; omit it to get JSON")
	default:
		return invalid("query.format: must be csv or xlsx; omit it to get JSON")
	}
	return nil
}

// add spools the rows of a page, and returns the cursor of the next page.
func (e *export) add(ctx context.Context, page any) (next string, p *Problem) {
	e.format.Caller, e.format.Places = callerOf(ctx), func(currency client.Currency) int { return e.decimalPlaces(ctx, currency) }
	rows, next := e.convert(ctx, e, page)
	if e.failure != nil {
		return "", e.failure
	}
	if e.reversed {
		slices.Reverse(rows)
	}
	record := spool.Record(nil).Uint(uint64(len(rows)))
	for _, row := range rows {
		record = record.Text(e.HTTP.Cells(row)...)
	}
	if e.bytes += len(record); e.bytes > e.maxBytes {
		return "", invalid("the export is larger than the limit of %d MiB; narrow it with a filter, such as a shorter period", e.maxBytes>>20)
	}
	if err := e.pages.Add(record); err != nil {
		return "", exportFailed(err)
	}
	return next, nil
}

// decimalPlaces returns the number of decimal places of a currency. If the bank cannot confirm
// them, the export fails.
func (e *export) decimalPlaces(ctx context.Context, currency client.Currency) int {
	places, known := e.places[currency]
	if !known {
		var err error
		if places, err = e.bank.DecimalPlaces(ctx, currency); err != nil {
			e.failure = cmp.Or(e.failure, problemOf(err))
		}
		e.places[currency] = places
	}
	return places
}

// finish turns the collected pages into the file.
func (e *export) finish(ctx context.Context) error {
	if e.journal != nil {
		e.file, e.journal = &e.journal.exportFile, nil
		return nil
	}
	pages := e.pages.All()
	if e.reversed {
		pages = e.pages.Backward()
	}
	file := newExportFile(e.HTTP, e.name, e.kind == xlsxFile, e.request.URL.Query().Has("format"))
	var err error
	for page, failed := range pages {
		if err = cmp.Or(failed, ctx.Err()); err == nil {
			extendWriteDeadline(e.response)
			err = file.addPage(page)
		}
		if err != nil {
			break
		}
	}
	if err = file.end(err); err != nil {
		file.content.Close()
		return exportFailed(err)
	}
	e.file = file
	return nil
}

func exportFailed(err error) *Problem {
	return newProblem(codeUnavailable, "the client server cannot prepare the export: %v", err)
}

// close removes the temporary files.
func (e *export) close() {
	e.pages.Close()
	if e.file != nil {
		e.file.content.Close()
	}
	if e.journal != nil {
		e.journal.content.Close()
	}
}

// send writes the response.
func (e *export) send(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", e.kind.contentType)
	h.Set("Content-Length", strconv.Itoa(e.file.size))
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": e.fileName() + e.kind.extension}))
	if e.provisional {
		h.Set(provisionalHeader, "true")
	}
	if e.report != nil {
		h.Set(knownAtHeader, lists.KnownAt(e.report))
	}
	if e.request.Method == http.MethodHead {
		return
	}
	for chunk, err := range e.file.content.All() {
		if err == nil {
			extendWriteDeadline(w)
			_, err = w.Write(chunk.Bytes())
		}
		if err != nil {
			panic(http.ErrAbortHandler) // the response stays shorter than its Content-Length
		}
	}
}

// fileName returns a name such as statement-shop-eur or balance-sheet-2026-04-30, which every file
// system allows.
func (e *export) fileName() string {
	subject := e.request.PathValue("account") + e.request.PathValue("audit")
	if e.report != nil {
		subject = e.request.URL.Query().Get("name") + " " + e.report.From + " " + e.report.To
	}
	words := strings.FieldsFunc(subject, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	return strings.Join(append([]string{e.name}, words...), "-")
}

func extendWriteDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout)) // not every writer supports deadlines
}
