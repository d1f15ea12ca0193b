package recorder

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/linear"
)

const (
	// pause is the interval between a client's operations. The load only has to keep requests in
	// flight while faults happen, not to saturate the bank.
	pause = 12 * time.Millisecond
	// The clients use groupAccounts accounts per shard for at least groupSpan, and then move on to
	// the next group. This keeps each history short enough to search.
	groupAccounts = 3
	groupSpan     = 1500 * time.Millisecond
	// spareAccounts is the number of accounts at the end of each shard that New leaves out when it
	// plans the groups.
	spareAccounts = 20
	// recent is the number of newest transfers from which a retry is drawn.
	recent    = 256
	readBound = 10 * time.Second
)

// Told is a transfer and the outcomes that clients received for it. Times are microseconds since
// the recording began.
type Told struct {
	client.Transfer
	client  int
	call    int64
	first   client.Outcome // the outcome of the first call
	settled client.Outcome // the first definite outcome of any call, or ""
	known   int64          // when settled was received
}

// Recorder runs the clients and records their operations.
type Recorder struct {
	topology *shard.Topology
	clients  []*client.Client
	opening  func(shard.Account) (linear.Sums, error)
	start    time.Time
	span     time.Duration
	stopped  chan struct{}
	wait     sync.WaitGroup

	mu sync.Mutex
	// guarded by mu
	accounts map[shard.Account]*linear.History // reads only; Histories adds the transfers
	told     map[client.ID]*Told
	order    []*Told
	acked    map[shard.ID]time.Time // when a transfer within the shard was last acknowledged
	failed   int                    // reads without an answer
	again    int                    // transfers sent again
	wrong    []string
}

// New returns a recorder that takes ownership of the open clients. length is the planned duration
// of the recording. opening returns an account's sums before its first use.
func New(t *shard.Topology, clients []*client.Client, length time.Duration, opening func(shard.Account) (linear.Sums, error)) *Recorder {
	groups := uint64(1 << 32)
	for _, c := range t.Clusters {
		groups = min(groups, (max(c.Range.Len(), spareAccounts+groupAccounts)-spareAccounts)/groupAccounts)
	}
	return &Recorder{topology: t, clients: clients, opening: opening, start: time.Now(), span: max(groupSpan, 2*length/time.Duration(groups)),
		stopped: make(chan struct{}), accounts: map[shard.Account]*linear.History{}, told: map[client.ID]*Told{}, acked: map[shard.ID]time.Time{}}
}

// Run starts the clients' work.
func (r *Recorder) Run(seed uint64) {
	for i := range r.clients {
		random := rand.New(rand.NewPCG(seed, uint64(100+i)))
		r.wait.Go(func() {
			tick := time.NewTicker(pause)
			defer tick.Stop()
			for {
				select {
				case <-r.stopped:
					return
				case <-tick.C:
					r.step(i, random)
				}
			}
		})
	}
}

// Stop stops the clients and waits for the operations in flight.
func (r *Recorder) Stop() {
	close(r.stopped)
	r.wait.Wait()
}

// Close closes the clients.
func (r *Recorder) Close() {
	for _, c := range r.clients {
		_ = c.Close() // nothing can fail
	}
}

func (r *Recorder) now() int64 { return time.Since(r.start).Microseconds() }

// complain records a violation.
func (r *Recorder) complain(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wrong = append(r.wrong, fmt.Sprintf(format, args...))
}

// group returns the accounts that are currently in use, by cluster. It records the initial sums of
// each account on first use.
func (r *Recorder) group() [][]shard.Account {
	g := shard.Account(time.Since(r.start) / r.span)
	r.mu.Lock()
	defer r.mu.Unlock()
	var group [][]shard.Account
	for _, c := range r.topology.Clusters {
		var list []shard.Account
		for i := range shard.Account(groupAccounts) {
			a := c.Range.First + (g*groupAccounts+i)%shard.Account(c.Range.Len())
			if r.accounts[a] == nil {
				sums, err := r.opening(a)
				if err != nil {
					r.wrong = append(r.wrong, fmt.Sprintf("account %s: %v", a, err))
				}
				r.accounts[a] = &linear.History{Account: a, Opening: sums}
			}
			list = append(list, a)
		}
		group = append(group, list)
	}
	return group
}

// Draw draws a transfer between accounts that are in use. If cross is set and the bank has several
// clusters, the accounts are on different ones.
func (r *Recorder) Draw(random *rand.Rand, cross bool) client.Transfer {
	group := r.group()
	s := random.IntN(len(group))
	from := group[s][random.IntN(groupAccounts)]
	if cross {
		s = (s + 1 + random.IntN(max(1, len(group)-1))) % len(group)
	}
	to := from
	for to == from {
		to = group[s][random.IntN(groupAccounts)]
	}
	return client.Transfer{ID: client.NewID(), From: client.Account(from), To: client.Account(to), Amount: client.Units(1 + random.Uint64N(4))}
}

// step makes client i do one read, transfer or retry.
func (r *Recorder) step(i int, random *rand.Rand) {
	switch n := random.IntN(100); {
	case n < 45:
		group := r.group()
		r.read(i, group[random.IntN(len(group))][random.IntN(groupAccounts)])
	case n < 92:
		r.send(i, r.Sent(i, r.Draw(random, n%2 == 0)))
	default:
		r.mu.Lock()
		last := r.order[max(0, len(r.order)-recent):]
		var k *Told
		if len(last) > 0 {
			k = last[random.IntN(len(last))]
			r.again++
		}
		settled := k != nil && k.settled != ""
		r.mu.Unlock()
		// Retry only transfers with a definite outcome. A retry could commit a transfer that was
		// reported as unavailable, which Check would take for a violation.
		if settled {
			r.send(i, k)
		}
	}
}

// read makes a strong read through client i and records it.
func (r *Recorder) read(i int, a shard.Account) (linear.Sums, error) {
	ctx, cancel := context.WithTimeout(context.Background(), readBound)
	defer cancel()
	op := linear.Op{Client: i, Call: r.now(), Read: true}
	b, err := r.clients[i].Balance(ctx, client.Account(a))
	op.Return, op.Sums = r.now(), Sums(b)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.failed++
		return op.Sums, err
	}
	h := r.accounts[a]
	h.Ops = append(h.Ops, op)
	return op.Sums, nil
}

// Sums returns the total credits and debits of a balance.
func Sums(b client.AccountBalance) linear.Sums {
	return linear.Sums{In: ledger.Amount(b.In), Out: ledger.Amount(b.Out)}
}

// Sent notes a transfer that a client is about to send.
func (r *Recorder) Sent(i int, t client.Transfer) *Told {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := &Told{Transfer: t, client: i, call: r.now()}
	r.told[t.ID] = k
	r.order = append(r.order, k)
	return k
}

// send submits or retries a transfer through client i, and records the outcome.
func (r *Recorder) send(i int, k *Told) {
	res, err := r.clients[i].Transfer(context.Background(), k.Transfer)
	if res.Outcome == "" { // an error is expected only together with an outcome
		r.complain("transfer %s: %v", k.ID, err)
		return
	}
	r.Answer(k, res.Outcome)
}

// Answer records an outcome of a transfer. Two different definite outcomes are a violation.
func (r *Recorder) Answer(k *Told, o client.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k.first == "" {
		k.first = o
	}
	if o != client.Committed && o != client.Aborted {
		return
	}
	from, _ := r.topology.ShardOf(shard.Account(k.From))
	if to, _ := r.topology.ShardOf(shard.Account(k.To)); to == from && o == client.Committed {
		r.acked[from] = time.Now()
	}
	switch k.settled {
	case "":
		k.settled, k.known = o, r.now()
	case o:
	default:
		r.wrong = append(r.wrong, fmt.Sprintf("TWO ANSWERS: transfer %s was %s, and is %s", k.ID, k.settled, o))
	}
}

// AckedSince reports whether a transfer within a shard was acknowledged after a time.
func (r *Recorder) AckedSince(id shard.ID, t time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acked[id].After(t)
}

// Histories returns the history of every account, transfers included.
func (r *Recorder) Histories() []linear.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[shard.Account]*linear.History{}
	for a, h := range r.accounts {
		one := *h
		one.Ops = slices.Clone(h.Ops)
		all[a] = &one
	}
	for _, k := range r.order {
		if k.settled == client.Aborted || k.settled == "" && k.first == client.Unavailable {
			continue
		}
		op := linear.Op{Client: k.client, Name: k.ID.String(), Call: k.call, Return: k.known, Open: k.settled == ""}
		if op.Open {
			op.Return = linear.Never
		}
		op.Sums = linear.Sums{Out: ledger.Amount(k.Amount)}
		all[shard.Account(k.From)].Ops = append(all[shard.Account(k.From)].Ops, op)
		op.Sums = linear.Sums{In: ledger.Amount(k.Amount)}
		all[shard.Account(k.To)].Ops = append(all[shard.Account(k.To)].Ops, op)
	}
	var out []linear.History
	for _, h := range all {
		out = append(out, *h)
	}
	slices.SortFunc(out, func(a, b linear.History) int { return int(a.Account) - int(b.Account) })
	return out
}
