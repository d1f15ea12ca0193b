package httpapi

import (
	"net/http"
	"strconv"
	"time"

	"raftbank/client"
)

// limiters are all the quotas of a client server. Each is divided among token names by the rule of
// package quota. They are separate so that no number of callers of one kind can starve another
// kind: unread lists do not delay batches, and neither delays single payments.
// TestReferenceLimits compares them with the table in docs/reference/limits.md.
type limiters struct {
	anonymous *limiter // requests without a valid token
	requests  *limiter // requests with a valid token
	reads     *limiter // read-only requests; the rest of the request quota is reserved for writes
	readers   *limiter // event readers, each of which polls every cluster
	audits    *limiter
	reports   *limiter // reports, for which every cluster may add up its whole history
	lists     *limiter // memory of list responses until they are sent, by listBytes
	uploads   *limiter // memory of batch bodies, by batchCost
	running   *limiter // bodies of the batches in progress, which take many times their size
	ordered   *limiter // ordered batches in progress
	responses *limiter // memory of batch responses until they are sent
	exports   *limiter // CSV exports, each with one page in memory and the rest in a temporary file

	exportBytes int // the size limit of one export
}

func newLimiters() limiters {
	return limiters{
		anonymous: countLimiter("requests", 4096),
		requests:  countLimiter("requests", 8192),
		reads:     countLimiter("read requests", 4096),
		readers:   countLimiter("event readers", 64),
		audits:    countLimiter("audits", 1),
		reports:   countLimiter("reports", 16),
		lists:     memoryLimiter("list responses", 128<<20, 10*time.Second),
		uploads:   memoryLimiter("batch uploads", 128<<20, 0),
		running:   memoryLimiter("processing batches", 20<<20, 30*time.Second),
		ordered:   countLimiter("ordered batches", 6),
		responses: memoryLimiter("unread batch responses", 64<<20, 0),
		exports:   countLimiter("exports", 8),

		exportBytes: 512 << 20,
	}
}

// countThrottled gives each limiter the counter for its name.
func (l *limiters) countThrottled(counter func(quota string) func()) {
	for name, limiter := range map[string]*limiter{
		"anonymous_requests": l.anonymous,
		"requests":           l.requests,
		"reads":              l.reads,
		"event_readers":      l.readers,
		"audits":             l.audits,
		"reports":            l.reports,
		"lists":              l.lists,
		"batch_uploads":      l.uploads,
		"batches":            l.running,
		"ordered_batches":    l.ordered,
		"batch_responses":    l.responses,
		"exports":            l.exports,
	} {
		limiter.throttled = counter(name)
	}
}

// A short transfer takes more memory per byte of text than a long transfer. So a batch is charged
// batchWeight times its size, up to the charge for a full batch: maxLines of the shortest
// transfers.
const (
	batchWeight      = 5
	minBatchBytes    = 32 << 10
	fullUploadBytes  = 2 << 20    // 64 full batches are uploaded at a time
	fullRunningBytes = 2560 << 10 // 8 full batches run at a time
)

// batchCost returns what a batch is charged in a quota in which a full batch counts as fullBytes.
func batchCost(sizeBytes, fullBytes int) int {
	weighted := min(batchWeight*sizeBytes, fullBytes)
	return max(sizeBytes, weighted, minBatchBytes)
}

// Costs in bytes.
const (
	textItemBytes  = 4 << 10 // a list item that can have a reference and metadata
	pastAuditBytes = 8 << 20 // allows 16 audits of past times at once
	plainItemBytes = 1 << 10 // any other list item
)

// listBytes estimates the memory for the response to a request for a list. It is 0 for other
// requests. Event readers have a quota of their own, since they wait most of the time.
func listBytes(r *http.Request) int {
	limit := func(byDefault int) int {
		if n, err := strconv.Atoi(r.URL.Query().Get("limit")); err == nil {
			return min(max(n, 1), 1000) // the route refuses any other value
		}
		return byDefault
	}
	switch r.Pattern {
	case "GET /v1/totals", "GET /console/order":
		return 1000 * plainItemBytes
	case "GET /console/shop":
		return client.MaxSearchLimit * textItemBytes
	case "GET /v1/accounts/{account}/entries", "GET /v1/transfers", "GET /v1/holds",
		"GET /console/statement/{account}", "GET /console/shop/{list}", "GET /console/transfers", "GET /console/holds":
		return limit(50) * textItemBytes
	case "GET /v1/accounts/{account}/holds":
		return 256 * textItemBytes
	case "GET /v1/audit":
		return pastAuditBytes
	case "GET /v1/audit/balances", "GET /v1/books/group", "GET /console/group":
		return 256 * plainItemBytes
	case "GET /v1/audits/{audit}/balances":
		return limit(1000) * plainItemBytes
	case "GET /v1/accounts", "GET /v1/books/journal", "GET /console/ranking":
		return limit(100) * textItemBytes
	case "GET /v1/accounts/{account}/changes", "GET /v1/audits/{audit}/accounts":
		return limit(256) * plainItemBytes
	}
	return 0
}
