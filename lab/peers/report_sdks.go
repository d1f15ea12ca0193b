package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
)

// installServices installs both SDKs, PostgreSQL's drivers and testdata/services into $1.
const installServices = `
	python3 -m venv "$1/venv"
	"$1/venv/bin/pip" install --quiet ../../sdk/python 'psycopg[binary]==3.3.11'
	mkdir "$1/service"
	cp testdata/services/pay.* ../suites/clients/testdata/sdk/tsconfig.json "$1/service"
	tar -C ../../sdk/typescript --exclude=node_modules --exclude=dist -cf - . | tar -C "$1" -xf -
	cd "$1"
	npm install --ignore-scripts --no-audit --no-fund --prefer-offline pg@8.23.1
	npm run build -- --noCheck
	node_modules/.bin/tsc -p service --noCheck`

// maxServiceRate is more payments than one process of a service makes in a second.
const maxServiceRate = 50_000

// serviceJob is the standard input of a service. The service fails unless every payment commits.
type serviceJob struct {
	URL      string   `json:"url"` // of a client server, or of PostgreSQL
	Combine  bool     `json:"combine"`
	Callers  int      `json:"callers"`
	Warmup   float64  `json:"warmup"`
	Seconds  float64  `json:"seconds"`
	Payments []string `json:"payments"` // id, customer, shop, amount, fee and reference, with tabs
}

// servicePhase has times in seconds. A service prints one for the warm-up and one for the window.
type servicePhase struct {
	Seconds   float64
	CPU       float64
	Latencies []float64
}

// serviceTarget is a system as a service reaches it.
type serviceTarget struct {
	system  *system
	url     string
	combine bool
	account func(name string) string
}

// sdks compares single payments through each SDK with those through PostgreSQL's driver.
func (s *sitting) sdks(ctx context.Context) error {
	dir, err := s.tempDir()
	if err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "sh", "-ec", installServices, "sh", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("install the SDKs and drivers: %w\n%s", err, out)
	}
	fair, err := s.startPostgres(ctx, "Fair PostgreSQL", pgFair, s.o.duration)
	if err != nil {
		return err
	}
	one, err := s.startContenders(ctx, 1, s.o.duration)
	if err != nil {
		return err
	}
	postgres := serviceTarget{
		system:  fair.system,
		url:     fmt.Sprintf("postgres:///postgres?host=%s&port=%d&user=%s", fair.peer.dir, fair.peer.ports[0], postgresUser),
		account: func(name string) string { return fmt.Sprint(fair.peer.numbers[name]) },
	}
	single := serviceTarget{system: &one.bank.system, url: one.bank.url, account: func(name string) string { return name }}
	combined := single
	combined.combine = true

	ratios := newTable("Single payments from 64 callers: ratios", "Client", "Against", ">Ratio of the rates")
	var all []*contender
	compare := func(peer *contender, own ...*contender) {
		s.alternate(ctx, s.o.runs, slices.Insert(slices.Clone(own), 1, peer)...)
		for _, c := range own {
			ratios.add(c.Name, peer.Name, rateRatio(c, peer, (*result).rate))
		}
		all = append(append(all, own...), peer)
	}
	python := []string{filepath.Join(dir, "venv/bin/python"), filepath.Join(dir, "service/pay.py")}
	node := []string{"node", filepath.Join(dir, "service/dist/pay.mjs")}
	compare(postgres.contender("psycopg", s.o, python), combined.contender("Python, combined", s.o, python), single.contender("Python", s.o, python))
	compare(postgres.contender("node-postgres", s.o, node), combined.contender("Node, combined", s.o, node), single.contender("Node", s.o, node))
	compare(fair.singles, one.singlesHTTP)
	s.print(ratios, rateTable("Single payments from 64 callers", all...))
	return errors.Join(s.postgresTable(ctx, fair), one.bank.check(ctx))
}

// contender starts a service for each run.
func (t serviceTarget) contender(name string, o *options, command []string) *contender {
	return &contender{Name: name, system: t.system, run: func(ctx context.Context, seed uint64) (*result, error) {
		input, err := json.Marshal(t.job(o, seed))
		if err != nil {
			return nil, err
		}
		service := exec.CommandContext(ctx, command[0], command[1:]...)
		service.Stdin = bytes.NewReader(input)
		service.Stderr = os.Stderr
		before, errBefore := loadtest.ProcessUsage(t.system.pids...)
		output, errRun := service.Output()
		after, errAfter := loadtest.ProcessUsage(t.system.pids...)
		if err := errors.Join(errBefore, errRun, errAfter); err != nil {
			return nil, err
		}
		var phases [2]servicePhase
		if err := json.Unmarshal(output, &phases); err != nil {
			return nil, err
		}
		return serviceResult(phases[0], phases[1], float64(after[loadtest.UsageCPU])-float64(before[loadtest.UsageCPU])), nil
	}}
}

func (t serviceTarget) job(o *options, seed uint64) serviceJob {
	warmup := 3 * o.warmup // a new process also has to compile its code
	job := serviceJob{URL: t.url, Combine: t.combine, Callers: shopCallers, Warmup: warmup.Seconds(), Seconds: o.duration.Seconds()}
	load := shopLoad(o, 1, 1)
	load.Seed = seed
	payments := make([]loadtest.Payment, (warmup+o.duration)*maxServiceRate/time.Second)
	loadtest.NewGenerator(topology(o, 1), load, 0, 0).FillPayments(payments)
	for _, p := range payments {
		line := fmt.Sprintf("%s\t%s\t%s\t%d\t%d\t%s", p.ID, t.account(p.Customer), t.account(p.Shop), p.Amount, p.Fee, p.Reference)
		job.Payments = append(job.Payments, line)
	}
	return job
}

// serviceResult takes the servers' CPU time for both phases together.
func serviceResult(warmup, window servicePhase, serversUs float64) *result {
	n := len(window.Latencies)
	latencies := timings{Seconds: window.Latencies}
	b := &report.Bench{Seconds: window.Seconds, Committed: n, TPS: float64(n) / window.Seconds}
	b.Config.WarmupMs = int64(1000 * warmup.Seconds)
	b.LatencyUs.P50 = int64(1e6 * latencies.percentile(50))
	b.LatencyUs.P99 = int64(1e6 * latencies.percentile(99))
	b.CPUUsPerTransfer.Client = new(1e6 * window.CPU / float64(n))
	b.CPUUsPerTransfer.Servers = new(serversUs / float64(n+len(warmup.Latencies)))
	return &result{Bench: b}
}
