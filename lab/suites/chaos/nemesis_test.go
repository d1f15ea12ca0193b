//go:build chaos && linux

package chaos

import (
	"context"
	"fmt"
	"io/fs"
	"math"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/process"
)

// What is counted beside the kinds of faults.
const (
	serversKilled = "servers killed with kill -9"
	bankKilled    = "bank killed"
	auditsProven  = "audits proven under faults"
	auditsGivenUp = "audits given up by their client"
)

// kind is a sort of fault that strikes one cluster: strike causes it, waits while it lasts, and ends it. n is the server to suffer.
type kind struct {
	name   string
	often  int // in one deck
	strike func(r *run, random *rand.Rand, n int) error
}

// kinds lists the faults. Killing comes often: the durability loop is part of this test.
var kinds = []kind{
	{"kill -9", 20, (*run).strikeKill},
	{"cluster killed", 1, (*run).strikeCluster},
	{"pause", 3, (*run).strikePause},
	{"emptied directory", 1, (*run).strikeEmptied},
	{"log bit flipped", 1, (*run).strikeBitFlip},
	{"disk full", 1, (*run).strikeDiskFull},
	network("partition", 2, func(_ *rand.Rand, n int) transport.Faults { return transport.Faults{Block: others(n)} }),
	network("one-way partition, deaf", 1, func(_ *rand.Rand, n int) transport.Faults { return transport.Faults{BlockIn: others(n)} }),
	network("one-way partition, mute", 1, func(_ *rand.Rand, n int) transport.Faults { return transport.Faults{BlockOut: others(n)} }),
	network("delay", 1, func(random *rand.Rand, _ int) transport.Faults {
		return transport.Faults{DelayMs: random.IntN(20), JitterMs: 1 + random.IntN(80)}
	}),
	network("loss and copies", 2, func(random *rand.Rand, _ int) transport.Faults {
		return transport.Faults{DropPercent: 1 + random.IntN(20), DuplicatePercent: random.IntN(50), JitterMs: random.IntN(20)}
	}),
	network("broken connections", 1, func(random *rand.Rand, _ int) transport.Faults {
		return transport.Faults{ResetPercent: 1 + random.IntN(4)}
	}),
	link("clients: slow network", 1, func(random *rand.Rand) process.LinkFaults {
		return process.LinkFaults{Delay: between(random, time.Millisecond, 300*time.Millisecond)}
	}),
	link("clients: not heard", 1, func(*rand.Rand) process.LinkFaults { return process.LinkFaults{HoldRequests: true} }),
	link("clients: not answered", 2, func(*rand.Rand) process.LinkFaults { return process.LinkFaults{HoldAnswers: true} }),
	link("clients: cut off", 1, func(*rand.Rand) process.LinkFaults { return process.LinkFaults{HoldRequests: true, HoldAnswers: true} }),
	link("clients: broken connections", 1, func(random *rand.Rand) process.LinkFaults {
		return process.LinkFaults{CutAfter: 50 + random.IntN(20_000)}
	}),
}

// draw takes a kind from the deck, which holds every kind as often as it says.
func (r *run) draw() kind {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.deck) == 0 {
		for _, k := range kinds {
			r.deck = append(r.deck, slices.Repeat([]kind{k}, k.often)...)
		}
		r.random.Shuffle(len(r.deck), func(i, j int) { r.deck[i], r.deck[j] = r.deck[j], r.deck[i] })
	}
	k := r.deck[0]
	r.deck = r.deck[1:]
	return k
}

// nemesis strikes one cluster until the time is up, half of the time its leader.
func (r *run) nemesis(id shard.ID, random *rand.Rand) {
	for r.ctx.Err() == nil {
		r.whole.RLock()
		k, n := r.draw(), pickOf(random, process.ServersOf(id))
		if l := r.bank.Status().Cluster(int(id)).LeadingServer(); l != nil && random.IntN(2) == 0 {
			n = l.Server
		}
		err := k.strike(r, random, n)
		if err == nil {
			err = r.acknowledges(id, "next acknowledgement after: "+k.name)
		}
		r.count(k.name, 1)
		r.check(fmt.Sprintf("%s of server %d", k.name, n), err)
		r.whole.RUnlock()
		r.pause(time.Duration(random.IntN(300)) * time.Millisecond)
	}
}

// acknowledges waits until a transfer within the shard is acknowledged from now on.
func (r *run) acknowledges(id shard.ID, what string) error {
	since := time.Now()
	took, err := process.Await(recoverBound, "a transfer within "+id.String()+" is acknowledged", func() (bool, string) {
		return r.load.AckedSince(id, since), "none"
	})
	r.slowest(what, took)
	return err
}

// killAll kills the whole bank now and then, with no other fault about, and starts it again.
func (r *run) killAll(random *rand.Rand, every time.Duration) {
	for r.pause(every); r.ctx.Err() == nil; r.pause(every) {
		r.whole.Lock()
		r.count(bankKilled, 1)
		r.check("all servers killed", r.killFor(between(random, 20*time.Millisecond, time.Second), r.bank.All()...))
		r.whole.Unlock()
	}
}

// pause waits, or until no more faults are to begin.
func (r *run) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
	}
}

// between draws a time, of any order of magnitude, short ones more often than long ones.
func between(random *rand.Rand, low, high time.Duration) time.Duration {
	u := random.Float64()
	return time.Duration(float64(low) * math.Pow(float64(high)/float64(low), u*u))
}

func pickOf(random *rand.Rand, list []int) int { return list[random.IntN(len(list))] }

// others lists every server but one.
func others(n int) []shard.ServerID {
	return slices.DeleteFunc([]shard.ServerID{1, 2, 3, 4, 5, 6, 7, 8, 9}, func(m shard.ServerID) bool { return int(m) == n })
}

// killFor kills servers, and starts them again after a while.
func (r *run) killFor(d time.Duration, servers ...int) error {
	if err := r.kill(servers...); err != nil {
		return err
	}
	r.pause(d)
	return r.startAgain(servers...)
}

func (r *run) kill(servers ...int) error {
	r.count(serversKilled, len(servers))
	return r.bank.Kill(servers...)
}

func (r *run) startAgain(servers ...int) error {
	if err := r.bank.Start(servers...); err != nil {
		return err
	}
	took, err := r.bank.Serving(servers...)
	r.slowest("time until killed servers have caught up", took)
	return err
}

func (r *run) strikeKill(random *rand.Rand, n int) error {
	return r.killFor(between(random, 20*time.Millisecond, 1500*time.Millisecond), n)
}

// strikeCluster kills a cluster for longer than a client waits: some outcomes stay unknown.
func (r *run) strikeCluster(random *rand.Rand, n int) error {
	return r.killFor(between(random, time.Second, 12*time.Second), process.ServersOf(process.ShardOf(n))...)
}

func (r *run) strikePause(random *rand.Rand, n int) error {
	if err := r.signal(n, syscall.SIGSTOP); err != nil {
		return err
	}
	r.pause(between(random, 100*time.Millisecond, 10*time.Second))
	if err := r.signal(n, syscall.SIGCONT); err != nil {
		return err
	}
	_, err := r.bank.Serving(n)
	return err
}

// network is a fault of a server's connections to the others.
func network(name string, often int, fault func(*rand.Rand, int) transport.Faults) kind {
	return kind{name, often, func(r *run, random *rand.Rand, n int) error {
		set := func(f transport.Faults) error {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			return clienthook.Fault(ctx, r.bank.Topology, shard.ServerID(n), f)
		}
		if err := set(fault(random, n)); err != nil {
			return err
		}
		r.pause(between(random, 300*time.Millisecond, 6*time.Second))
		if err := set(transport.Faults{}); err != nil {
			return err
		}
		_, err := r.bank.Serving(n)
		return err
	}}
}

// link is a fault between a cluster and every second client. What was held passes on afterwards, late.
func link(name string, often int, fault func(*rand.Rand) process.LinkFaults) kind {
	return kind{name, often, func(r *run, random *rand.Rand, n int) error {
		f := fault(random)
		for _, n := range process.ServersOf(process.ShardOf(n)) {
			r.links[n].Set(f)
			defer r.links[n].Set(process.LinkFaults{})
		}
		r.pause(between(random, time.Second, 12*time.Second)) // longer than a client waits, now and then
		return nil
	}}
}

// spoilt kills a server and spoils its directory: then it must not take part. Then its own copy is put back.
func (r *run) spoilt(n int, spoil func(dir string) error, refuses func() error) error {
	if err := r.kill(n); err != nil {
		return err
	}
	dir := r.bank.DataDir(n)
	kept := dir + ".kept"
	for _, step := range []func() error{
		func() error { return os.CopyFS(kept, os.DirFS(dir)) },
		func() error { return spoil(dir) },
		func() error { return r.bank.Start(n) },
		refuses,
		func() error { return os.RemoveAll(dir) },
		func() error { return os.Rename(kept, dir) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return r.startAgain(n)
}

func (r *run) strikeEmptied(_ *rand.Rand, n int) error {
	return r.spoilt(n, func(dir string) error { return os.Rename(dir, dir+fmt.Sprint("-", time.Now().UnixNano())) }, func() error {
		if err := r.bank.Says(n, "has an empty data directory, but "+process.ShardOf(n).String()+" already has a log"); err != nil {
			return err
		}
		return r.bank.Kill(n)
	})
}

func (r *run) strikeBitFlip(random *rand.Rand, n int) error {
	return r.spoilt(n, func(dir string) error { return process.FlipBit(dir, random.IntN) }, func() error { return r.bank.EndsSaying(n, "damaged") })
}

// strikeDiskFull moves a server to a small disk, on which its log soon has no room: the server has to end. With room again it
// goes on with what it has.
func (r *run) strikeDiskFull(_ *rand.Rand, n int) error {
	if err := r.kill(n); err != nil {
		return err
	}
	dir := r.bank.DataDir(n)
	kept, size := dir+".kept", int64(3<<20)
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil {
			size += info.Size() + 4<<10 // whole pages
		}
		return err
	})
	for _, step := range []func() error{
		func() error { return err },
		func() error { return os.Rename(dir, kept) },
		func() error { return os.Mkdir(dir, 0o700) },
		func() error { return syscall.Mount("none", dir, "tmpfs", 0, fmt.Sprintf("size=%d,mode=700", size)) },
		func() error { return os.CopyFS(dir, os.DirFS(kept)) },
		func() error { return r.bank.Start(n) },
		func() error { return r.bank.EndsSaying(n, "no space left on device") },
		func() error { return syscall.Mount("none", dir, "tmpfs", syscall.MS_REMOUNT, "size=1g") },
		func() error { return r.startAgain(n) },
		func() error { return r.kill(n) },
		func() error { return os.RemoveAll(kept) },
		func() error { return os.CopyFS(kept, os.DirFS(dir)) },
		func() error { return syscall.Unmount(dir, 0) },
		func() error { return os.Remove(dir) },
		func() error { return os.Rename(kept, dir) },
	} {
		if err := step(); err != nil {
			if err == syscall.EPERM {
				r.t.Logf("NOT TRIED: disk full: no small disk may be mounted here")
				_ = os.Remove(dir)
				_ = os.Rename(kept, dir) // if it fails, the server does not start
				break
			}
			_ = syscall.Unmount(dir, syscall.MNT_DETACH) // nothing may be mounted
			return err
		}
	}
	return r.startAgain(n)
}

// crashed names what is counted when a client has died at a point.
func crashed(point int) string { return fmt.Sprintf("client killed at crash point %d", point) }

// crashes runs client processes that die at the crash points of docs/internals/protocol/invariants.md, while two other clients settle
// each transfer at once: second incarnations. Point 7 is a late copy of 2: the network faults make such copies.
func (r *run) crashes(random *rand.Rand) {
	for n := 0; r.ctx.Err() == nil; n++ {
		r.pause(1200 * time.Millisecond)
		point := []int{1, 2, 3, 4, 5, 6, 8}[n%7]
		t := r.load.Draw(random, true)
		if point == 6 {
			t.Amount = client.Units(1000) // it has to be refused
		}
		k := r.load.Sent(0, t)
		var wait sync.WaitGroup
		wait.Go(func() {
			o, err := process.Command(r.program, "", recoverBound, "transfer", t.From.String(), t.To.String(), t.Amount.String(),
				"--id", t.ID.String(), "--config", r.bank.Config, "--crash-point", fmt.Sprint(map[bool]int{true: 3, false: point}[point == 8]))
			r.check("a client at a crash point", err)
			if o.Code == -1 {
				r.count(crashed(point), 1)
			}
		})
		if point != 8 {
			wait.Wait() // else the second incarnation runs beside the first
		}
		for i := range 2 {
			wait.Go(func() { r.load.Ask(i, k) }) // it is asked again at the end
		}
		wait.Wait()
	}
}

// audits adds up the bank again and again. Some clients give up in the middle, which leaves servers that withhold.
func (r *run) audits(random *rand.Rand) {
	for r.ctx.Err() == nil {
		r.pause(250 * time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), recoverBound)
		if random.IntN(6) == 0 {
			cancel()
			ctx, cancel = context.WithTimeout(context.Background(), between(random, time.Millisecond, 200*time.Millisecond))
		}
		r.audit(ctx)
		cancel()
	}
}

// audit adds up the bank. A total is exact, or there is none: proven is false.
func (r *run) audit(ctx context.Context) (proven bool) {
	v, err := r.bank.Client.Audit(ctx)
	switch {
	case err != nil:
		r.fail("audit: %v", err)
	case v.OK == nil && ctx.Err() != nil:
		r.count(auditsGivenUp, 1)
	case v.OK == nil:
		r.count("audits without a cut", 1)
	default:
		r.count(auditsProven, 1)
		sum := new(big.Int)
		for _, text := range []string{v.Posted, v.InFlight} {
			n, _ := new(big.Int).SetString(text, 10)
			sum.Add(sum, n)
		}
		if opened := r.bank.Topology.Total().String(); !*v.OK || v.Total != opened || sum.String() != opened {
			r.fail("AUDIT: the bank was opened with %s: %+v", opened, v)
		}
		return true
	}
	return false
}
