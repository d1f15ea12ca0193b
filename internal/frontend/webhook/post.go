package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

const (
	requestTimeout   = 30 * time.Second
	maxResponseBytes = 64 << 10 // the read limit for a response's headers, and for its body
)

// newTransport returns a transport that ignores HTTP_PROXY and its relatives.
func newTransport() *http.Transport {
	return &http.Transport{
		ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: maxResponseBytes, DisableCompression: true,
		// A request that times out closes an HTTP/1.1 connection, but only its stream of an HTTP/2
		// connection. The ping closes a silent one before the next attempt.
		HTTP2: &http.HTTP2Config{SendPingTimeout: requestTimeout / 2, PingTimeout: requestTimeout / 2},
	}
}

// rejection is a response other than 2xx.
type rejection struct {
	status     int
	retryAfter time.Duration // 0: the receiver did not ask for a delay
}

func (r *rejection) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("the receiver answered %d %s", r.status, http.StatusText(r.status)))
	if r.status/100 == 3 {
		text += "; redirects are not followed, so set the endpoint's url to the final address"
	}
	return text
}

// post sends an event once. It returns nil if the receiver answered with 2xx.
func (d *delivery) post(ctx context.Context, event FeedEvent) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, d.url, bytes.NewReader(event.JSON))
	if err != nil {
		return withoutURL(err)
	}
	now := time.Now()
	var signatures []string
	for _, signer := range d.signers {
		signature, err := signer.Sign(event.ID, now, event.JSON)
		if err != nil {
			return fmt.Errorf("cannot sign the event: %w", err)
		}
		signatures = append(signatures, signature)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "raftbank-webhook")
	r.Header.Set(standardwebhooks.HeaderWebhookID, event.ID)
	r.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	r.Header.Set(standardwebhooks.HeaderWebhookSignature, strings.Join(signatures, " "))
	sender := http.Client{Transport: d.transport, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := sender.Do(r)
	if err != nil {
		return withoutURL(err)
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxResponseBytes)) // so that the connection can be reused
	if response.StatusCode/100 == 2 {
		return nil
	}
	return &rejection{response.StatusCode, parseRetryAfter(response.Header.Get("Retry-After"))}
}

// withoutURL removes the URL, which can contain credentials, from an error of net/http.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// parseRetryAfter reads a number of seconds or a date. It returns 0 for anything else.
func parseRetryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(value); err == nil {
		return time.Until(date)
	}
	return 0
}
