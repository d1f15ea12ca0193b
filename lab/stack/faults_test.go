package stack

import (
	"math/rand/v2"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/memnet"
)

// A fault begins when it is called, in a healthy bank.
type fault struct {
	name  string
	begin func(b *bank, random *rand.Rand) damage
}

// damage says what a fault keeps from working. Everything else must work while the fault lasts.
type damage struct {
	crashed []memnet.Node // servers to start again
	down    []shard.ID    // clusters without a majority
	cutOff  *clientServer // reaches no leader
	// stopReaders ends the load that belongs to the fault. It may be nil.
	stopReaders func()
}

var faults = []fault{
	{"a server crashes", func(b *bank, random *rand.Rand) damage {
		victim := b.victim(random)
		b.crash(victim)
		return damage{crashed: []memnet.Node{victim}}
	}},
	{"a cluster crashes, and the client servers restart", func(b *bank, random *rand.Rand) damage {
		cluster := pick(random, b.clusters())
		crashed := b.serversOf(cluster)[random.IntN(2):] // a majority, or all
		for _, node := range crashed {
			b.crash(node)
		}
		b.fronts[0].restart()
		b.fronts[1].setSkipIDCheck(true) // as an operator may, to keep paying
		return damage{crashed: crashed, down: []shard.ID{cluster}}
	}},
	{"a client server restarts", func(b *bank, random *rand.Rand) damage {
		pick(random, b.fronts[:]).restart()
		return damage{}
	}},
	{"connections are reset", func(b *bank, random *rand.Rand) damage {
		for _, c := range b.someConnections(random) {
			c.Reset()
		}
		return damage{}
	}},
	{"connections hang", func(b *bank, random *rand.Rand) damage {
		for _, c := range b.someConnections(random) {
			c.Hang(pick(random, []memnet.Direction{memnet.Forward, memnet.Backward, memnet.BothWays}))
		}
		return damage{}
	}},
	{"a server refuses new connections", func(b *bank, random *rand.Rand) damage {
		b.refuseConnections(b.victim(random))
		return damage{}
	}},
	{"a server is cut off from the others in one direction", func(b *bank, random *rand.Rand) damage {
		victim, deaf := b.victim(random), random.IntN(2) == 0
		for _, other := range without(b.serversOf(b.clusters()...), victim) {
			if deaf {
				b.network.Cut(other, victim)
			} else {
				b.network.Cut(victim, other)
			}
		}
		return damage{}
	}},
	{"a machine is cut off", func(b *bank, random *rand.Rand) damage {
		// The machine has one server of each cluster, and a client server.
		front := pick(random, b.fronts[:])
		machine := []memnet.Node{front.node}
		for _, cluster := range b.clusters() {
			machine = append(machine, pick(random, b.serversOf(cluster)))
		}
		b.isolate(machine...)
		return damage{cutOff: front}
	}},
	{"syncs are slow", func(b *bank, random *rand.Rand) damage {
		slow := b.serversOf(pick(random, b.clusters()))
		if random.IntN(2) == 0 {
			slow = []memnet.Node{b.victim(random)}
		}
		b.setSyncTime(time.Duration(100+random.IntN(901))*time.Millisecond, slow...)
		return damage{}
	}},
	{"reads are slow", func(b *bank, random *rand.Rand) damage {
		b.age(100) // also moves the customers' payments on C1 out of memory
		b.setReadTime(time.Duration(5+random.IntN(6))*time.Millisecond, b.serversOf(b.clusters()...)...)
		return damage{stopReaders: pick(random, b.fronts[:]).keepReading()}
	}},
	{"a read hangs", func(b *bank, random *rand.Rand) damage {
		b.setBadOffset(b.ageWithBadBlock(), b.leader(1))
		return damage{stopReaders: pick(random, b.fronts[:]).keepRetryingBadBlock()}
	}},
}

// repair ends a fault. Connections that hang stay so, because the product must have replaced them.
func (b *bank) repair(d damage) {
	b.network.Heal()
	b.setSyncTime(0, b.serversOf(b.clusters()...)...)
	b.setReadTime(0, b.serversOf(b.clusters()...)...)
	b.setBadOffset(0, b.serversOf(b.clusters()...)...)
	if d.stopReaders != nil {
		d.stopReaders()
	}
	for _, node := range d.crashed {
		b.start(node)
	}
	for _, front := range b.fronts {
		if front.skipsIDCheck {
			front.setSkipIDCheck(false)
		}
	}
}

func pick[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

// victim returns a server, and more often than not a leader.
func (b *bank) victim(random *rand.Rand) memnet.Node {
	cluster := pick(random, b.clusters())
	if random.IntN(2) == 0 {
		return b.leader(cluster)
	}
	return pick(random, b.serversOf(cluster))
}

// someConnections returns all open connections, those of one server, or a random half.
func (b *bank) someConnections(random *rand.Rand) (some []*memnet.Conn) {
	choice, victim := random.IntN(3), b.victim(random)
	halves := rand.New(rand.NewPCG(random.Uint64(), 0)) // the number of draws must not affect later faults
	for _, c := range b.network.Open() {
		ofVictim := c.From == victim || c.To == victim
		chosen := [...]bool{true, ofVictim, halves.IntN(2) == 0}
		if chosen[choice] {
			some = append(some, c)
		}
	}
	return some
}
