package loadtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"raftbank/client"
)

func (s *httpSession) authorize(ctx context.Context, p *purchase) (client.Result, error) {
	expiry := time.Now().Add(holdLifetime).UTC().Format(time.RFC3339)
	body := fmt.Sprintf(`{"from":"%s","to":"@world","amount":"%d","expires_at":"%s","reference":"%s"}`,
		p.customer, p.authorized, expiry, p.reference)
	return s.put(ctx, "/v1/holds/"+p.holdID, body)
}

func (s *httpSession) adjust(ctx context.Context, p *purchase) (client.Result, error) {
	field, amount := "increase", p.increase
	if p.decrease > 0 {
		field, amount = "decrease", p.decrease
	}
	path := "/v1/holds/" + p.holdID + "/adjustments/" + p.adjustmentID + "?from=" + p.customer
	return s.put(ctx, path, fmt.Sprintf(`{"%s":"%d"}`, field, amount))
}

func (s *httpSession) capture(ctx context.Context, p *purchase) (client.Result, error) {
	body := fmt.Sprintf(`{"from":"%s","to":"@world","amount":"%d","force":true,"release_rest":true,"reference":"%s",`+
		`"parts":[{"from":"%s","to":"%s","amount":"%d"}]}`, p.customer, p.cleared(), p.reference, p.customer, FeeAccount, p.fee())
	return s.put(ctx, "/v1/holds/"+p.holdID+"/captures/"+p.captureID, body)
}

// put sends one message of a purchase, and returns its outcome.
func (s *httpSession) put(ctx context.Context, path, body string) (client.Result, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, s.url+path, strings.NewReader(body))
	if err != nil {
		return client.Result{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := s.c.Do(request)
	if err != nil {
		return client.Result{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return client.Result{}, err
	}
	if response.StatusCode != http.StatusOK {
		return failureOf(response.StatusCode, text)
	}
	return client.Result{Outcome: client.Committed}, nil
}
