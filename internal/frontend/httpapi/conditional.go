package httpapi

import (
	"bytes"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// checkIfMatch evaluates the If-Match header of a request that changes something (RFC 9110,
// 13.1.1). If the request must not proceed, it responds and returns false. No resource has an
// entity tag, so only "*" can match. Nothing is ever deleted, so a resource that exists now still
// exists when the request is carried out.
func (a *API) checkIfMatch(w http.ResponseWriter, r *http.Request) bool {
	condition := r.Header["If-Match"]
	if condition == nil || r.Method == http.MethodGet || r.Method == http.MethodHead || !strings.Contains(r.Pattern, " /v1/") {
		return true
	}
	if len(condition) != 1 || condition[0] != "*" {
		newProblem(codePrecondition, "If-Match: this API has no entity tags, so only * can match; "+
			"to change an account conditionally, send its version in the body").write(w)
		return false
	}
	found := reply{header: http.Header{}, status: http.StatusNotFound}
	if path := targetOf(r); path != "" {
		get := r.Clone(r.Context())
		get.Method, get.URL, get.Body, get.ContentLength = http.MethodGet, &url.URL{Path: path}, http.NoBody, 0
		found.status = 0
		a.mux.ServeHTTP(&found, get)
	}
	switch found.status {
	case http.StatusOK:
		return true
	case http.StatusNotFound:
		newProblem(codePrecondition, "If-Match: * requires the target of the request to exist, but it does not; omit the header to create it").write(w)
	default: // the read failed, so existence is unknown
		maps.Copy(w.Header(), found.header)
		w.WriteHeader(found.status)
		_, _ = w.Write(found.body.Bytes()) // the caller may have gone away
	}
	return false
}

// targetOf returns the path at which the target of a request can be read, or "" if there is none.
func targetOf(r *http.Request) string {
	switch {
	case r.PathValue("capture") != "":
		return "/v1/transfers/" + r.PathValue("capture")
	case r.PathValue("refund") != "":
		return "/v1/transfers/" + r.PathValue("refund")
	case strings.Contains(r.Pattern, "/v1/transfers/"):
		return "/v1/transfers/" + r.PathValue("id")
	case strings.Contains(r.Pattern, "/v1/holds/"):
		return "/v1/holds/" + r.PathValue("id")
	case strings.Contains(r.Pattern, "/v1/accounts/"):
		return "/v1/accounts/" + r.PathValue("account")
	}
	return ""
}

// reply is a response that is kept in memory.
type reply struct {
	header http.Header
	status int
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (w *reply) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *reply) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

// Write implements http.ResponseWriter.
func (w *reply) Write(text []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(text)
}
