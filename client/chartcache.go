package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftbank/internal/client/chart"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/text/cmdline"
)

// chartMaxAge is how long payments use a cached chart. A restored bank can give a company account's
// number to another name, and an idle client notices the restore only when it connects again.
const chartMaxAge = 5 * time.Second

// chartCache caches the chart, which lists the company accounts, the time zone and the closed
// periods. Every cluster has a copy, and copies only grow, so the cache keeps the longest one that
// the client has read.
type chartCache struct {
	mu sync.Mutex
	// guarded by mu
	copy      chart.Copy
	readAt    time.Time
	bank      txn.BankID          // the connection's bank at readAt
	levels    map[shard.ID]uint32 // the format levels that clusters are known to have
	refreshed chan struct{}       // closed when the running refresh ends; nil if there is none
}

// shareRefresh calls refresh and returns true, unless another caller is doing that. Then it waits for
// that caller, and returns false.
func (k *chartCache) shareRefresh(ctx context.Context, refresh func()) bool {
	k.mu.Lock()
	if running := k.refreshed; running != nil {
		k.mu.Unlock()
		select {
		case <-running:
		case <-ctx.Done():
		}
		return false
	}
	k.refreshed = make(chan struct{})
	k.mu.Unlock()
	refresh()
	k.mu.Lock()
	defer k.mu.Unlock()
	close(k.refreshed)
	k.refreshed = nil
	return true
}

// note caches the longest of the copies. at is the time when they were requested.
func (k *chartCache) note(copies []chart.Copy, at time.Time, bank txn.BankID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	longest := chart.Longest(copies)
	if k.levels == nil || longest.Bank != k.copy.Bank {
		k.copy, k.levels = longest, map[shard.ID]uint32{}
	}
	if len(longest.Chart.Entries) >= len(k.copy.Chart.Entries) {
		k.copy = longest
	}
	k.readAt, k.bank = at, bank
	for _, c := range copies {
		k.levels[c.Shard] = c.Level
	}
}

// fresh returns the cached copy, if payments may use it.
func (k *chartCache) fresh(bank txn.BankID) (c chart.Copy, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.copy, k.copy.Chart != nil && k.bank == bank && time.Since(k.readAt) < chartMaxAge
}

// unready returns the given shards, without those that are known to have reached a format level.
func (k *chartCache) unready(shards []shard.ID, level uint32) []shard.ID {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(shards), func(s shard.ID) bool { return k.levels[s] >= level })
}

// askChart makes a linearizable read of one cluster's copy. Unless finalNs is 0, the cluster first
// waits briefly for that time to become final.
func (b Books) askChart(ctx context.Context, s shard.ID, finalNs int64) (chart.Copy, error) {
	answer, err := conn.Query(ctx, b.c.view, s, 0, query.Chart.With(query.AtTime{AtNs: finalNs}))
	if err != nil {
		return chart.Copy{}, err
	}
	c, err := chart.Read(s, answer, b.c.topology.BankAccounts)
	if err != nil {
		return c, &Error{Code: CodeInternal, Phase: "read", Shard: int(s), Message: err.Error()}
	}
	return c, nil
}

// copies reads the copies of some clusters, which must all answer.
func (b Books) copies(ctx context.Context, shards []shard.ID, finalNs int64) ([]chart.Copy, error) {
	began := time.Now()
	copies, errs := conn.Gather(ctx, shards, func(ctx context.Context, s shard.ID) (chart.Copy, error) { return b.askChart(ctx, s, finalNs) })
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	b.c.chart.note(copies, began, b.c.view.Bank())
	return copies, nil
}

// current makes a linearizable read of the chart. One cluster's answer is enough, because a change
// is reported as done only when all clusters have it. The argument wait limits how long the other
// clusters may take after the first answer.
func (b Books) current(ctx context.Context, wait time.Duration) (chart.Copy, error) {
	return withCurrentTable(b.c, func(c *Client) (chart.Copy, error) {
		began := time.Now()
		copies, errs := conn.GatherUntil(ctx, c.routes.Shards(), func(ctx context.Context, s shard.ID) (chart.Copy, error) {
			return c.Books().askChart(ctx, s, 0)
		}, func(_ int, _ *chart.Copy, err error) (time.Duration, bool) { return wait, err == nil })
		if copies = slices.DeleteFunc(copies, func(c chart.Copy) bool { return c.Chart == nil }); len(copies) == 0 {
			return chart.Copy{}, cmp.Or(errs...)
		}
		c.chart.note(copies, began, c.view.Bank())
		return chart.Longest(copies), nil
	})
}

// cached returns the cached chart if it is fresh and the function enough accepts it. Otherwise it
// reads the current chart. Another caller's refresh may have begun before this call, so its result
// counts only as cached.
func (b Books) cached(ctx context.Context, enough func(*ledger.Chart) bool) (chart.Copy, error) {
	c, fresh := b.c.chart.fresh(b.c.view.Bank())
	if !fresh {
		var err error
		if b.c.chart.shareRefresh(ctx, func() { c, err = b.current(ctx, 0) }) {
			return c, err
		}
		c, fresh = b.c.chart.fresh(b.c.view.Bank())
	}
	if fresh && enough(c.Chart) {
		return c, nil
	}
	return b.current(ctx, 0)
}

// find returns the company account with a name, once every cluster has it. A refusal uses up the id
// of a payment, so find never refuses a name without reading the current chart.
func (b Books) find(ctx context.Context, name string) (Account, error) {
	usable := func(c *ledger.Chart) bool {
		a := c.Named(name)
		return a != nil && int(a.Number-shard.World) < c.Usable
	}
	c, err := b.cached(ctx, usable)
	if err == nil && !usable(c.Chart) && c.Chart.Named(name) != nil { // the first cluster has the confirmation first
		c, err = withCurrentTable(b.c, func(c *Client) (chart.Copy, error) { return c.Books().askChart(ctx, c.routes.First(), 0) })
	}
	switch {
	case err != nil:
		return 0, err
	case !usable(c.Chart):
		return 0, noCompanyAccount(name, c.Chart)
	}
	return Account(c.Chart.Named(name).Number), nil
}

// noCompanyAccount is the error for a name that a chart cannot resolve.
func noCompanyAccount(name string, c *ledger.Chart) error {
	const listed = 12
	e := &Error{Code: CodeRefused, Reason: ReasonNoAccount, Phase: "route"}
	if shard.IsBankName(name) {
		e.Hint = "open it: raftbank account open " + cmdline.Word(name) + " --type TYPE"
	}
	if c.Named(name) != nil {
		e.Message = fmt.Sprintf("company account %s does not exist yet: its opening is still running, or was interrupted and must be repeated", name)
		return e
	}
	e.Message = fmt.Sprintf("company account %.100s does not exist; this bank has %s", name, c.Accounts[0].Name)
	for _, a := range c.Accounts[1:min(c.Usable, listed)] {
		e.Message += ", " + a.Name
	}
	if c.Usable > listed {
		e.Message += fmt.Sprintf(" and %d more", c.Usable-listed)
	}
	return e
}

// nameOf returns the name of a company account, or "" if it has none or no cluster answers.
func (b Books) nameOf(ctx context.Context, a Account) string {
	if !a.OfBank() {
		return ""
	}
	name, _ := b.findName(ctx, a)
	return name
}

// findName returns the name of a company account. Errors: ErrClosed, ErrNoAccount, ErrUnavailable.
func (b Books) findName(ctx context.Context, a Account) (string, error) {
	number := shard.Account(a)
	if name := b.c.topology.NameOf(number); name != "" {
		return name, nil
	}
	c, err := b.cached(ctx, func(c *ledger.Chart) bool { return c.Account(number) != nil })
	if err != nil {
		c, _ = b.c.chart.fresh(b.c.view.Bank()) // an older name is good enough for display
	}
	if c.Chart == nil || c.Chart.Account(number) == nil {
		return "", cmp.Or[error](err, b.c.view.NoAccount(a))
	}
	return c.Chart.Account(number).Name, nil
}
