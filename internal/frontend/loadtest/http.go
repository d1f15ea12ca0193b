package loadtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"raftbank/client"
)

// HTTP is a Bank that is loaded through its HTTP API. It runs only the shop and cards workloads.
type HTTP struct {
	*Bank
	URL string // the base URL of the client server, such as http://127.0.0.1:9000
}

// Connect implements Target. Connections are opened by the first requests and then kept.
func (h *HTTP) Connect(context.Context, int) (Session, error) {
	return &httpSession{url: h.URL, c: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: h.inFlight()}}}, nil
}

type httpSession struct {
	url string
	c   *http.Client
}

// Transfer implements Session.
func (*httpSession) Transfer(context.Context, []client.Transfer) (client.Tally, error) {
	return client.Tally{}, errors.ErrUnsupported
}

// Read implements Session.
func (*httpSession) Read(context.Context, client.Account) error { return errors.ErrUnsupported }

// Close implements Session.
func (s *httpSession) Close() error {
	s.c.CloseIdleConnections()
	return nil
}

// Pay implements Payer: one payment is a PUT, and several are a batch.
func (s *httpSession) Pay(ctx context.Context, ps []Payment) (client.Tally, error) {
	began := time.Now()
	status, body, err := s.send(ctx, ps)
	if err != nil {
		return client.Tally{}, err
	}
	took := time.Since(began)
	tally := client.Tally{Committed: []client.Commits{{Kind: client.Intra, Latency: took}, {Kind: client.Cross, Latency: took}}}
	for i := range ps {
		line := body // a problem applies to the whole request
		if status == http.StatusOK {
			line, body, _ = bytes.Cut(body, []byte("\n"))
		}
		// Decoding every line would take CPU time from the bank, which shares the machine.
		if bytes.Contains(line, []byte(`"status":"committed"`)) {
			at := 0
			if ps[i].Kind == client.Cross {
				at = 1
			}
			tally.Committed[at].Count++
			continue
		}
		r, err := failureOf(status, line)
		if err != nil {
			return client.Tally{}, err
		}
		r.Kind, r.Latency = ps[i].Kind, took
		tally.Others = append(tally.Others, client.Other{Index: i, Result: r})
	}
	return tally, nil
}

// send makes one request and returns the response's status and body.
func (s *httpSession) send(ctx context.Context, ps []Payment) (int, []byte, error) {
	method, path, contentType := http.MethodPost, "/v1/batches", "application/x-ndjson"
	if len(ps) == 1 {
		method, path, contentType = http.MethodPut, "/v1/transfers/"+ps[0].ID, "application/json"
	}
	text := make([]byte, 0, 256*len(ps))
	for i := range ps {
		text = appendPayment(text, &ps[i], len(ps) > 1)
	}
	request, err := http.NewRequestWithContext(ctx, method, s.url+path, bytes.NewReader(text))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", contentType)
	response, err := s.c.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body := bytes.NewBuffer(make([]byte, 0, 320*len(ps)+bytes.MinRead))
	_, err = io.Copy(body, response.Body)
	return response.StatusCode, body.Bytes(), err
}

// appendPayment appends a payment as one line of JSON.
func appendPayment(b []byte, p *Payment, withID bool) []byte {
	add := func(texts ...string) {
		for _, text := range texts {
			b = append(b, text...)
		}
	}
	add("{")
	if withID {
		add(`"id":"`, p.ID, `",`)
	}
	add(`"parts":[{"from":"`, p.Customer, `","to":"`, p.Shop, `","amount":"`)
	b = strconv.AppendUint(b, p.Amount, 10)
	add(`"},{"from":"`, p.Customer, `","to":"`, FeeAccount, `","amount":"`)
	b = strconv.AppendUint(b, p.Fee, 10)
	add(`"}],"reference":"`, p.Reference, "\"}\n")
	return b
}

// failureOf returns the result of a payment that did not commit, from a line of a batch response or
// from the problem of a failed request. The problem's code becomes the reason or the cause.
func failureOf(status int, text []byte) (client.Result, error) {
	var line struct {
		Problem struct{ Code, Detail, Retry string }
	}
	p := &line.Problem
	var into any = p
	if status == http.StatusOK {
		into = &line
	}
	if err := json.Unmarshal(text, into); err != nil || p.Code == "" {
		return client.Result{}, fmt.Errorf("unexpected HTTP response with status %d: %.200q", status, text)
	}
	switch {
	case p.Retry == "new_id":
		return client.Result{Outcome: client.Aborted, Reason: client.Reason(p.Code)}, nil
	case p.Code == "outcome_unknown":
		return client.Result{Outcome: client.Unknown, Cause: client.Cause(p.Code), Detail: p.Detail}, nil
	}
	return client.Result{Outcome: client.Unavailable, Cause: client.Cause(p.Code), Detail: p.Detail}, nil
}
