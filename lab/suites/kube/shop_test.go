//go:build kube && linux

package kube

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// customers is large enough for a split to move some of them.
const customers = 12

// How the shop times its requests.
const (
	connectTimeout = time.Second
	requestTimeout = 30 * time.Second // long, so that a retry does not hide a server that waits
	paymentPause   = 50 * time.Millisecond
	retryPause     = 200 * time.Millisecond
)

// errRefused means that the bank has not applied a payment, and never will.
var errRefused = errors.New("refused")

// shop is an application that pays one cent at a time through the chart's HTTP Service.
type shop struct {
	t     *testing.T
	login atomic.Pointer[login]
	sent  int

	mu   sync.Mutex // guards paid
	paid []int      // the numbers of the acknowledged payments
}

type login struct {
	host, token string
	tls         *tls.Config
}

func customer(payment int) string  { return fmt.Sprintf("customer-%d:eur", payment%customers) }
func paymentID(payment int) string { return fmt.Sprintf("shop-%d", payment) }

// request sends one request on a new connection, and decodes the response into result.
func (l *login) request(ctx context.Context, method, path, body string, result any) error {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+l.host+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+l.token)
	request.Header.Set("Content-Type", "application/json")
	dialer := net.Dialer{Timeout: connectTimeout}
	transport := http.Transport{DialContext: dialer.DialContext, TLSClientConfig: l.tls, DisableKeepAlives: true}
	client := http.Client{Timeout: requestTimeout, Transport: &transport}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusUnprocessableEntity {
		return errRefused
	}
	if response.StatusCode >= 300 {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s %s: %s", method, path, text)
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (s *shop) request(method, path, body string, result any) error {
	return s.login.Load().request(s.t.Context(), method, path, body, result)
}

func (s *shop) openAccounts() {
	for i := range customers {
		await(s.t, "an account is opened", func() error {
			return s.request(http.MethodPut, "accounts/"+customer(i), `{"currency": "EUR", "credit_line": "1000000"}`, new(any))
		})
	}
}

// send sends a payment, which goes from one customer to the next.
func (s *shop) send(payment int) error {
	body := fmt.Sprintf(`{"parts": [{"from": %q, "to": %q, "amount": "1"}]}`, customer(payment), customer(payment+1))
	return s.request(http.MethodPut, "transfers/"+paymentID(payment), body, new(any))
}

// pay makes a new payment, and retries it until its outcome is known.
func (s *shop) pay() error {
	s.sent++
	ctx, cancel := context.WithTimeout(s.t.Context(), stepBound)
	defer cancel()
	for err := s.send(s.sent); err != nil; err = s.send(s.sent) {
		s.t.Logf("%s: %v", paymentID(s.sent), err)
		if errors.Is(err, errRefused) {
			return nil
		}
		if !pause(ctx, retryPause) {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paid = append(s.paid, s.sent)
	return nil
}

func (s *shop) acknowledged() []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.paid // only ever appended to
}

// pause waits, and returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// payDuring pays before, during and after an operation, and then checks the statements. It returns
// the longest time that a payment took, with its retries.
func (s *shop) payDuring(name string, operation func()) (longest time.Duration) {
	before := len(s.acknowledged())
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	var payer sync.WaitGroup
	s.t.Cleanup(payer.Wait)
	payer.Go(func() {
		for pause(ctx, paymentPause) {
			began := time.Now()
			err := s.pay()
			longest = max(longest, time.Since(began))
			if err != nil && s.t.Context().Err() == nil {
				s.t.Errorf("a payment has no outcome: %v", err)
			}
		}
	})
	s.awaitPayments()
	operation()
	s.awaitPayments()
	stop()
	payer.Wait()
	s.checkStatements(s.acknowledged())
	s.t.Logf("RESULT %s: the longest of %d payments took %s", name, len(s.acknowledged())-before, longest.Round(10*time.Millisecond))
	return longest
}

func (s *shop) awaitPayments() {
	want := len(s.acknowledged()) + 3
	await(s.t, "payments commit", func() error {
		if got := len(s.acknowledged()); got < want {
			return fmt.Errorf("%d of %d", got, want)
		}
		return nil
	})
}

// checkStatements checks that each payment was debited and credited exactly once, and no other.
func (s *shop) checkStatements(payments []int) {
	s.t.Helper()
	entries := s.countEntries()
	for _, payment := range payments {
		debit := entry{customer(payment), paymentID(payment), "-1"}
		credit := entry{customer(payment + 1), paymentID(payment), "1"}
		if entries[debit] != 1 || entries[credit] != 1 {
			s.t.Fatalf("%s was debited %d times and credited %d times", debit.ID, entries[debit], entries[credit])
		}
		delete(entries, debit)
		delete(entries, credit)
	}
	if len(entries) > 0 {
		s.t.Fatalf("unexpected entries: %v", entries)
	}
	s.t.Logf("all %d payments are there once", len(payments))
}

type entry struct{ Account, ID, Amount string }

// countEntries counts the entries that moved money in the customers' statements.
func (s *shop) countEntries() map[entry]int {
	counts := map[entry]int{}
	for i := range customers {
		query := url.Values{}
		for {
			var page struct {
				Entries []struct{ ID, Amount, Result string }
				Next    string
			}
			await(s.t, "a statement is read", func() error {
				return s.request(http.MethodGet, "accounts/"+customer(i)+"/entries?"+query.Encode(), "", &page)
			})
			for _, e := range page.Entries {
				if e.Result == "posted" {
					counts[entry{customer(i), e.ID, e.Amount}]++
				}
			}
			if page.Next == "" {
				break
			}
			query.Set("after", page.Next)
		}
	}
	return counts
}
