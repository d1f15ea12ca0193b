package httpapi

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/worksheet"
	"raftbank/internal/network/keys"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

// limitsPage returns a page of docs/reference without the commas in its numbers.
func limitsPage(t *testing.T, name string) string {
	t.Helper()
	return regexp.MustCompile(`,(\d{3})`).ReplaceAllString(referencePage(t, name), "$1")
}

// TestReferenceBankLimits compares the limits that apply to every interface with the code.
func TestReferenceBankLimits(t *testing.T) {
	page, row := limitsPage(t, "limits.md"), fmt.Sprintf
	for _, want := range []string{
		row("| Parts in a transfer | %d |", client.MaxParts),
		row("| Id or account name | %d characters |", shard.MaxName),
		row("| Id or account name | %d characters |", client.MaxTextID),
		row("| Reference | %d characters |", client.MaxReference),
		row("| Id, reference, date and metadata together, as JSON | %d bytes |", client.MaxNote),
		row("| Active holds of an account | %d |", ledger.MaxHolds),
		row("| Partial refunds of a payment | %d |", ledger.MaxPartialRefunds),
		row("| Decimal places of a currency | %d |", shard.MaxDigits),
		row("| Search | %d characters in `q` or `reference`; %d metadata pairs with %d bytes together |", client.MaxSearchText, client.MaxSearchMetadata, client.MaxNote),
		row("| Company accounts beside `@world`, `@fees` and `@fx` | %d |", shard.MaxBankAccounts),
		row("| Groups in a report, counted once for each currency | %d |", serverapi.MaxGroups),
		row("| Patterns for the groups of a report | %d |", shard.MaxPatterns),
		row("| Effective date | From %d days ", ledger.MaxDaysBack),
		row("| Rows of a payment or account file | %d |", payfile.MaxEntries),
		row("| One row, without a comment | %d KiB |", payfile.MaxLineBytes>>10),
		row("| A workbook, unpacked | %d MiB,", worksheet.MaxWorkbookBytes>>20),
		row("| Lifetime of a token | %.0f days |", keys.MaxAge.Hours()/24),
		row("| Size of a token | %d bytes,", keys.MaxTokenBytes),
		row("| Revoked tokens that have not expired | %d |", ledger.MaxRevoked),
		row("| Clusters per bank | %d |", shard.MaxClusters),
		row("| Transfers per request from a client to a server | %d |", wire.MaxBatch),
	} {
		if !strings.Contains(page, want) {
			t.Errorf("docs/reference/limits.md lacks the row %s", want)
		}
	}
}

// TestReferenceLimits compares the limits and quotas of a client server with the code.
func TestReferenceLimits(t *testing.T) {
	page := limitsPage(t, "limits.md")
	section := between(page, "## HTTP requests", "## Memory of a client server") +
		between(page, "### Quotas of a client server", "### Quotas of a server")
	l, row := newLimiters(), fmt.Sprintf
	wantRows(t, regexp.MustCompile(`(?m)^\| [^|]+ \| [^|]*\d[^|]* \|`).FindAllString(section, -1), []string{
		row("| URL and headers | %d KiB, or %d KiB with single sign-on |", maxHeaderBytes>>10, maxSignOnHeaderBytes>>10),
		row("| Request body, or one transfer of a batch | %d KiB |", maxBodyBytes>>10),
		row("| Batch | %d transfers and %d MiB |", maxLines, maxBatchBytes>>20),
		row("| Time to send the headers | %.0f s |", headerTimeout.Seconds()),
		row("| Time to send a body | %.0f s; %.0f s for a batch |", bodyReadTimeout.Seconds(), batchReadTimeout.Seconds()),
		row("| Time to read a response | %.0f s; %.0f s without a token; %.0f s for each piece of an event stream |", answerTimeout.Seconds(), anonymousTimeout.Seconds(), writeTimeout.Seconds()),
		row("| Time without a request on a connection | %.0f s |", idleTimeout.Seconds()),
		row("| Open connections | %d |", maxConns),
		row("| Concurrent requests on one HTTP/2 connection | %d |", maxStreams),
		row("| Concurrent requests without a valid token | %d |", l.anonymous.quota.Size()),
		row("| Concurrent requests with a token | %d |", l.requests.quota.Size()),
		row("| Concurrent read requests | %d |", l.reads.quota.Size()),
		row("| Concurrent event readers | %d |", l.readers.quota.Size()),
		row("| Concurrent audits | %d |", l.audits.quota.Size()),
		row("| Concurrent reports | %d |", l.reports.quota.Size()),
		row("| Time for a report, a page of an export or an ordered batch | %.0f min |", workTimeout.Minutes()),
		row("| Concurrent ordered batches | %d |", l.ordered.quota.Size()),
		row("| Concurrent exports | %d |", l.exports.quota.Size()),
		row("| Export, before compression | %d MiB |", l.exportBytes>>20),
		row("| Lists being built or sent | %d MiB |", l.lists.quota.Size()>>20),
		row("| Batches being uploaded or processed | %d MiB. One below %d MiB counts as %d times its size, from %d KiB up to %[2]d MiB. |",
			l.uploads.quota.Size()>>20, fullUploadBytes>>20, batchWeight, minBatchBytes>>10),
		row("| Batches being processed | %d MiB. One below %.1f MiB counts in the same way. |", l.running.quota.Size()>>20, float64(fullRunningBytes)/(1<<20)),
		row("| Batch responses that have not been read | %d MiB |", l.responses.quota.Size()>>20),
	})
}

// TestBatchSizes sends bodies around each size at which the buffer grows, with and without a length.
func TestBatchSizes(t *testing.T) {
	api, line := newAPI(instantBank{}), batchLine("a", "1", "2")
	for _, size := range []int{maxBodyBytes, maxBodyBytes + 1, maxBodyBytes + 2, maxBatchBytes, maxBatchBytes + 1} {
		body := strings.Repeat(" ", size-len(line)-1) + "\n" + line
		for _, length := range []int64{int64(size), -1} {
			r, w := request("POST", "/v1/batches", body), httptest.NewRecorder()
			r.ContentLength = length
			api.ServeHTTP(w, r)
			want, taken := `"committed"`, used(api.limits.uploads)+used(api.limits.running)+used(api.limits.responses)
			if size > maxBatchBytes {
				want = fmt.Sprint("the limit is ", maxBatchBytes)
			}
			if !strings.Contains(w.Body.String(), want) || taken != 0 {
				t.Errorf("%d bytes, Content-Length %d: %.200s; %d bytes stay taken; want a response with %q and 0 bytes taken", size, length, w.Body, taken, want)
			}
		}
	}
}

// timedOut is a body that does not arrive.
type timedOut struct{}

func (timedOut) Read([]byte) (int, error) { return 0, os.ErrDeadlineExceeded }

func TestRefusalsNameTheirLimit(t *testing.T) {
	late := func(r *http.Request) *http.Request { r.Body = io.NopCloser(timedOut{}); return r }
	for want, r := range map[string]*http.Request{
		"the limit is 32768": request("GET", "/v1/status", "", "Cookie: "+strings.Repeat("c", maxHeaderBytes)),
		"the limit is 65536": request("PUT", "/v1/transfers/a", strings.Repeat(" ", maxBodyBytes)+five),
		"within 15s":         late(request("PUT", "/v1/transfers/a", five)),
		"within 1m0s":        late(request("POST", "/v1/batches", five)),
	} {
		if _, text, _ := send(t, newAPI(newBank(t)), r); !strings.Contains(text, want) {
			t.Errorf("want %q: %s", want, text)
		}
	}
}

// TestUnreadPagesAreBounded checks that a caller that does not read its responses can hold only a
// limited number of pages in memory.
func TestUnreadPagesAreBounded(t *testing.T) {
	for path, most := range map[string]int{"/v1/accounts/1/entries?limit=1000": 32, "/v1/events/page": 64} {
		synctest.Test(t, func(t *testing.T) {
			api, slow := newAPI(quiet{}), stalled{wait: make(chan struct{})}
			for range most {
				go api.ServeHTTP(slow, request("GET", path, ""))
				synctest.Wait()
			}
			if _, text, p := send(t, api, request("GET", path, "")); p == nil || p.Code != codeBusy {
				t.Errorf("%s after %d unread ones: %.200s; want code %s", path, most, text, codeBusy)
			}
			close(slow.wait)
			<-time.After(time.Second)
			if status, text, _ := send(t, api, request("GET", path, "")); status != 200 {
				t.Errorf("%s after they were read: %.200s", path, text)
			}
		})
	}
}

// quiet is a bank whose reads return nothing, for tests on the clock of synctest.
type quiet struct{ instantBank }

func (quiet) History(context.Context, client.Account, client.HistoryOptions) (client.History, error) {
	return client.History{}, nil
}

func (quiet) Status(context.Context) (opsapi.Status, error) { return opsapi.Status{}, nil }

func (quiet) Decimals() map[client.Currency]int { return nil }

func (quiet) EventsOf(context.Context, client.EventQuery) (client.Events, error) {
	return client.Events{}, nil
}

func TestEventStreamIsNotBuffered(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w := httptest.NewRecorder()
	newAPI(quiet{}).ServeHTTP(w, request("GET", "/v1/events", "").WithContext(ctx))
	if got := w.Result().Header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("X-Accel-Buffering: %q; want the value no", got)
	}
}

// TestTimeLimits checks when the server gives up on callers that stop sending or reading.
func TestTimeLimits(t *testing.T) {
	const head = " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
	for _, x := range []struct {
		request string
		reads   bool
		limit   time.Duration
	}{
		{"GET /livez" + head, true, headerTimeout},
		{"GET /livez" + head + "\r\n", true, idleTimeout},
		{"PUT /v1/transfers/a" + head + "Content-Length: 9\r\n\r\n", true, bodyReadTimeout},
		{"POST /v1/batches" + head + "Content-Length: 9\r\n\r\n", true, batchReadTimeout},
		{"GET /docs" + head + "\r\n", false, anonymousTimeout},
		{"GET /v1/status" + head + "\r\n", false, answerTimeout},
		{"GET /v1/events" + head + "\r\n", false, writeTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, l := newAPI(quiet{}).Server(nil), make(pipes)
			closed := make(chan time.Time, 1)
			s.http.ConnState = func(_ net.Conn, state http.ConnState) {
				if state == http.StateClosed {
					closed <- time.Now()
				}
			}
			go func() { _ = s.Serve(l) }()
			defer s.Shutdown(t.Context())
			near, far := net.Pipe()
			l <- near
			start := time.Now()
			_, _ = io.WriteString(far, x.request)
			if x.reads {
				_, _ = io.Copy(io.Discard, far)
			}
			if took := (<-closed).Sub(start); took < x.limit || took > x.limit+time.Second {
				t.Errorf("%q was closed after %s, want %s", x.request, took, x.limit)
			}
		})
	}
}
