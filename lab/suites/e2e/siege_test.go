//go:build e2e && linux

package e2e

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

var siegeFor = flag.Duration("siege", 1500*time.Millisecond, "how long each attack of TestSiege lasts; from 5s on with the full bounds")

// siegeMemory is by how many bytes a server may grow.
const siegeMemory = 256 << 20

// attack is something that a careless or hostile client does to a server, on a number of connections at once, until ctx ends or
// the server has had enough.
type attack struct {
	name        string
	connections int
	do          func(ctx context.Context, nc net.Conn, h wire.Header, random *rand.Rand)
}

var attacks = []attack{
	{"2000 datastore questions every 100 ms", 1, volleys(2000, admin(wire.AdminDatastore))},
	{"the same, and no answer is read", 1, func(ctx context.Context, nc net.Conn, h wire.Header, random *rand.Rand) {
		shoot(ctx, nc, h, random, 2000, admin(wire.AdminDatastore))
	}},
	{"1000 of other kinds every 100 ms", 1, volleys(250, admin(wire.AdminStatus), admin(wire.AdminCheck), admin(wire.AdminInDoubt), reads(1))},
	{"lists of 1024 accounts and ids", 1, volleys(10, reads(wire.MaxQueryItems), func(h wire.Header, random *rand.Rand) wire.Message {
		return &wire.StatusRequest{Header: h, IDs: randomIDs(random, wire.MaxQueryItems)}
	})},
	{"2000 strong lists every 100 ms", 1, volleys(500, list(query.Statement.Number), list(query.Holds.Number), list(query.Accounts.Number), search)},
	{"1100 idle connections", 1100, func(ctx context.Context, _ net.Conn, _ wire.Header, _ *rand.Rand) { <-ctx.Done() }},
	{"connections that come and go", 1, func(ctx context.Context, nc net.Conn, _ wire.Header, _ *rand.Rand) {
		for ctx.Err() == nil {
			if again, _, err := enter(nc.RemoteAddr().String()); err == nil {
				time.AfterFunc(time.Second, func() { _ = again.Close() }) // a server may have done so
			}
			<-time.After(10 * time.Millisecond)
		}
	}},
	{"halves of large requests", 250, func(ctx context.Context, nc net.Conn, _ wire.Header, _ *rand.Rand) {
		request := wire.Append(nil, &wire.TransferRequest{Records: make([]ledger.Record, wire.MaxBatch)})
		_, _ = nc.Write(request[:len(request)-1]) // until the server has had enough
		<-ctx.Done()
	}},
	{"audits without an end", 4, volleys(1, func(h wire.Header, _ *rand.Rand) wire.Message {
		return &wire.AuditRequest{Header: h, Step: wire.AuditAllocate}
	}, func(h wire.Header, _ *rand.Rand) wire.Message {
		return &wire.AuditRequest{Header: h, Step: wire.AuditBarrier, Number: uint32(h.Request)}
	})},
	{"poison for random ids", 1, volleys(4, func(h wire.Header, random *rand.Rand) wire.Message {
		m := &wire.InquireRequest{Header: h, Poison: true}
		for _, id := range randomIDs(random, wire.MaxQueryItems) {
			m.Items = append(m.Items, wire.Inquiry{ID: id, Participants: []shard.ID{h.Shard}})
		}
		return m
	})},
	{"cancels of random ids", 1, volleys(100, func(h wire.Header, random *rand.Rand) wire.Message {
		return &wire.CancelRequest{Header: h, IDs: randomIDs(random, 100)}
	})},
}

// question makes one message of an attack.
type question func(wire.Header, *rand.Rand) wire.Message

func admin(kind string) question {
	return func(h wire.Header, _ *rand.Rand) wire.Message { return &wire.AdminRequest{Header: h, Kind: kind} }
}

func reads(n int) question {
	return func(h wire.Header, random *rand.Rand) wire.Message {
		m := &wire.BalanceRequest{Header: h, Strong: random.Intn(2) == 0}
		for range n {
			m.Accounts = append(m.Accounts, shard.Account(1000*int(h.Shard-1)+1+random.Intn(1000)))
		}
		return m
	}
}

// list asks the leader for a full page of one kind.
func list(kind wire.QueryKind) question {
	return func(h wire.Header, random *rand.Rand) wire.Message {
		var page query.AccountPage
		if kind != query.Accounts.Number {
			page.Account = shard.Account(1000*int(h.Shard-1) + 1 + random.Intn(1000))
		}
		m := query.HoldsFor.With(page).Message(h, true)
		m.Kind = kind // Account has the same number in all arguments
		return m
	}
}

func search(h wire.Header, random *rand.Rand) wire.Message {
	q := serverapi.SearchQuery{Account: uint64(1000*int(h.Shard-1) + 1 + random.Intn(1000))}
	return query.Search.With(query.SearchArgs{Query: query.Encode(q)}).Message(h, true)
}

func randomIDs(random *rand.Rand, n int) []ledger.TransferID {
	ids := make([]ledger.TransferID, n)
	for i := range ids {
		random.Read(ids[i][:])
	}
	return ids
}

// volleys asks each question many times at once, again and again, and throws the answers away.
func volleys(n int, ask ...question) func(context.Context, net.Conn, wire.Header, *rand.Rand) {
	return func(ctx context.Context, nc net.Conn, h wire.Header, random *rand.Rand) {
		go func() { _, _ = io.Copy(io.Discard, nc) }() // until the connection ends
		shoot(ctx, nc, h, random, n, ask...)
	}
}

func shoot(ctx context.Context, nc net.Conn, h wire.Header, random *rand.Rand, n int, ask ...question) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		var volley []byte
		for range n {
			for _, q := range ask {
				h.Request++
				volley = wire.Append(volley, q(h, random))
			}
		}
		if _, err := nc.Write(volley); err != nil {
			return
		}
		<-tick.C
	}
}

// enter connects to a server, and says hello as a client does. It returns what the header of its requests must have.
func enter(addr string) (net.Conn, wire.Header, error) {
	nc, err := net.DialTimeout("tcp", addr, runBound)
	if err != nil {
		return nil, wire.Header{}, err
	}
	_, err = nc.Write(wire.Append(nil, clientHello()))
	m, readErr := wire.ReadFrame(bufio.NewReaderSize(nc, 16)) // nothing follows before the first request
	hello, ok := m.(*wire.HelloReply)
	if err := errors.Join(err, readErr); err != nil || !ok || hello.Refuse != "" {
		return nil, wire.Header{}, errors.Join(err, errors.New("refused"), nc.Close())
	}
	return nc, wire.Header{Shard: hello.Shard, Placement: hello.Placement}, nil
}

// TestSiege attacks a bank of nine servers in every way that a client can think of, while 64 callers, who come when the attack
// is under way, move money. It compares with the quiet phase right before. The full table:
//
//	go test -tags e2e -count=1 -v -run TestSiege ./lab/suites/e2e -siege 10s
func TestSiege(t *testing.T) {
	t.Logf("%-38s %9s %9s %8s %9s %5s", "attack", "quiet/s", "attack/s", "p99 ms", "elections", "MiB")
	for _, a := range attacks {
		t.Run(strings.ReplaceAll(a.name, " ", "-"), func(t *testing.T) { besiege(t, &a) })
	}
}

// besiege runs one attack on a bank of its own.
func besiege(t *testing.T, a *attack) {
	b := newBank(t)
	measure := func() report.Bench {
		return decode[report.Bench](t, b.want(0, fmt.Sprintf("bench --clients 4 --in-flight 16 --warmup 200ms -o json --duration %s", *siegeFor)))
	}
	quiet := measure()
	terms, before := b.terms(), b.memory()
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(*siegeFor+500*time.Millisecond, cancel) // the check after the load wants a bank at rest
	var running sync.WaitGroup
	for _, s := range b.Topology.Servers() {
		for i := range a.connections {
			nc, h, err := enter(s.Addr)
			if err != nil {
				break // full: that is the point
			}
			running.Go(func() {
				context.AfterFunc(ctx, func() { _ = nc.Close() }) // ends a write that waits
				a.do(ctx, nc, h, rand.New(rand.NewSource(int64(i)+100*int64(s.ID))))
			})
		}
	}
	under := measure()
	cancel()
	running.Wait()
	elections, grown := b.terms()-terms, b.memory()-before
	p99 := float64(under.LatencyUs.P99) / 1000
	t.Logf("%-38s %9.0f %9.0f %8.0f %9d %5d", a.name, quiet.TPS, under.TPS, p99, elections, grown>>20)
	if under.Committed == 0 || grown > siegeMemory {
		t.Errorf("%d transfers were served; a server grew by %d MiB, of %d at most", under.Committed, grown>>20, siegeMemory>>20)
	}
	if *siegeFor >= 5*time.Second && (under.TPS < quiet.TPS/3 || p99 > 250 || elections > 0) { // a shorter phase says little of a p99
		t.Error("a third of the throughput is due, a p99 of 250 ms, and no election")
	}
}

// terms adds up the clusters' terms. Each election begins one at least.
func (b *bank) terms() (sum uint64) {
	for _, c := range b.Status().Shards {
		term := uint64(0)
		for _, s := range c.Servers {
			term = max(term, s.Term)
		}
		sum += term
	}
	return sum
}

// memory returns the most that any server has had in memory.
func (b *bank) memory() (most int) {
	for _, n := range b.All() {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", b.Server(n).Pid()))
		if m := regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(text); err == nil && m != nil {
			kib, _ := strconv.Atoi(string(m[1]))
			most = max(most, kib<<10)
		}
	}
	return most
}

// clientHello returns the Hello of a current client, for tests that write frames themselves.
func clientHello() *wire.Hello {
	h := &wire.Hello{Role: wire.RoleClient}
	h.Protocol = wire.CurrentProtocol
	return h
}
