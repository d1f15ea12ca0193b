package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// The reads of warmReads. Like raftbank's answers, their rows name the other accounts. Unlike
// raftbank's statements, they have no running balance.
const (
	balanceQuery = `SELECT * FROM shop_accounts WHERE id = $1`
	paymentQuery = `SELECT p.*, c.name, s.name FROM payments p
  JOIN shop_accounts c ON c.id = customer JOIN shop_accounts s ON s.id = shop WHERE p.id = $1`
	customerQuery = `SELECT p.*, a.name FROM payments p JOIN shop_accounts a ON a.id = shop
  WHERE customer = $1 ORDER BY paid_at DESC LIMIT 20`
	shopQuery = `SELECT p.*, a.name FROM payments p JOIN shop_accounts a ON a.id = customer
  WHERE shop = $1 ORDER BY paid_at DESC LIMIT 50`
)

// startWarmPostgres starts the fair PostgreSQL with the same history as the banks, and returns two
// ways to read it. To save time, it builds the indexes after the rows, and leaves out the search
// index, which no read uses.
func (s *sitting) startWarmPostgres(ctx context.Context) (service, direct *warmSystem, err error) {
	s.logf("filling PostgreSQL")
	h := s.history()
	o := *s.o
	o.customers = h.customers
	started, stop, err := start(ctx, &o, s.dir, topology(&o, 1), pgSync)
	if err != nil {
		return nil, nil, err
	}
	p := started.(*postgres)
	s.cleanups = append(s.cleanups, func() {
		_ = p.system().signal(syscall.SIGCONT) // it may have exited
		stop()
	})
	if err := p.copyHistory(ctx, h); err != nil {
		return nil, nil, fmt.Errorf("fill PostgreSQL: %w", err)
	}
	old := h.sample()
	direct, err = s.connectReaders(ctx, p, old)
	if err != nil {
		return nil, nil, err
	}
	service, err = s.startService(ctx, p, old)
	if err != nil {
		return nil, nil, err
	}
	_, _, err = service.suspend(ctx) // with the servers, which both share
	return service, direct, err
}

func (p *postgres) system() *system {
	return &system{pids: pids(p.servers), caughtUp: p.awaitStandbys}
}

// connectReaders gives each reader a connection to PostgreSQL.
func (s *sitting) connectReaders(ctx context.Context, p *postgres, old *sample) (*warmSystem, error) {
	idle := make(chan *pgx.Conn, warmReaders)
	for range warmReaders {
		c, err := p.connect(ctx, 0)
		if err != nil {
			return nil, err
		}
		s.cleanups = append(s.cleanups, func() { _ = c.Close(ctx) }) // it has only read
		idle <- c
	}
	w := &warmSystem{name: "Fair " + p.version() + ", directly", system: p.system()}
	w.read = func(ctx context.Context, r warmRead) error {
		c := <-idle
		defer func() { idle <- c }()
		return p.read(ctx, c, r.query, r.key(old))
	}
	return w, nil
}

// startService runs serveReads in a process of its own, as raftbank's client server is one.
func (s *sitting) startService(ctx context.Context, p *postgres, old *sample) (*warmSystem, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	ports, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	addr := fmt.Sprintf("127.0.0.1:%d", ports[0])
	server, err := process.Start(program, filepath.Join(p.dir, "service.log"), nil, serviceArg, addr, p.source(0))
	if err != nil {
		return nil, err
	}
	s.cleanups = append(s.cleanups, server.Kill)
	caller := newHTTPCaller("http://" + addr)
	if err := awaitHTTP(ctx, caller.baseURL); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, server.Log())
	}
	w := &warmSystem{name: "Fair " + p.version() + " behind a service", system: p.system()}
	w.pids = append(w.pids, server.Pid())
	w.read = func(ctx context.Context, r warmRead) error { return caller.get(ctx, r.servicePath, r.key(old)) }
	return w, nil
}

// copyHistory inserts payments without changing balances, and loads them into the shared buffers.
func (p *postgres) copyHistory(ctx context.Context, h history) error {
	c, err := p.connect(ctx, 0)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	columns := []string{"id", "customer", "shop", "amount", "fee", "reference", "paid_at"}
	began := time.Now()
	for first, batch := range h.batches() {
		rows := pgx.CopyFromSlice(len(batch), func(i int) ([]any, error) {
			x := &batch[i]
			at := began.Add(time.Duration(first+i) * time.Microsecond)
			return []any{x.ID, p.numbers[x.Customer], p.numbers[x.Shop], int64(x.Amount), int64(x.Fee), x.Reference, at}, nil
		})
		if _, err := c.CopyFrom(ctx, pgx.Identifier{"payments"}, columns, rows); err != nil {
			return err
		}
	}
	const prewarm = `CREATE EXTENSION pg_prewarm; SELECT pg_prewarm(oid) FROM pg_class WHERE relname ~ '^(payments|shop_accounts)'`
	// Otherwise PostgreSQL may plan a prepared statement again for every read.
	const planOnce = `ALTER DATABASE postgres SET plan_cache_mode = force_generic_plan`
	for _, statement := range []string{statementIndexes, "VACUUM ANALYZE", "CHECKPOINT", prewarm, planOnce} {
		if _, err := c.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// read runs a prepared query for an account's name or a payment's id, and discards its rows.
func (p *postgres) read(ctx context.Context, c *pgx.Conn, query, key string) error {
	var arg any = key
	if account, ok := p.numbers[key]; ok {
		arg = account
	}
	tag, err := c.Exec(ctx, query, arg)
	if err == nil && tag.RowsAffected() == 0 {
		return fmt.Errorf("no rows for %s", key)
	}
	return err
}
