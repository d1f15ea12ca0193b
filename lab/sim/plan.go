package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/lab/planted"
)

// A run is configured in two steps. Options are what the user asks for, usually with the flags of
// raftlab sim. drawPlan then draws everything else from the seed. Files and memory budgets are far
// smaller than in production, so that a short run fills log segments and writes checkpoints.
// docs/internals/simulation.md describes the optional parts of a run.

// Options configures one run. Sizes that are zero are drawn from the seed.
type Options struct {
	Seed                      uint64
	Shards, Replicas, Clients int
	// DurationMs is the length of the safety phase in simulated milliseconds. 0 means DefaultMs.
	DurationMs int64
	// Faults names the faults to enable. If it is empty, the seed chooses them. The single name
	// "none" disables all faults.
	Faults []string
	// Checkers names the checkers to enable. If it is empty, all are enabled.
	Checkers []string
	// Splits lets operators add shards while the bank runs.
	Splits bool
	// IDCheck makes clients run the id check, and reuse more ids (reuse.go). No id may then pay twice.
	IDCheck bool
	// Pack lets servers pack (compress) their full history files, and keeps those files small.
	Pack bool
	// Rot damages the history on all replicas. It implies Pack.
	Rot bool
	// Books lets clients do the company's accounting, such as adding accounts and closing periods.
	Books bool
	// Cards lets clients book the messages of a card network.
	Cards bool
	// Conditions gives payments conditions on balances, and lets callers race to read and pay.
	Conditions bool
	// Actors gives the clients access tokens and the names of the callers for whom they act, which
	// the bank records with each change. Without it, the bank needs no tokens.
	Actors bool
	// Choose lets the seed add any of the options from Splits to Actors, and choose a missing
	// DurationMs.
	Choose bool
	// KeepGoing records the first violation of every checker instead of ending the run at once.
	KeepGoing bool
	// Planted, if set, names a bug of package planted to switch on.
	Planted string
}

// DefaultMs is the safety phase's length if the options name none.
const DefaultMs = 60_000

// chosen returns o with the options that the seed adds to it. Each seed first draws how likely an
// option is, so that plain banks and banks with every option are both common.
func (o Options) chosen() Options {
	rng := newRandom(o.Seed, "options")
	chance := pick(rng, []float64{0, 0.2, 0.2, 0.4, 0.6, 0.9})
	for _, option := range []*bool{&o.Splits, &o.IDCheck, &o.Pack, &o.Rot, &o.Books, &o.Cards} {
		if rng.chance(chance) {
			*option = true
		}
	}
	if o.DurationMs == 0 {
		o.DurationMs = pick(rng, []int64{20_000, 20_000, 20_000, DefaultMs})
	}
	o.Actors = rng.chance(0.5) || o.Actors // production banks have tokens, however plain they are
	o.Conditions = rng.chance(chance) || o.Conditions
	o.Choose = false
	return o
}

// Validate returns an error if an option is out of range or has an unknown name.
func (o Options) Validate() error {
	switch {
	case o.Shards < 0 || o.Shards > 8:
		return fmt.Errorf("%d shards: want 1 to 8, or 0 to draw it from the seed", o.Shards)
	case o.Replicas != 0 && o.Replicas != 1 && o.Replicas != 3 && o.Replicas != 5:
		return fmt.Errorf("%d replicas: want 1, 3 or 5, or 0 to draw it from the seed", o.Replicas)
	case o.Clients < 0 || o.Clients > 64:
		return fmt.Errorf("%d clients: want 1 to 64, or 0 to draw it from the seed", o.Clients)
	case o.DurationMs < 0 || o.DurationMs > 24*3600*1000:
		return fmt.Errorf("%d simulated milliseconds: want up to a day", o.DurationMs)
	}
	var faults, checkers []string
	for _, f := range Faults() {
		faults = append(faults, f.Name)
	}
	for _, c := range Checks() {
		checkers = append(checkers, string(c))
	}
	if f := firstUnknown(o.Faults, faults); f != "" && !slices.Equal(o.Faults, []string{noFaults}) {
		return fmt.Errorf("unknown fault %q: want %s alone, or some of %s", f, noFaults, strings.Join(faults, ", "))
	}
	if c := firstUnknown(o.Checkers, checkers); c != "" {
		return fmt.Errorf("unknown checker %q: want some of %s", c, strings.Join(checkers, ", "))
	}
	switch _, known := planted.Named(o.Planted); {
	case o.Planted == "" || planted.Built && known:
		return nil
	case planted.Built:
		return fmt.Errorf("unknown planted bug %q", o.Planted)
	default:
		return errors.New("this binary was built without planted bugs: see docs/internals/simulation.md")
	}
}

// firstUnknown returns the first of names that is not in known, or "".
func firstUnknown(names, known []string) string {
	for _, n := range names {
		if !slices.Contains(known, n) {
			return n
		}
	}
	return ""
}

// Simulated time is measured in microseconds.
const (
	millisecond int64 = 1000
	second            = 1000 * millisecond
)

// plan has the parameters of a run. They are drawn from the seed, so that seeds differ in their
// sizes, load and mix of faults, and not only in the order of events (swarm testing).
type plan struct {
	shards, replicas, clients int
	accounts                  int    // per shard
	stride                    int    // distance between the first accounts of consecutive shards
	opening                   uint64 // the opening balance of each founding account
	durationUs                int64  // the length of the safety phase
	segmentBytes              int64  // the size of a log segment
	checkpointBytes           int64  // how much the log grows between checkpoints
	logMemory, historyBytes   int64  // the log's memory budget, and the size of a history file
	purgeTicks                int    // from an erasure to its purge; 0 is the default, which no run reaches
	ids                       idPlan
	fetches                   fetchPlan
	prepareCrash              float64 // chance of a crash while a log segment is prepared

	loss, duplicate, corrupt, reset float64 // chances per message
	delayMinUs, delayMaxUs          int64
	slow                            float64 // share of the messages that are delayed by up to 3 s
	fsyncUs                         int64

	faultEveryUs int64 // mean time between the faults that the nemesis injects
	faults       []fault
	thinkUs      int64   // mean pause between a client's operations
	hot          float64 // chance of choosing one of the few busy accounts
	cross        float64 // chance of preferring a payee on another shard
	spread       float64 // share of the transfers that have several parts, on several shards

	audits float64 // share of a client's operations
	reads  float64 // share of the operations other than audits
	many   float64 // share of the reads that cover several accounts of a shard

	// These flags enable faultSkew, faultClientTime, faultLies and faultGarbage.
	skew, clientTime, liars, garbage bool
	// beyond lets the run exceed the fault model: any number of disks may be damaged. The bank may
	// then become unavailable, but must still give no wrong answer.
	beyond bool
	// linger keeps a minority of each shard faulty until the other servers have settled.
	linger bool
	// bankAccounts is the configuration's list bank_accounts.
	bankAccounts []string
	calendar     calendarPlan
}

// drawPlan draws a run's parameters. Sizes that o specifies override the drawn ones afterwards, so
// they do not shift the other draws. A value that a list repeats is more likely.
func drawPlan(o Options, rng random) plan {
	p := plan{
		shards:       pick(rng, []int{1, 2, 3, 3, 3, 3, 4, 5}),
		replicas:     pick(rng, []int{1, 3, 3, 3, 3, 5}),
		clients:      int(rng.between(1, 6)),
		accounts:     int(rng.between(2, 12)),
		opening:      uint64(rng.between(1, 60)),
		segmentBytes: pick(rng, []int64{8 << 10, 32 << 10, 256 << 10}),
		delayMinUs:   rng.between(20, 500),
		fsyncUs:      rng.between(50, 8000),
		faultEveryUs: rng.between(500, 8000) * millisecond,
		thinkUs:      rng.between(10, 300) * millisecond,
		hot:          rng.Float64(),
		cross:        rng.Float64(),
		audits:       pick(rng, []float64{0, 0, 0.005, 0.02, 0.1}),
		durationUs:   o.DurationMs * millisecond,
	}
	// Some seeds get 60 accounts, so that newly opened accounts reach another checkpoint page.
	if p.accounts == 11 {
		p.accounts = 60
	}
	p.stride = 1000
	if o.Splits { // a topology with gaps is invalid and cannot grow
		p.stride = p.accounts
	}
	p.delayMaxUs = p.delayMinUs + rng.between(50, 20_000)
	// On a distant network, leaders keep several entries in flight.
	if distance := newRandom(o.Seed, "distance"); distance.chance(0.3) {
		p.delayMinUs = distance.between(6, 15) * millisecond
		p.delayMaxUs = max(p.delayMaxUs, p.delayMinUs+50)
	}
	p.drawFaults(o, rng)
	p.checkpointBytes = pick(rng, []int64{1 << 10, 8 << 10, 64 << 10, 1 << 20})
	p.logMemory = pick(rng, []int64{1, 8 << 10, 1 << 20})
	p.historyBytes = pick(rng, []int64{4 << 10, 16 << 10, 1 << 20})
	if o.Pack {
		p.historyBytes = min(p.historyBytes, 32<<10)
	}
	p.purgeTicks = pick(newRandom(o.Seed, "purge"), []int{0, 0, 4, 40})
	p.ids = drawIDs(o, pick(rng, []int{4, 64, 512}))
	p.fetches = drawFetches(o, p.segmentBytes)
	if slices.Contains(p.faults, faultDiskCrash) {
		p.prepareCrash = pick(newRandom(o.Seed, "prepare"), []float64{0, 0.02, 0.2})
	}
	p.reads = pick(rng, []float64{0.1, 0.1, 0.2, 0.5})
	p.many = rng.Float64()
	p.linger, p.bankAccounts = drawLinger(o), drawBankAccounts(o)
	p.spread = pick(rng, []float64{0, 0.05, 0.2, 0.2, 0.4, 0.4, 0.8})
	if p.shards > 3 {
		p.replicas = pick(rng, []int{1, 3}) // five would make the run too slow
	}
	if o.Rot {
		p.fitRot()
	}
	if o.Shards > 0 {
		p.shards = o.Shards
	}
	if o.Replicas > 0 {
		p.replicas = o.Replicas
	}
	if o.Clients > 0 {
		p.clients = o.Clients
	}
	if p.durationUs == 0 {
		p.durationUs = DefaultMs * millisecond
	}
	p.calendar = drawCalendar(o, p.durationUs)
	return p
}

// drawLinger draws plan.linger from its own random stream, so other draws are unaffected.
func drawLinger(o Options) bool {
	return o.allowsFault(faultLinger) && (len(o.Faults) > 0 || newRandom(o.Seed, "lingers").chance(0.5))
}

// drawFaults draws which faults are enabled, and their rates. A fault that o.Faults names is always
// enabled.
func (p *plan) drawFaults(o Options, rng random) {
	has := func(f fault, chance float64) bool {
		return (rng.chance(chance) || len(o.Faults) > 0) && o.allowsFault(f)
	}
	upTo := func(f fault, most float64) float64 {
		x := rng.Float64() * most
		if has(f, 0.6) {
			return x
		}
		return 0
	}
	p.loss, p.duplicate, p.corrupt = upTo(faultLoss, 0.3), upTo(faultDuplicate, 0.5), upTo(faultCorrupt, 0.05)
	p.reset, p.slow = upTo(faultReset, 0.01), upTo(faultDelay, 0.05)
	p.liars, p.garbage = has(faultLies, 0.5), has(faultGarbage, 0.5)
	p.skew, p.clientTime = has(faultSkew, 0.8), has(faultClientTime, 0.5)
	p.beyond = has(faultBeyond, 1.0/16)
	for _, f := range Faults() {
		// The nemesis picks uniformly from p.faults, so repeating a fault makes it more frequent.
		if p.beyond && isDetectableDamage(fault(f.Name)) {
			p.faults = append(p.faults, fault(f.Name), fault(f.Name))
		}
		if f.strikes && has(fault(f.Name), 0.5) {
			p.faults = append(p.faults, fault(f.Name))
		}
	}
}

// topology returns the founding topology. Its addresses are only labels and are never dialled.
func (p *plan) topology() *shard.Topology {
	t := &shard.Topology{OpeningBalance: p.opening, BankAccounts: p.bankAccounts}
	server := shard.ServerID(1)
	for i := range p.shards {
		first := shard.Account(i*p.stride + 1)
		c := shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + shard.Account(p.accounts) - 1}}
		for range p.replicas {
			c.Servers = append(c.Servers, addressOf(server))
			server++
		}
		t.Clusters = append(t.Clusters, c)
	}
	return t
}

func addressOf(id shard.ServerID) shard.Server {
	return shard.Server{ID: id, Addr: fmt.Sprintf("10.0.0.%d:9000", id)}
}
