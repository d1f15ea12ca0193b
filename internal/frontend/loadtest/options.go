package loadtest

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"raftbank/internal/core/shard"
)

// AsPairsFall is the value of Options.Cross that draws both accounts independently from the whole
// bank, without a fixed share of cross-shard transfers.
const AsPairsFall = -1

// maxAmount is the largest amount of a transfer; the smallest is 1.
const maxAmount = 10

// Options describe a load.
type Options struct {
	Clients  int           // independent clients with connections of their own, at least 1
	Batch    int           // transfers per request, 1 to 8190
	InFlight int           // concurrent requests per client, at least 1
	Warmup   time.Duration // load before the window, not measured
	Duration time.Duration // the length of the measured window
	Cross    int           // percent of transfers between two shards, or AsPairsFall
	Skew     float64       // exponent of Zipf's law by which accounts are chosen; 0: uniform
	Hot      int           // number of hot accounts, one of which every transfer touches; 0: none
	Reads    int           // percent of requests that are strong reads of one balance
	Rate     float64       // transfers and reads due per second, open loop; 0: closed loop
	// Queue is how many requests of an open loop may wait while all Clients*InFlight slots are
	// busy. Further requests are shed: they count as unavailable without being sent. 0 means no
	// limit.
	Queue int
	// Drain is how long after the window its requests may still be sent and answered. After that,
	// queued requests count as unavailable, and those in flight are cancelled, usually with an
	// unknown outcome. 0 means 10 s.
	Drain time.Duration
	Seed  uint64

	Workload    Workload  // "": Plain
	IDs         IDs       // "": text ids for Shop and Cards, else ordered ones
	SkipIDCheck bool      // as in client.Options
	Customers   int       // the number of customers in Shop and Cards; 0: DefaultCustomers
	NameCache   NameCache // applies to Shop; "": Warm
	// Transfers ends a run early once this many transfers have been sent and answered. It applies
	// to a closed loop without warm-up. If it is 0, only Duration ends the run.
	Transfers int
	Stretch   int // committed transfers per stretch of the result; 0: DefaultStretch
}

func (o *Options) customers() int { return cmp.Or(o.Customers, DefaultCustomers) }

func (o *Options) shops() int {
	if o.Workload == Cards {
		return 0
	}
	shops := (o.customers() + customersPerShop - 1) / customersPerShop
	if o.Workload == Sales {
		return min(shops, shard.MaxBankAccounts)
	}
	return shops
}

// nameCache is empty for a workload without names.
func (o *Options) nameCache() NameCache {
	if o.Workload.Named() {
		return cmp.Or(o.NameCache, Warm)
	}
	return ""
}

func (o *Options) ids() IDs {
	if o.Workload.Named() {
		return cmp.Or(o.IDs, TextIDs)
	}
	return cmp.Or(o.IDs, OrderedIDs)
}

// validateWorkload reports what is wrong with the kind and the number of transfers.
func (o *Options) validateWorkload() error {
	switch ids := o.ids(); {
	case o.Workload != "" && o.Workload != Plain && !o.Workload.Named():
		return fmt.Errorf("invalid workload %.100q: must be plain, shop, sales or cards", o.Workload)
	case ids != OrderedIDs && ids != UUIDs && ids != TextIDs:
		return fmt.Errorf("invalid ids %.100q: must be ordered, uuid or text", ids)
	case o.Workload.Named() && (o.Cross != AsPairsFall || o.Skew != 0 || o.Hot != 0 || o.Reads != 0):
		return fmt.Errorf("the %s workload cannot be combined with cross, skew, hot or reads", o.Workload)
	case o.Workload == Cards && o.Batch > 1:
		return errors.New("the cards workload sends one message per request; raise in-flight instead of batch")
	case !o.Workload.Named() && o.Customers != 0:
		return errors.New("customers needs the shop workload or the cards workload")
	case !o.Workload.sendsPayments() && o.NameCache != "":
		return errors.New("name-cache needs the shop workload")
	case o.NameCache != "" && o.NameCache != Warm && o.NameCache != Cold:
		return fmt.Errorf("invalid name-cache %.100q: must be warm or cold", o.NameCache)
	case o.Customers < 0 || o.Customers > MaxCustomers:
		return fmt.Errorf("invalid customers %d: must be from 1 to %d", o.Customers, MaxCustomers)
	case o.Transfers < 0 || o.Stretch < 0:
		return fmt.Errorf("invalid transfers %d or stretch %d: must not be negative", o.Transfers, o.Stretch)
	case o.Transfers > 0 && (o.Rate != 0 || o.Warmup != 0 || o.Reads == 100):
		return errors.New("a number of transfers cannot be combined with a rate, a warm-up or 100 percent reads")
	}
	return nil
}

// defaultDrain applies if Options.Drain is 0.
const defaultDrain = 10 * time.Second

// Limits of Options.Rate, in transfers per second. minRate is about one transfer in 17 minutes, and
// this program could not keep up with more than maxRate.
const (
	minRate = 0.001
	maxRate = 1e7
)

// maxBatch is how many transfers one request of the wire format carries.
const maxBatch = 8190

// Validate reports what is wrong with the options for a bank of the topology.
func (o *Options) Validate(t *shard.Topology) error {
	atLeast := func(name string, n int) error {
		if n < 1 {
			return fmt.Errorf("invalid %s %d: must be at least 1", name, n)
		}
		return nil
	}
	percent := func(name string, n int) error {
		if n < 0 || n > 100 {
			return fmt.Errorf("invalid %s %d: must be a percentage from 0 to 100", name, n)
		}
		return nil
	}
	errs := []error{
		atLeast("clients", o.Clients), atLeast("batch", o.Batch), atLeast("in-flight", o.InFlight), percent("reads", o.Reads),
		o.validateWorkload(),
	}
	if o.Cross != AsPairsFall {
		errs = append(errs, percent("cross", o.Cross))
	}
	if t.Empty() {
		return errors.New("this bank was created with --empty, for real money; measure a temporary bank with --spawn")
	}
	var accounts uint64
	for i := range t.Clusters {
		n := t.Clusters[i].Range.Len()
		accounts += n
		if n < 2 {
			errs = append(errs, fmt.Errorf("%s has only %d account: the load needs at least 2 in every cluster", t.Clusters[i].Shard, n))
		}
	}
	switch {
	case o.Batch > maxBatch:
		errs = append(errs, fmt.Errorf("invalid batch %d: a request holds at most %d transfers", o.Batch, maxBatch))
	case o.Clients > 4096 || o.InFlight > 65536:
		errs = append(errs, errors.New("too much concurrency: the limits are 4096 clients and 65536 requests in flight per client"))
	case o.Cross > 0 && len(t.Clusters) < 2:
		errs = append(errs, errors.New("invalid cross: a bank with one shard has no transfers between shards"))
	case !(o.Skew >= 0 && o.Skew <= 5): // negated so that NaN is refused too
		errs = append(errs, fmt.Errorf("invalid skew %g: must be from 0 (uniform) to 5", o.Skew))
	case o.Skew > 0 && o.Hot > 0:
		errs = append(errs, errors.New("skew and hot cannot be combined"))
	case o.Hot < 0 || uint64(o.Hot) >= accounts:
		errs = append(errs, fmt.Errorf("invalid hot %d: the bank has %d accounts", o.Hot, accounts))
	case o.Rate != 0 && !(o.Rate >= minRate && o.Rate <= maxRate):
		errs = append(errs, fmt.Errorf("invalid rate %g: must be %g to %.0f transfers per second, or 0 for a closed loop", o.Rate, minRate, maxRate))
	case o.Queue < 0 || o.Queue > 1<<20:
		errs = append(errs, fmt.Errorf("invalid queue %d: must be 0 (no limit) to %d requests", o.Queue, 1<<20))
	case o.Queue > 0 && o.Rate == 0:
		errs = append(errs, fmt.Errorf("queue %d needs a rate: requests are queued only in an open loop", o.Queue))
	case o.Duration < time.Millisecond || o.Warmup < 0 || o.Drain < 0:
		errs = append(errs, errors.New("invalid duration: it must be at least 1ms, and warm-up and drain must not be negative"))
	}
	return errors.Join(errs...)
}
