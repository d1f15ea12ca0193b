//go:build kube && linux

package kube

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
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

// errRefused means that the bank has not applied a payment, and never will.
var errRefused = errors.New("refused")

// shop is an application that pays one cent at a time through the chart's HTTP Service.
type shop struct {
	t     *testing.T
	api   *controlPlane
	login atomic.Pointer[login]
	sent  int

	mu   sync.Mutex // guards paid
	paid []int      // the numbers of the acknowledged payments
}

type login struct {
	service, token string
	tls            *tls.Config
}

func customer(payment int) string  { return fmt.Sprintf("customer-%d:eur", payment%customers) }
func paymentID(payment int) string { return fmt.Sprintf("shop-%d", payment) }

// endpoint picks a ready endpoint of a Service, as kube-proxy would for a new connection.
func (c *controlPlane) endpoint(service string) (string, error) {
	var list struct {
		Items []struct {
			Ports     []struct{ Port int }
			Endpoints []struct {
				Addresses  []string
				Conditions struct{ Ready bool }
			}
		}
	}
	const path = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name="
	if err := c.get(path+service, &list); err != nil {
		return "", err
	}
	var ready []string
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			if e.Conditions.Ready {
				ready = append(ready, net.JoinHostPort(e.Addresses[0], fmt.Sprint(slice.Ports[0].Port)))
			}
		}
	}
	if len(ready) == 0 {
		return "", fmt.Errorf("the Service %s has no ready endpoint", service)
	}
	return ready[rand.N(len(ready))], nil
}

// request sends one request on a new connection, and decodes the response into result.
func (s *shop) request(method, path, body string, result any) error {
	l := s.login.Load()
	address, err := s.api.endpoint(l.service)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(s.t.Context(), method, "https://"+address+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Host = l.service + ":9000"
	request.Header.Set("Authorization", "Bearer "+l.token)
	request.Header.Set("Content-Type", "application/json")
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: l.tls, DisableKeepAlives: true}}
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
		if !pause(ctx, retryDelay) {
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

// payDuring pays before, during and after an operation, and then checks the statements.
func (s *shop) payDuring(operation func()) {
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	var payer sync.WaitGroup
	s.t.Cleanup(payer.Wait)
	payer.Go(func() {
		for pause(ctx, 100*time.Millisecond) {
			err := s.pay()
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
