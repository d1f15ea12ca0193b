package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// build is a program under test.
type build struct{ name, program string }

// holder is the name of a token. Every application has its own, as in production.
type holder string

const (
	shopHolder       holder = "shop"
	feedHolder       holder = "feed"
	supportHolder    holder = "support"
	accountantHolder holder = "accountant"
	operatorHolder   holder = "operator"
)

var holderRights = map[holder]string{
	shopHolder:       "accounts,operate",
	feedHolder:       "read",
	supportHolder:    "read",
	accountantHolder: "read",
	operatorHolder:   "operate",
}

// protectedBank is one cluster of three servers with TLS, tokens and the default settings.
type protectedBank struct {
	bank
	tokens  map[holder]string
	clients map[holder]*client.Client
}

// startProtected starts a bank in a directory, which may have its data already. Close the bank
// after an error too.
func startProtected(ctx context.Context, v build, dir string, size bankSize) (*protectedBank, error) {
	b := &protectedBank{tokens: map[holder]string{}, clients: map[holder]*client.Client{}}
	ports, err := freeport.Take(3)
	if err != nil {
		return b, err
	}
	b.servers, err = process.NewBank(v.program, dir, loadtest.Topology(1, size.numbered, ports))
	if err != nil {
		return b, err
	}
	if err := b.createTokens(ctx); err != nil {
		return b, err
	}
	_ = b.servers.Client.Close() // it has no token
	b.servers.Client = b.clients[operatorHolder]
	if err := b.servers.Start(b.servers.All()...); err != nil {
		return b, err
	}
	for _, n := range b.servers.All() {
		b.pids = append(b.pids, b.servers.Server(n).Pid())
	}
	b.caughtUp = b.awaitServing
	b.target, err = loadtest.OpenBank(b.servers.Topology, b.tokens[shopHolder], size.load(), paymentDeadline)
	if err != nil {
		return b, err
	}
	b.target.Processes = b.pids
	return b, b.awaitServing(ctx)
}

// bankSize is the number of accounts in a bank.
type bankSize struct {
	numbered  uint64
	customers int
}

// load returns the shop workload at the top rate, without a duration.
func (s bankSize) load() loadtest.Options {
	return shopLoad(&options{customers: s.customers}, shopBatch, shopBatchesInFlight)
}

// createTokens creates the bank's key if it has none, and a token and a client for each holder.
func (b *protectedBank) createTokens(ctx context.Context) error {
	key := filepath.Join(b.servers.Dir, "bank.key")
	if _, err := os.Stat(key); err != nil {
		if _, err := b.run(ctx, "", "init", "--key-file", key); err != nil {
			return err
		}
	}
	for name, rights := range holderRights {
		token, err := b.run(ctx, "", "token", "create", string(name), "--rights", rights, "--key-file", key)
		if err != nil {
			return err
		}
		b.tokens[name] = strings.TrimSpace(token)
		c, err := client.OpenWith(clienthook.Topology(b.servers.Topology), "", client.Options{Token: b.tokens[name]})
		if err != nil {
			return err
		}
		b.clients[name] = c
	}
	return nil
}

// close kills the servers and keeps their data.
func (b *protectedBank) close() error {
	for _, c := range b.clients {
		_ = c.Close() // it has nothing to save
	}
	if b.target != nil {
		_ = b.target.Close()
	}
	if b.servers == nil {
		return nil
	}
	return b.servers.Close()
}

func (b *protectedBank) environment(as holder) []string {
	return []string{"RAFTBANK_CONFIG=" + b.servers.Config, "RAFTBANK_TOKEN=" + b.tokens[as]}
}

// run runs a command of the bank's own version, and returns its output.
func (b *protectedBank) run(ctx context.Context, as holder, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, b.servers.Program, args...)
	cmd.Env = append(process.CleanEnviron(), b.environment(as)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("raftbank %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return string(out), nil
}

// start starts a command that runs until it is stopped, with an empty log.
func (b *protectedBank) start(as holder, args ...string) (*process.Process, error) {
	log := filepath.Join(b.servers.Dir, args[0]+".log")
	if err := os.RemoveAll(log); err != nil {
		return nil, err
	}
	return process.Start(b.servers.Program, log, b.environment(as), args...)
}

func (b *protectedBank) backupDir() string { return filepath.Join(b.servers.Dir, backupFolder) }

func (b *protectedBank) backUp(ctx context.Context) error {
	_, err := b.run(ctx, operatorHolder, "backup", b.backupDir())
	return err
}

// trialBalance requests the trial balance of this month.
func (b *protectedBank) trialBalance(ctx context.Context) error {
	month := time.Now().UTC().Format("2006-01")
	_, err := b.run(ctx, accountantHolder, "books", "trial-balance", "--month", month, "-o", "csv")
	return err
}

// pay makes a number of shop payments.
func (b *protectedBank) pay(ctx context.Context, size bankSize, payments int) error {
	load := size.load()
	load.Transfers = payments
	load.Duration = 12 * time.Hour
	r, err := runOn(ctx, b.target.With(load), b.servers.Topology, load)
	if err == nil && r.Bench.Committed != payments {
		return fmt.Errorf("only %d of %d payments committed: %s", r.Bench.Committed, payments, r.Bench.FirstFailure)
	}
	return err
}

// term returns the sum of the leaders' Raft terms, which each election raises.
func (b *bank) term() (term uint64, err error) {
	_, err = process.Await(startBound, "every cluster has a leader", func() (bool, string) {
		term = 0
		for _, cluster := range b.servers.Status().Shards {
			leader := cluster.LeadingServer()
			if leader == nil {
				return false, fmt.Sprint(cluster)
			}
			term += leader.Term
		}
		return term != 0, "no status"
	})
	return term, err
}

// electionsDuring runs a task and counts the elections meanwhile.
func (b *bank) electionsDuring(task func() error) (int, error) {
	before, err := b.term()
	if err != nil {
		return 0, err
	}
	errTask := task()
	after, err := b.term()
	return int(after - before), errors.Join(errTask, err)
}
