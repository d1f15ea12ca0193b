//go:build compat

package compat

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// recordWebhook stores a position after the first of two payments of each cluster.
func (r release) recordWebhook(t *testing.T, p programs) {
	if r.before(t, preview03) {
		return
	}
	b := newBank(t, p)
	b.do("start")
	b.do("$ transfer 1 2 1 --reference delivered-1")
	b.do("$ transfer 11 12 1 --reference delivered-2")
	got, sender := b.sendWebhooks(func(reference string) bool { return strings.HasPrefix(reference, "delivered") })
	got.await(b, "delivered-1", "delivered-2")

	// The sender has saved its position once it tries the next event.
	b.do("$ transfer 1 2 1 --reference waiting-1")
	b.do("$ transfer 11 12 1 --reference waiting-2")
	got.await(b, "waiting-1")
	sender.Kill()
	b.do("kill")
	b.pack(r.file("webhook.tar.zst"))
}

// TestWebhooksResume checks that the sender neither repeats nor skips an event after an upgrade.
func TestWebhooksResume(t *testing.T) {
	for _, r := range releasesSince(t, preview03) {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			b := storedBank(t, r.file("webhook.tar.zst"))
			b.do("start")
			got, _ := b.sendWebhooks(func(string) bool { return true })

			// A cluster's events arrive in order, so a repeated one would precede these.
			b.do("$ transfer 1 2 1 --reference new-1")
			b.do("$ transfer 11 12 1 --reference new-2")
			got.await(b, "new-1", "new-2")
			require.ElementsMatch(t, []string{"waiting-1", "waiting-2", "new-1", "new-2"}, got.all())
		})
	}
}

// deliveries has the references of the payments that a receiver was sent.
type deliveries struct {
	mu         sync.Mutex
	references []string // guarded by mu
}

func (d *deliveries) add(reference string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.references = append(d.references, reference)
}

func (d *deliveries) all() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.references)
}

func (d *deliveries) await(b *bank, references ...string) {
	b.await(fmt.Sprint("the receiver has ", references), func() (bool, string) {
		return len(missing(references, d.all())) == 0, fmt.Sprint(d.all())
	})
}

var referenceField = regexp.MustCompile(`"reference":"([^"]+)"`)

// sendWebhooks starts a sender, and a receiver that answers 503 to the events that it does not accept.
func (b *bank) sendWebhooks(accepts func(reference string) bool) (*deliveries, *process.Process) {
	got := &deliveries{}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a broken request has no reference
		reference := firstMatch(referenceField, string(body))
		got.add(reference)
		if !accepts(reference) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	b.t.Cleanup(receiver.Close)
	const endpoint = "[[endpoint]]\nname = \"shop\"\nurl = %q\nsecret = \"whsec_%s\"\nstart = \"beginning\"\n"
	b.write("webhooks.toml", fmt.Sprintf(endpoint, receiver.URL, strings.Repeat("test", 8)))
	return got, b.background(b.client, "webhook", "webhooks.toml", "--data-dir", "positions")
}
