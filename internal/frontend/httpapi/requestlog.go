package httpapi

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/tokens"
	"raftbank/internal/serverapi/errcode"
	"raftbank/internal/support/requestlog"
)

// loggedRequest is the response writer of a changing request or an export. It collects the
// request's line in the request log. requestdetails.go selects which parts of the query and the
// body are logged.
type loggedRequest struct {
	http.ResponseWriter
	log   *requestlog.Log
	entry requestlog.Entry
	payer string // the query's from, in a request about an id
	began time.Time
}

type loggedKey struct{}

// closingDownload is the one export that has a route of its own.
const closingDownload = "GET /v1/audits/{audit}/accounts"

// exportFormat returns the format of the file that a request asks for, or "" if it asks for none.
func exportFormat(r *http.Request) string {
	if !strings.HasPrefix(r.Pattern, "GET /v1/") {
		return ""
	}
	if r.Pattern == closingDownload {
		return "ndjson"
	}
	if format := r.URL.Query().Get("format"); format != "" {
		return format
	}
	switch negotiate(r, jsonContentType, csvContentType, xlsxContentType) {
	case csvContentType:
		return "csv"
	case xlsxContentType:
		return "xlsx"
	}
	return ""
}

// isPaymentRoute reports whether a route makes transfers, refunds or holds, or settles or changes a hold.
func isPaymentRoute(pattern string) bool {
	return strings.HasPrefix(pattern, "PUT /v1/transfers/") || strings.HasPrefix(pattern, "PUT /v1/holds/") || pattern == "POST /v1/batches"
}

// logRefusedToken counts a request whose token admit has refused. p may be nil.
func (a *API) logRefusedToken(r *http.Request, p *Problem) {
	if p != nil && p.Code == codeUnauthorized && tokenOf(r) != "" {
		a.requests.RefusedToken(r.RemoteAddr)
	}
}

// logSignIn logs the result of checking the token of a sign-in to the console.
func (a *API) logSignIn(r *http.Request, holder tokens.Holder, err error) {
	switch {
	case a.requests == nil:
	case err == nil:
		a.requests.Add(&requestlog.Entry{Token: holder.Name, Owner: holder.Owner, Remote: r.RemoteAddr, Operation: "sign_in", Outcome: requestlog.OK})
	case errors.Is(err, client.ErrUnauthorised):
		a.requests.RefusedToken(r.RemoteAddr)
	}
}

// beginLog returns the writer and the request to continue with. It returns nil for a request that has
// no line of its own. That includes callers without a valid token, who could otherwise push the lines
// of others out of the log.
func (a *API) beginLog(w http.ResponseWriter, r *http.Request, holder tokens.Holder) (*loggedRequest, *http.Request) {
	// A user of single sign-on signs in at the proxy. This server sees only that the console starts.
	if r.Pattern == "GET /console/login" && signedOn(holder) {
		a.logSignIn(r, holder, nil)
	}
	format := exportFormat(r)
	if format == "" && strings.HasPrefix(r.Pattern, http.MethodGet) {
		return nil, r
	}
	if a.verify != nil && holder.Name == "" { // admit returns no name for a caller that it refuses
		var err error
		if holder, err = a.verify(tokenOf(r)); err != nil {
			return nil, r
		}
	}
	l := &loggedRequest{ResponseWriter: w, log: a.requests, entry: requestlog.Entry{Token: holder.Name, Owner: holder.Owner, Remote: r.RemoteAddr, Operation: r.Pattern}}
	l.began = time.Now()
	l.entry.TraceID = traceIDOf(r.Header)
	l.entry.Payments = isPaymentRoute(r.Pattern)
	l.describePath(r)
	if format != "" {
		l.newDetails(1, 1).export(format, r.URL.Query())
	}
	return l, r.WithContext(context.WithValue(r.Context(), loggedKey{}, l))
}

// describePath fills in the ids or the subject that a request has in its path.
func (l *loggedRequest) describePath(r *http.Request) {
	who, e := bank.Caller{Owner: l.entry.Owner}, &l.entry
	text := r.PathValue("id")
	if text == "" {
		e.Subject = subject(r.PathValue("account") + r.PathValue("name") + r.PathValue("pattern"))
		return
	}
	if r.URL.RawQuery != "" {
		l.payer = subject(r.URL.Query().Get("from"))
	}
	idOf := who.TransferID
	if strings.Contains(r.Pattern, " /v1/holds/") {
		idOf = who.HoldID
	}
	id, _ := idOf(text) // an invalid id has no key
	e.ID = id.Key
	if own := r.PathValue("refund") + r.PathValue("capture") + r.PathValue("adjustment"); own != "" {
		id, _ = who.TransferID(own)
		e.ID, e.Of = id.Key, e.ID
	}
}

// newDetails gives the line empty details with room for some items and their parts.
func (l *loggedRequest) newDetails(items, parts int) details {
	l.entry.Details = l.log.NewDetails(items, parts)
	return details{l.entry.Details}
}

// loggedOf returns the loggedRequest of a request, or nil if the request is not logged.
func loggedOf(ctx context.Context) *loggedRequest {
	l, _ := ctx.Value(loggedKey{}).(*loggedRequest)
	return l
}

// logEntry returns the line of a request, for its handler to add to.
func logEntry(ctx context.Context) *requestlog.Entry {
	if l := loggedOf(ctx); l != nil {
		return &l.entry
	}
	return &requestlog.Entry{}
}

// countInBatch adds a transfer of a batch to the batch's line. p is nil if it has committed.
func countInBatch(e *requestlog.Entry, p *Problem) {
	if p == nil {
		e.Committed++
	} else if p.Applied == errcode.AppliedNo {
		e.Refused++
	}
}

// Unwrap is for http.ResponseController.
func (l *loggedRequest) Unwrap() http.ResponseWriter { return l.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (l *loggedRequest) WriteHeader(status int) {
	if l.entry.Status < http.StatusOK {
		l.entry.Status = status
	}
	l.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter. It takes the code from any Problem in the response.
func (l *loggedRequest) Write(b []byte) (int, error) {
	if e := &l.entry; e.Status == 0 {
		e.Status = http.StatusOK
	} else if e.Status >= http.StatusBadRequest && e.Reason == "" {
		_, rest, _ := bytes.Cut(b, []byte(`"code":"`))
		code, _, _ := bytes.Cut(rest, []byte(`"`))
		if errcode.Of(string(code)).Known() {
			e.Reason = string(code)
		}
	}
	return l.ResponseWriter.Write(b)
}

// end adds the request's line to the log.
func (l *loggedRequest) end() {
	switch e := &l.entry; {
	case e.Status == 0 || e.Status >= http.StatusInternalServerError:
		e.Outcome = requestlog.Unknown
	case e.Status >= http.StatusBadRequest:
		e.Outcome = requestlog.Refused
	case e.Items > 0:
		e.Outcome = requestlog.Answered
	default:
		e.Outcome = requestlog.OK
	}
	l.entry.Subject = strings.Clone(l.entry.Subject)              // the queue must not keep the whole request
	l.entry.Duration = max(time.Since(l.began), time.Microsecond) // a coarse clock must not drop the field
	l.log.Add(&l.entry)
}
