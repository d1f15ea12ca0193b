package httpapi

import (
	"net/http"
	"strconv"
	"time"
)

// Limits of the port. TestReferenceLimits compares them, and those of batches and events, with the
// table in docs/HTTP.md.
const (
	maxConns     = 4096 // open at once, with or without a token
	maxUnderWay  = 8192 // requests at once
	maxStrangers = 4096 // likewise, of those without a valid token
	maxReads     = 4096 // likewise, of those that only read

	maxHeaderBytes = 32 << 10 // of one request, with its method and URL
	// maxReadHeaderBytes is where net/http stops reading. Its own refusal names no limit, so there is
	// room for ours in between.
	maxReadHeaderBytes = 128 << 10
	maxBodyBytes       = 64 << 10 // of one request, except for batches
	maxStreams         = 250      // requests at once on one HTTP/2 connection
	maxFrameBytes      = 16 << 10 // of HTTP/2, which allocates a frame before it has arrived

	maxPageBytes = 128 << 20        // of list responses that are being built or sent, by pageBytes
	pageTurnWait = 10 * time.Second // for memory for such a response

	headerTimeout   = 10 * time.Second
	bodyReadTimeout = 15 * time.Second
	idleTimeout     = 2 * time.Minute  // of a connection without a request
	strangerTimeout = 15 * time.Second // to send a body or read a response without a valid token
	answerTimeout   = 2 * time.Minute  // to read a response with one; what lasts longer sets its own
)

// checkHeaderSize refuses a request whose method, URL and headers exceed maxHeaderBytes.
func checkHeaderSize(r *http.Request) *Problem {
	size := len(r.Method) + len(r.RequestURI) + len(r.Host)
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(": \r\n") + len(value)
		}
	}
	if size > maxHeaderBytes {
		return newProblem(codeHeadersTooLarge, "the URL and headers have %d bytes: the limit is %d; send fewer or shorter headers and cookies", size, maxHeaderBytes)
	}
	return nil
}

// pageBytes estimates the memory for the response to a request for a list. It is 0 for other
// requests. Event readers have a limit of their own, since they wait most of the time.
func pageBytes(r *http.Request) int64 {
	const (
		withText    = 4 << 10 // an item that can have a reference and metadata
		withoutText = 1 << 10
	)
	limit := func(byDefault int64) int64 {
		if n, err := strconv.ParseInt(r.URL.Query().Get("limit"), 10, 64); err == nil {
			return min(max(n, 1), 1000) // the route refuses any other value
		}
		return byDefault
	}
	switch r.Pattern {
	case "GET /v1/accounts/{account}/entries":
		return limit(50) * withText
	case "GET /v1/accounts/{account}/holds":
		return 256 * withText
	case "GET /v1/audits/{audit}/balances":
		return limit(1000) * withoutText
	case "GET /v1/accounts", "GET /v1/audits/{audit}/accounts":
		return limit(256) * withoutText
	}
	return 0
}
