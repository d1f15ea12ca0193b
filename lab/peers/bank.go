package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/internal/text/human"
	"raftbank/lab/fixtures/process"
)

// paymentDeadline is the default of raftbank bench.
const paymentDeadline = 10 * time.Second

// replicas is the number of servers in a cluster.
const replicas = 3

// serverSet says which servers a bank has.
type serverSet struct {
	clusters int
	replicas int
	oneCore  bool // each server uses at most one core, even if the machine has more to spare
}

// replicated returns the usual servers of a number of clusters.
func replicated(clusters int) serverSet { return serverSet{clusters: clusters, replicas: replicas} }

// bank is a raftbank that lasts until the section cleans up.
type bank struct {
	system
	servers *process.Bank
	target  *loadtest.Bank // after openShop
	url     string         // after serveHTTP
}

// clustersText says a number of clusters in words.
func clustersText(n int) string { return human.Plural(n, "cluster") }

// startBank starts a bank with the settings that raftbank bench --spawn uses, and suspends it.
func (s *sitting) startBank(ctx context.Context, program string, set serverSet) (*bank, error) {
	b, err := s.newBank(program, set)
	if err != nil {
		return nil, err
	}
	return b, b.start(ctx)
}

// newBank prepares such a bank.
func (s *sitting) newBank(program string, set serverSet) (*bank, error) {
	ports, err := freeport.Take(set.clusters * set.replicas)
	if err != nil {
		return nil, err
	}
	dir, err := s.tempDir()
	if err != nil {
		return nil, err
	}
	b, err := s.bankIn(program, dir, loadtest.Topology(set.clusters, s.o.accounts, ports))
	if err == nil && set.oneCore {
		b.useOneCoreEach()
	}
	return b, err
}

// bankIn prepares a bank in a directory, which may have its data already.
func (s *sitting) bankIn(program, dir string, t *shard.Topology) (*bank, error) {
	servers, err := process.NewBank(program, dir, t)
	if err != nil {
		return nil, err
	}
	s.cleanups = append(s.cleanups, func() {
		if err := servers.Close(); err != nil {
			s.fail(err)
		}
	})
	b := &bank{servers: servers}
	b.caughtUp = b.awaitServing
	if len(t.Servers()) > runtime.NumCPU() {
		b.useOneCoreEach()
	}
	return b, nil
}

func (b *bank) useOneCoreEach() { b.servers.Env = []string{"GOMAXPROCS=1"} }

// start starts the servers, and suspends them once they serve.
func (b *bank) start(ctx context.Context) error {
	if err := b.launch(); err != nil {
		return err
	}
	_, _, err := b.suspend(ctx)
	return err
}

// launch starts the servers' processes.
func (b *bank) launch() error {
	if err := b.servers.Start(b.servers.All()...); err != nil {
		return err
	}
	b.pids = nil
	for _, n := range b.servers.All() {
		b.pids = append(b.pids, b.servers.Server(n).Pid())
	}
	return nil
}

// tempDir makes a directory that lasts until the section cleans up.
func (s *sitting) tempDir() (string, error) {
	dir, err := os.MkdirTemp(s.dir, "bank-")
	s.cleanups = append(s.cleanups, func() { _ = os.RemoveAll(dir) }) // what stays is removed at the end
	return dir, err
}

func (b *bank) awaitServing(ctx context.Context) error {
	if _, err := b.servers.Serving(b.servers.All()...); err != nil {
		return err
	}
	_, err := process.Await(startBound, "the accounts are open", func() (bool, string) {
		for _, c := range b.servers.Topology.Clusters {
			if _, err := b.servers.Client.Balance(ctx, client.Account(c.Range.First)); err != nil {
				return ctx.Err() != nil, err.Error()
			}
		}
		return true, ""
	})
	return err
}

// shopLoad returns the shop workload from one client.
func shopLoad(o *options, batch, inFlight int) loadtest.Options {
	return loadtest.Options{Workload: loadtest.Shop, Customers: o.customers, Clients: 1, Batch: batch, InFlight: inFlight,
		Cross: loadtest.AsPairsFall, Warmup: o.warmup, Duration: o.duration}
}

// startShop starts a bank with the accounts of a load.
func (s *sitting) startShop(ctx context.Context, program string, set serverSet, load loadtest.Options) (*bank, error) {
	s.logf("opening %s in %s", human.Plural(load.Customers, "customer"), clustersText(set.clusters))
	b, err := s.startBank(ctx, program, set)
	if err != nil {
		return nil, err
	}
	if b.target, err = loadtest.OpenBank(b.servers.Topology, "", load, paymentDeadline); err != nil {
		return nil, err
	}
	s.cleanups = append(s.cleanups, func() { _ = b.target.Close() }) // the bank is discarded
	b.target.Processes = b.pids
	return b, b.during(ctx, func() error { return b.target.OpenShop(ctx) })
}

// openSales adds the accounts of the sales workload to a bank of startShop.
func (s *sitting) openSales(ctx context.Context, b *bank, load loadtest.Options) (*loadtest.Bank, error) {
	target, err := loadtest.OpenBank(b.servers.Topology, "", load, paymentDeadline)
	if err != nil {
		return nil, err
	}
	s.cleanups = append(s.cleanups, func() { _ = target.Close() }) // the bank is discarded
	target.Processes = b.pids
	return target, b.during(ctx, func() error { return target.OpenShop(ctx) })
}

// contender returns a load on the bank, through the Go client or its HTTP server.
func (b *bank) contender(name string, load loadtest.Options, viaHTTP bool) *contender {
	return &contender{Name: name, system: &b.system, run: func(ctx context.Context, seed uint64) (*result, error) {
		load.Seed = seed
		if viaHTTP {
			return runOn(ctx, &loadtest.HTTP{Bank: b.target.With(load), URL: b.url}, b.servers.Topology, load)
		}
		return runOn(ctx, b.target.With(load), b.servers.Topology, load)
	}}
}

// check reports an error if the bank has lost money or its replicas differ.
func (b *bank) check(ctx context.Context) error {
	return b.during(ctx, func() error { return b.checkRunning(ctx) })
}

// checkRunning is check for a bank that is not suspended.
func (b *bank) checkRunning(ctx context.Context) error {
	c, err := b.target.Check(ctx)
	if err == nil && (c.OK == nil || !*c.OK) {
		return fmt.Errorf("the check after the load failed: %s", c.Note)
	}
	return err
}

// serveHTTP adds a client server to a shop's bank, with a warm name cache. Its CPU time counts as
// the servers'.
func (s *sitting) serveHTTP(ctx context.Context, b *bank, load loadtest.Options) error {
	return b.during(ctx, func() error {
		if err := s.startClientServer(ctx, b); err != nil {
			return err
		}
		customers, shops := loadtest.ShopAccounts(load)
		return mention(ctx, b.url, append(customers, shops...))
	})
}

// startClientServer adds a client server to a running bank, as the last of its processes.
func (s *sitting) startClientServer(ctx context.Context, b *bank) error {
	ports, err := freeport.Take(1)
	if err != nil {
		return err
	}
	p, err := process.Start(b.servers.Program, filepath.Join(b.servers.Dir, "client.log"), nil,
		"client", "--serve", "--config", b.servers.Config, "--port", fmt.Sprint(ports[0]))
	if err != nil {
		return err
	}
	s.cleanups = append(s.cleanups, p.Kill)
	b.pids, b.url = append(b.pids, p.Pid()), fmt.Sprintf("http://127.0.0.1:%d", ports[0])
	b.target.Processes = b.pids
	if err := awaitHTTP(ctx, b.url); err != nil {
		return fmt.Errorf("%w\n%s", err, p.Log())
	}
	return nil
}

// awaitHTTP waits until an HTTP server is ready.
func awaitHTTP(ctx context.Context, url string) error {
	_, err := process.Await(startBound, "the HTTP server is ready", func() (bool, string) {
		_, err := request(ctx, http.MethodGet, url+"/readyz", "")
		return err == nil || ctx.Err() != nil, fmt.Sprint(err)
	})
	return err
}

// mention makes a client server learn names, with the fewest payments that name them all. The
// accounts in the first half must have money.
func mention(ctx context.Context, url string, names []string) error {
	const paymentsPerBatch = 250
	var parts, lines []string
	for i, payee := range names[len(names)/2:] {
		parts = append(parts, fmt.Sprintf(`{"from":%q,"to":%q,"amount":"1"}`, names[i%(len(names)/2)], payee))
	}
	for some := range slices.Chunk(parts, client.MaxParts) {
		lines = append(lines, fmt.Sprintf(`{"id":%q,"parts":[%s]}`+"\n", client.NewID(), strings.Join(some, ",")))
	}
	for batch := range slices.Chunk(lines, paymentsPerBatch) {
		body, err := request(ctx, http.MethodPost, url+"/v1/batches", strings.Join(batch, ""))
		if err != nil || bytes.Count(body, []byte(`"status":"committed"`)) != len(batch) {
			return errors.Join(fmt.Errorf("warm the HTTP server's name cache: %.300s", body), err)
		}
	}
	return nil
}

// request sends lines of JSON and returns the response's body. Any status but 200 is an error.
func request(ctx context.Context, method, url, lines string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(lines))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/x-ndjson")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", url, response.Status)
	}
	return body, err
}
