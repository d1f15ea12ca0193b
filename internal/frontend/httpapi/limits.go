package httpapi

import (
	"net/http"
	"time"
)

// Limits of the port. TestReferenceLimits compares them, and those of batches and events, with the
// table in docs/reference/limits.md.
const (
	maxConns = 4096 // connections open at once, with or without a token

	maxHeaderBytes = 32 << 10 // per request, including its method and URL
	// maxSignOnHeaderBytes replaces maxHeaderBytes under single sign-on. The proxy repeats a user's
	// groups in its cookies and headers, so 200 Keycloak groups with names of 64 bytes take 99 KiB.
	maxSignOnHeaderBytes = 112 << 10
	// maxReadHeaderBytes is where net/http stops reading headers. Its error does not name the
	// limit, so this value is above our own limits, which lets checkHeaderSize give a better error.
	maxReadHeaderBytes = 128 << 10
	maxBodyBytes       = 64 << 10 // per request, except for batches
	maxStreams         = 250      // requests at once on one HTTP/2 connection
	maxFrameBytes      = 16 << 10 // per HTTP/2 frame, which is allocated before it has arrived

	headerTimeout    = 10 * time.Second
	bodyReadTimeout  = 15 * time.Second
	idleTimeout      = 2 * time.Minute  // to close a connection without a request
	anonymousTimeout = 15 * time.Second // to send a body or read a response without a valid token
	answerTimeout    = 2 * time.Minute  // to read a response with a valid token; long routes extend it
	workTimeout      = 30 * time.Minute // to compute a report or one page of an export, or to run an ordered batch
)

// allowWorkTime postpones the write deadline, at which HTTP/2 ends a response even before its first byte.
func allowWorkTime(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(workTimeout)) // not every writer supports deadlines
}

// checkHeaderSize refuses a request whose method, URL and headers exceed their limit.
func checkHeaderSize(r *http.Request, signOn bool) *Problem {
	limit := maxHeaderBytes
	if signOn {
		limit = maxSignOnHeaderBytes
	}
	size := len(r.Method) + len(r.RequestURI) + len(r.Host)
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(": \r\n") + len(value)
		}
	}
	if size > limit {
		return newProblem(codeHeadersTooLarge, "the URL and headers have %d bytes: the limit is %d; send fewer or shorter headers and cookies", size, limit)
	}
	return nil
}
