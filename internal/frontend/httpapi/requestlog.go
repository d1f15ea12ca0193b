package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"strings"

	"raftbank/client"
	"raftbank/internal/api/errcode"
	"raftbank/internal/bank"
	"raftbank/internal/support/requestlog"
)

// loggedRequest is the response writer of a changing request. It collects the request's line in the
// request log: the route and the keys of its ids, never the path, the query or the body.
type loggedRequest struct {
	http.ResponseWriter
	entry requestlog.Entry
}

type loggedKey struct{}

// changes reports whether the requests of a route can change the bank.
func changes(pattern string, need right) bool {
	return need != open && !strings.HasPrefix(pattern, http.MethodGet)
}

// beginLog returns the writer and the request to continue with. It returns nil for a caller without
// a valid token, who could otherwise push the lines of others out of the log.
func (a *API) beginLog(w http.ResponseWriter, r *http.Request, holder client.Holder) (*loggedRequest, *http.Request) {
	if a.verify != nil && holder.Name == "" { // admit does not name those whom it refuses
		var err error
		if holder, err = a.verify(tokenOf(r)); err != nil {
			return nil, r
		}
	}
	l := &loggedRequest{ResponseWriter: w, entry: requestlog.Entry{Token: holder.Name, Owner: holder.Owner, Remote: r.RemoteAddr, Operation: r.Pattern}}
	who, e := bank.Caller{Owner: holder.Owner}, &l.entry
	text := r.PathValue("id")
	if text == "" {
		e.Subject = subject(r.PathValue("account") + r.PathValue("name"))
		return l, r.WithContext(context.WithValue(r.Context(), loggedKey{}, e))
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
	return l, r
}

// subject returns a text if it can be an account's name or number, or a date. None of them is erasable.
func subject(text string) string {
	const maxBytes = 65
	other := func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < '0' || c > '9') && !strings.ContainsRune(".:_-", c)
	}
	if len(text) > maxBytes || strings.ContainsFunc(strings.TrimPrefix(text, "@"), other) {
		return ""
	}
	return strings.Clone(text) // the queue must not keep the whole request
}

// logEntry returns the line of a request without an id in its path, for its handler to add to.
func logEntry(ctx context.Context) *requestlog.Entry {
	if e, ok := ctx.Value(loggedKey{}).(*requestlog.Entry); ok {
		return e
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

// end adds the request's line to a log.
func (l *loggedRequest) end(log *requestlog.Log) {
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
	log.Add(&l.entry)
}
