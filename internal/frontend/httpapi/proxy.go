package httpapi

import (
	"net/http"
	"regexp"
	"strings"
)

// consolePathHeader is how the console reports the path at which the browser sees it, such as
// /bank/. A proxy strips that prefix and usually does not pass it on.
const consolePathHeader = "Raftbank-Console-Path"

var pathPrefix = regexp.MustCompile(`^/([A-Za-z0-9._~%!$&'()*+=:@-]+/)+$`)

// consolePath returns the path of the console that sent a request. It is "/" without a prefix, and
// for requests from anything else.
func consolePath(r *http.Request) string {
	if path := r.Header.Get(consolePathHeader); len(path) > 1 && pathPrefix.MatchString(path) {
		return path
	}
	return "/"
}

// checkOrigin refuses a request that changes something and comes from a page of another origin.
// Browsers say so in Sec-Fetch-Site. For those that do not, Origin is compared with the host that the
// browser asked for, which a proxy that replaces Host reports in X-Forwarded-Host. A page of another
// origin cannot set that header, since no preflight request is ever approved.
func (a *API) checkOrigin(r *http.Request) error {
	if forwarded := r.Header.Get("X-Forwarded-Host"); forwarded != "" && a.origins.Check(r) != nil {
		first, _, _ := strings.Cut(forwarded, ",")
		return a.origins.Check(&http.Request{Method: r.Method, URL: r.URL, Header: r.Header, Host: strings.TrimSpace(first)})
	}
	return a.origins.Check(r)
}
