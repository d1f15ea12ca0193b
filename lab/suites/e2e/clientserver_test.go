//go:build e2e

package e2e

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// clientServer is a running client server of a bank without tokens.
type clientServer struct {
	url  string
	http *http.Client
}

// startClientServer returns when the new process has heard from every cluster.
func (b *bank) startClientServer(port int, flags ...string) clientServer {
	args := append([]string{"client", "--serve", "--port", fmt.Sprint(port), "--config", b.Config}, flags...)
	p, err := process.Start(binary, filepath.Join(b.Dir, fmt.Sprint("client-", port, ".log")), nil, args...)
	b.must(err)
	b.t.Cleanup(p.Kill)
	s := clientServer{url: fmt.Sprint("http://127.0.0.1:", port), http: &http.Client{Timeout: runBound, Transport: &http.Transport{}}}
	b.t.Cleanup(s.http.CloseIdleConnections)
	for _, c := range b.Topology.Clusters {
		b.until(fmt.Sprint("the client server reads from ", c.Shard), func() (bool, string) {
			a := s.send("GET", fmt.Sprint("accounts/", c.Range.First), "")
			return a.status == http.StatusOK, a.body
		})
	}
	return s
}

// httpAnswer is a response, with the fields that the tests look at.
type httpAnswer struct {
	Code, Retry, Detail, Balance, State, Key string

	status int // 0 if there was no response
	header http.Header
	body   string
}

// outcome returns "committed", or the code of the problem.
func (a httpAnswer) outcome() string {
	if a.status == http.StatusOK {
		return "committed"
	}
	return cmp.Or(a.Code, a.body)
}

// send sends a request once. The path is relative to /v1/.
func (s clientServer) send(method, path, body string) httpAnswer {
	request, err := http.NewRequest(method, s.url+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return httpAnswer{body: err.Error()}
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := s.http.Do(request)
	if err != nil {
		return httpAnswer{body: err.Error()}
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	a := httpAnswer{status: response.StatusCode, header: response.Header, body: string(text)}
	if err := errors.Join(err, json.Unmarshal(text, &a)); err != nil {
		return httpAnswer{body: err.Error()}
	}
	return a
}

// insist repeats a request as docs/guide/retries.md says. After runBound it returns the last answer.
func (s clientServer) insist(method, path, body string) (a httpAnswer) {
	_, _ = process.Await(runBound, path, func() (bool, string) {
		a = s.send(method, path, body)
		return a.Retry != "same_id", a.body
	})
	return a
}

func (s clientServer) requireOK(t *testing.T, method, path, body string) httpAnswer {
	t.Helper()
	a := s.insist(method, path, body)
	require.Equal(t, http.StatusOK, a.status, "%s %s: %s", method, path, a.body)
	return a
}
