package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// postgresUser is the superuser that initdb makes.
const postgresUser = "bank"

// commonSettings are those of every server. Everything that makes an acknowledged commit durable keeps
// its default: fsync, full_page_writes and synchronous_commit are on.
var commonSettings = []string{
	"shared_buffers=2GB", "work_mem=64MB", "maintenance_work_mem=256MB", "max_wal_size=8GB", "checkpoint_timeout=15min", "wal_buffers=64MB",
	"jit=off", "max_connections=400", "max_prepared_transactions=400", "listen_addresses=", "wal_compression=lz4", "random_page_cost=1.1",
	"wal_sender_timeout=0", "wal_receiver_timeout=0", // the report suspends servers while others are measured
}

// schema: a table of balances that leaves room for updates in place, the history with the id as its key,
// and the transfer as one function, which touches the accounts in their order so that two cannot
// deadlock.
//
// A batch writes its history, which holds up nobody, locks the rows of its accounts in their order, and then, if every payer could pay all of its transfers without
// what comes in, updates every account once: no transfer can be refused then, in whatever order. Else it takes them
// one by one, and returns the places of those it refused.
const schema = `
CREATE TABLE accounts (id bigint PRIMARY KEY, balance bigint NOT NULL) WITH (fillfactor = 30);
CREATE TABLE transfers (id uuid PRIMARY KEY, payer bigint NOT NULL, payee bigint NOT NULL, amount bigint NOT NULL);
CREATE FUNCTION withdraw(transfer_id uuid, from_account bigint, to_account bigint, amount bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO transfers VALUES (transfer_id, from_account, to_account, amount);
  UPDATE accounts SET balance = balance - amount WHERE id = from_account AND balance >= amount;
  IF NOT FOUND THEN RAISE EXCEPTION 'insufficient funds' USING ERRCODE = 'RB001'; END IF;
END $$;
CREATE FUNCTION deposit(transfer_id uuid, from_account bigint, to_account bigint, amount bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO transfers VALUES (transfer_id, from_account, to_account, amount);
  UPDATE accounts SET balance = balance + amount WHERE id = to_account;
END $$;
CREATE FUNCTION transfer(transfer_id uuid, from_account bigint, to_account bigint, amount bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO transfers VALUES (transfer_id, from_account, to_account, amount);
  IF from_account < to_account THEN
    UPDATE accounts SET balance = balance - amount WHERE id = from_account AND balance >= amount;
    IF NOT FOUND THEN RAISE EXCEPTION 'insufficient funds' USING ERRCODE = 'RB001'; END IF;
    UPDATE accounts SET balance = balance + amount WHERE id = to_account;
  ELSE
    UPDATE accounts SET balance = balance + amount WHERE id = to_account;
    UPDATE accounts SET balance = balance - amount WHERE id = from_account AND balance >= amount;
    IF NOT FOUND THEN RAISE EXCEPTION 'insufficient funds' USING ERRCODE = 'RB001'; END IF;
  END IF;
END $$;
CREATE FUNCTION transfer_batch(ids uuid[], payers bigint[], payees bigint[], amounts bigint[]) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE refused int[] := '{}';
BEGIN
  INSERT INTO transfers SELECT * FROM unnest(ids, payers, payees, amounts);
  PERFORM 1 FROM accounts WHERE id = ANY(payers || payees) ORDER BY id FOR UPDATE;
  IF NOT EXISTS (SELECT 1 FROM (SELECT p, sum(m) AS due FROM unnest(payers, amounts) AS x(p, m) GROUP BY p) d
      JOIN accounts a ON a.id = d.p WHERE a.balance < d.due) THEN
    UPDATE accounts a SET balance = a.balance + d.change FROM (SELECT account, sum(m)::bigint AS change
      FROM (SELECT p, -m FROM unnest(payers, amounts) AS x(p, m) UNION ALL SELECT * FROM unnest(payees, amounts)) AS both_sides(account, m)
      GROUP BY account) d WHERE a.id = d.account;
    RETURN refused;
  END IF;
  FOR i IN 1 .. cardinality(ids) LOOP
    UPDATE accounts SET balance = balance - amounts[i] WHERE id = payers[i] AND balance >= amounts[i];
    IF FOUND THEN
      UPDATE accounts SET balance = balance + amounts[i] WHERE id = payees[i];
    ELSE
      DELETE FROM transfers WHERE id = ids[i];
      refused := refused || i;
    END IF;
  END LOOP;
  RETURN refused;
END $$;
`

// postgres is one PostgreSQL server, or several.
type postgres struct {
	bin, dir   string // programs; data, sockets and logs
	credential *syscall.Credential
	release    string
	ports      []int // of servers that take transfers, then of standbys
	servers    []*process.Process
	accounts   uint64
	text       string
	shop       loadtest.Options // which customers it has
	indexed    bool             // with shopIndexes
	numbers    map[string]int64 // of the shop workload's accounts, by name
}

// postgresMajor is the version of PostgreSQL with which the published figures are measured.
const postgresMajor = "18"

// findPostgres returns the directory of PostgreSQL's programs, and their version. Unless a directory
// is named, they must be on the PATH and of postgresMajor, so that no older version is measured by
// mistake.
func findPostgres(named string) (dir, release string, err error) {
	program, err := exec.LookPath(filepath.Join(named, "postgres"))
	if err != nil {
		return "", "", postgresMissing(err)
	}
	if program, err = filepath.EvalSymlinks(program); err != nil {
		return "", "", err
	}
	version, err := exec.Command(program, "--version").Output()
	if err != nil {
		return "", "", err
	}
	release = strings.TrimSpace(strings.TrimPrefix(string(version), "postgres (PostgreSQL)"))
	if named == "" && !strings.HasPrefix(release, postgresMajor+".") {
		return "", "", postgresMissing(fmt.Errorf("%s has version %s", program, release))
	}
	return filepath.Dir(program), release, nil
}

func postgresMissing(cause error) error {
	const install = "micromamba create -y -p /tmp/postgres -c conda-forge postgresql=" + postgresMajor
	return fmt.Errorf("PostgreSQL %s %w: %w; run %q, and add --postgres /tmp/postgres/bin", postgresMajor, errNotHere, cause, install)
}

func newPostgres(o *options, dir string, t *shard.Topology) (*postgres, error) {
	bin, release, err := findPostgres(o.postgres)
	if err != nil {
		return nil, err
	}
	p := &postgres{bin: bin, release: release, dir: dir, accounts: o.accounts, shop: loadtest.Options{Customers: o.customers}}
	if p.credential, err = unprivileged(); err != nil {
		return nil, err
	}
	if c := p.credential; c != nil {
		if err := os.Chown(dir, int(c.Uid), int(c.Gid)); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// startPostgres starts one server without standbys.
func startPostgres(ctx context.Context, o *options, dir string, t *shard.Topology) (peer, error) {
	p, err := newPostgres(o, dir, t)
	if err != nil {
		return nil, err
	}
	p.text = "one server, not replicated; " + calls + settingsText("wal_level=minimal")
	if err := p.primary(ctx, t.Clusters[0].Range, "wal_level=minimal", "max_wal_senders=0"); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

// calls says how transfers reach the servers.
const calls = "one function call per transfer or batch, prepared, over Unix sockets, accounts in their order; "

func settingsText(more ...string) string {
	return "fsync, full_page_writes and synchronous_commit on, " + strings.Join(append(slices.Clone(commonSettings), more...), ", ")
}

// startPostgresSync starts a server with two standbys, of which one must have synced before a commit is
// acknowledged: like a majority of three.
func startPostgresSync(ctx context.Context, o *options, dir string, t *shard.Topology) (peer, error) {
	return startReplicated(ctx, o, dir, t, false)
}

// startPostgresFair is startPostgresSync with the indexes for statements and search, so that it does
// the same job as raftbank.
func startPostgresFair(ctx context.Context, o *options, dir string, t *shard.Topology) (peer, error) {
	return startReplicated(ctx, o, dir, t, true)
}

func startReplicated(ctx context.Context, o *options, dir string, t *shard.Topology, indexed bool) (peer, error) {
	p, err := newPostgres(o, dir, t)
	if err != nil {
		return nil, err
	}
	const any1 = "synchronous_standby_names=ANY 1 (s1, s2)"
	p.text = "one server and two standbys; " + calls + settingsText(any1)
	p.indexed = indexed
	if indexed {
		p.text += "; indexes on customer, shop, time and words"
	}
	if err := p.withStandbys(ctx, t.Clusters[0].Range); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

func (p *postgres) withStandbys(ctx context.Context, accounts shard.Range) error {
	if err := p.primary(ctx, accounts, "wal_level=replica", "hot_standby=on"); err != nil {
		return err
	}
	for _, name := range []string{"s1", "s2"} {
		data := filepath.Join(p.dir, name)
		source := fmt.Sprintf("host=%s port=%d user=%s application_name=%s", p.dir, p.ports[0], postgresUser, name)
		if err := p.tool(ctx, "pg_basebackup", "-d", source, "-D", data, "-R", "-X", "stream", "-c", "fast"); err != nil {
			return err
		}
		if err := p.serve(ctx, data, "hot_standby=on"); err != nil {
			return err
		}
	}
	c, err := p.connect(ctx, 0)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	for _, statement := range []string{"ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (s1, s2)'", "SELECT pg_reload_conf()"} {
		if _, err := c.Exec(ctx, statement); err != nil {
			return err
		}
	}
	_, err = process.Await(startBound, "two synchronous standbys", func() (bool, string) {
		n := 0
		err := c.QueryRow(ctx, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum' AND state = 'streaming'").Scan(&n)
		return n == 2 || ctx.Err() != nil, fmt.Sprint(n, err)
	})
	return cmp.Or(ctx.Err(), err)
}

// awaitStandbys waits until both standbys have replayed all that the primary has synced by now.
func (p *postgres) awaitStandbys(ctx context.Context) error {
	c, err := p.connect(ctx, 0)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	var end string
	if err := c.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&end); err != nil {
		return err
	}
	_, err = process.Await(2*startBound, "the standbys catch up", func() (bool, string) {
		n := 0
		err := c.QueryRow(ctx, "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= $1::text::pg_lsn", end).Scan(&n)
		return n == 2 || ctx.Err() != nil, fmt.Sprint(n, err)
	})
	return cmp.Or(ctx.Err(), err)
}

// primary makes and starts a server that holds a range of accounts.
func (p *postgres) primary(ctx context.Context, accounts shard.Range, settings ...string) error {
	data := filepath.Join(p.dir, "primary"+strconv.Itoa(len(p.servers)))
	if err := p.tool(ctx, "initdb", "-D", data, "-U", postgresUser, "-A", "trust", "-E", "UTF8", "--locale=C"); err != nil {
		return err
	}
	if err := p.serve(ctx, data, settings...); err != nil {
		return err
	}
	c, err := p.connect(ctx, len(p.ports)-1)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	if _, err := c.Exec(ctx, schema); err != nil {
		return fmt.Errorf("make the tables: %w", err)
	}
	if err := p.openShop(ctx, c); err != nil {
		return fmt.Errorf("open the shop: %w", err)
	}
	fill := fmt.Sprintf("INSERT INTO accounts SELECT n, %d FROM generate_series(%d, %d) n", int64(loadtest.Opening), accounts.First, accounts.Last)
	for _, statement := range []string{fill, "VACUUM ANALYZE", "CHECKPOINT"} {
		if _, err := c.Exec(ctx, statement); err != nil {
			return fmt.Errorf("fill the tables: %w", err)
		}
	}
	return nil
}

// tool runs one of PostgreSQL's programs to its end.
func (p *postgres) tool(ctx context.Context, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(p.bin, name), args...)
	cmd.Dir = p.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.credential}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", name, err, out)
	}
	return nil
}

// serve starts a server on a data directory and waits until it takes connections.
func (p *postgres) serve(ctx context.Context, data string, settings ...string) error {
	ports, err := freeport.Take(1)
	if err != nil {
		return err
	}
	args := []string{"-D", data, "-p", strconv.Itoa(ports[0]), "-k", p.dir}
	for _, s := range append(slices.Clone(commonSettings), settings...) {
		args = append(args, "-c", s)
	}
	cmd := exec.Command(filepath.Join(p.bin, "postgres"), args...)
	cmd.Dir = p.dir
	// Ctrl-C must not reach the servers. They may be suspended, and stop must end them in order.
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.credential, Setpgid: true}
	s, err := process.StartCommand(cmd, p.dir+"-"+filepath.Base(data)+".log")
	if err != nil {
		return err
	}
	p.servers, p.ports = append(p.servers, s), append(p.ports, ports[0])
	n := len(p.ports) - 1
	_, err = process.Await(startBound, "connect to PostgreSQL", func() (bool, string) {
		c, err := p.connect(ctx, n)
		if err == nil {
			err = c.Close(ctx)
		}
		return err == nil || ctx.Err() != nil, fmt.Sprint(err, s.Log())
	})
	return cmp.Or(ctx.Err(), err)
}

// connect opens a connection to the n-th server.
func (p *postgres) connect(ctx context.Context, n int) (*pgx.Conn, error) {
	return pgx.Connect(ctx, p.source(n))
}

// source returns the connection string of the n-th server.
func (p *postgres) source(n int) string {
	return fmt.Sprintf("host=%s port=%d user=%s dbname=postgres", p.dir, p.ports[n], postgresUser)
}

func (p *postgres) settings() string { return p.text }

// version is the number alone; versions has what the package adds to it.
func (p *postgres) version() string {
	number, _, _ := strings.Cut(p.release, " ")
	return "PostgreSQL " + number
}

func (p *postgres) versions() map[string]string {
	return map[string]string{"postgres": p.release + ", as it stands in " + p.bin}
}

// Usage implements load.Target.
func (p *postgres) Usage(context.Context) (map[string]uint64, error) {
	return loadtest.ProcessUsage(pids(p.servers)...)
}

// stop ends all servers, standbys first: a primary waits for them.
func (p *postgres) stop() {
	for i := len(p.servers) - 1; i >= 0; i-- {
		p.servers[i].Stop(syscall.SIGINT) // a fast shutdown
	}
}

// check sums the balances of the first n servers.
func (p *postgres) sum(ctx context.Context, n int) (bool, error) {
	var sum int64
	for i := range n {
		c, err := p.connect(ctx, i)
		if err != nil {
			return false, err
		}
		defer c.Close(ctx)
		var part int64
		if err := c.QueryRow(ctx, "SELECT sum(balance)::bigint FROM accounts").Scan(&part); err != nil {
			return false, err
		}
		sum += part
	}
	return sum == int64(p.accounts)*loadtest.Opening, nil
}

func (p *postgres) check(ctx context.Context) (bool, error) {
	if ok, err := p.checkShop(ctx); !ok {
		return false, err
	}
	return p.sum(ctx, 1)
}

// unprivileged is the user to run PostgreSQL as, which refuses to run as root: nil if this process is
// not root's, else the user postgres, or nobody.
func unprivileged() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		u, err = user.Lookup("nobody")
	}
	if err != nil {
		return nil, err
	}
	uid, errUser := strconv.ParseUint(u.Uid, 10, 32)
	gid, errGroup := strconv.ParseUint(u.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(errUser, errGroup)
}
