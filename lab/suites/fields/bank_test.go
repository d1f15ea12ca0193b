package fields

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/tempbank"
	"raftbank/internal/opsclient"
)

// currency has no decimal places, so every output writes an amount below 1,000 in the same way.
const currency = "JPY"

// bank is a bank of two clusters with its three interfaces.
type bank struct {
	t           *testing.T
	client      *client.Client
	url, config string
	numbers     map[string]string // of the accounts, by name
	responses   map[string]any    // by request and format
	serial      int               // the last number that was used to make a value distinctive
}

// must panics if a step that is not under test fails. The stack shows which.
func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func startBank(t *testing.T) *bank {
	servers := must(tempbank.Start(t.Context(), tempbank.Options{Clusters: 2, Empty: true}))
	t.Cleanup(func() { check(servers.Close()) })
	c := must(servers.Open(client.Options{Deadline: time.Minute}))
	t.Cleanup(func() { _ = c.Close() })

	web := httptest.NewUnstartedServer(nil)
	web.Config.Handler = httpapi.New(httpapi.Options{Bank: opsclient.Wrap(c), Listen: web.Listener.Addr()})
	web.Start()
	t.Cleanup(web.Close)

	path := filepath.Join(t.TempDir(), "bank.toml")
	check(os.WriteFile(path, []byte(config.Format(servers.Topology)), 0o600))
	return &bank{t: t, client: c, url: web.URL, config: path,
		numbers: map[string]string{"@fees": client.Fees.String(), "fees": client.Fees.String()}, responses: map[string]any{}}
}

// open returns a new account with a balance, in the cluster with an index.
func (b *bank) open(cluster int, balance uint64) client.Account {
	for {
		name := fmt.Sprintf("owner-%d:jpy", len(b.numbers))
		a := must(b.client.OpenAccount(b.t.Context(), client.Opening{Name: name, Currency: currency}))
		b.numbers[name] = a.String()
		if must(b.client.Balance(b.t.Context(), a)).Server == cluster+1 {
			must(b.client.Transfer(b.t.Context(), client.Transfer{From: client.World, To: a, Amount: client.Units(balance)}))
			return a
		}
	}
}

// awaitFinished returns once every cluster has posted and indexed all transfers.
func (b *bank) awaitFinished() {
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	for len(must(opsclient.Wrap(b.client).InDoubt(ctx)).Transfers) > 0 || len(must(b.client.Search(ctx, client.SearchQuery{AllowPartial: true})).Behind) > 0 {
		check(ctx.Err())
	}
}

// read returns the parsed output of "GET PATH" or "raftbank ARGUMENTS" in a format.
func (b *bank) read(request, format string) any {
	key := request + " " + format
	if b.responses[key] == nil {
		if words := strings.Fields(request); words[0] == "GET" {
			b.responses[key] = parse(b.get(words[1], format), format)
		} else {
			b.responses[key] = parse(b.run(words[1:], format), format)
		}
	}
	return b.responses[key]
}

func (b *bank) get(path, format string) []byte {
	request := must(http.NewRequestWithContext(b.t.Context(), http.MethodGet, b.url+path, nil))
	if format != "json" {
		query := request.URL.Query()
		query.Set("format", format)
		request.URL.RawQuery = query.Encode()
	}
	response := must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	body := must(io.ReadAll(response.Body))
	if response.StatusCode != http.StatusOK {
		b.t.Fatalf("GET %s: %s", request.URL, body)
	}
	return body
}

func (b *bank) run(args []string, format string) []byte {
	var out, notes bytes.Buffer
	args = append(args, "--config", b.config, "-o", format)
	if code := cli.Main(args, strings.NewReader(""), &out, &notes); code != 0 {
		b.t.Fatalf("raftbank %v: exit code %d: %s%s", args, code, &out, &notes)
	}
	return out.Bytes()
}
