package decimals

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// phaseDecimals names a query for decimal places in errors.
const phaseDecimals = "decimals"

// Cache is what a client has learned about decimal places.
type Cache struct {
	// own is the [decimals] table of the caller's configuration. It is empty if the configuration
	// came from a server. It never changes.
	own      map[string]int
	founding api.Currency // the currency of the accounts that were created with the bank; it never changes

	mu sync.Mutex
	// guarded by mu
	recorded map[api.Currency]int // entries of the bank's logs
	stored   map[currencyAt]bool  // which clusters are known to have an entry
	table    map[api.Currency]int // the last result of Decimals; nil: there was none
	triedAt  time.Time            // when Decimals last asked the bank
}

// currencyAt is a currency on one cluster.
type currencyAt struct {
	code    api.Currency
	cluster shard.ID
}

// bankTables is what the clusters have answered.
type bankTables struct {
	recorded   map[api.Currency]int
	configured map[api.Currency]int        // by the servers that answered
	disputed   map[api.Currency]*api.Error // clusters have recorded different values, or none has recorded one and the servers' configurations differ
	// unconfirmed says that the bank's upgrade is not finished, so that it has no table yet.
	unconfirmed bool
	// silent is why the first cluster's leader did not answer; nil if it did.
	silent error
	// compared says that every cluster had time to answer.
	compared bool
}

// decimalsAnswer is the answer of one cluster.
type decimalsAnswer struct {
	serverapi.Decimals
	cluster shard.ID
	strong  bool
	err     error
}

// Table reads and writes the decimal places of a bank's currencies.
type Table struct {
	*conn.View
	Cache *Cache
}

// DecimalPlaces implements Client.DecimalPlaces of package client, which documents it.
func (tab Table) DecimalPlaces(ctx context.Context, code api.Currency) (digits int, err error) {
	digits, _, err = tab.decimalPlaces(ctx, code)
	return digits, err
}

// decimalPlaces also reports whether the bank keeps a table of decimal places.
func (tab Table) decimalPlaces(ctx context.Context, code api.Currency) (digits int, confirmed bool, err error) {
	digits, recorded := tab.Cache.lookUp(code)
	if recorded {
		return digits, true, tab.checkOwn(code, digits)
	}
	t := tab.askDecimals(ctx, &code)
	if digits, recorded = t.recorded[code]; recorded && t.disputed[code] == nil {
		return digits, true, tab.checkOwn(code, digits)
	}
	digits, known := digitsIn(shard.DigitsByCode(tab.Topology.AllDecimals()), code)
	configured, listed := t.configured[code]
	switch {
	case !recorded && t.unconfirmed:
		return digits, false, nil
	case t.disputed[code] != nil:
		return digits, true, t.disputed[code]
	case t.silent != nil:
		return digits, true, t.silent
	case listed:
		return configured, true, tab.checkOwn(code, configured)
	case !known && shard.CurrencyOf(code) != tab.Topology.Currency:
		return 0, true, unknownCurrency(api.CodeRefused, code)
	}
	return digits, true, nil
}

// digitsIn returns a currency's decimal places according to a [decimals] table and ISO 4217.
func digitsIn(table map[string]int, code api.Currency) (digits int, ok bool) {
	if digits, ok := table[string(code)]; ok {
		return digits, true
	}
	return code.Digits()
}

// checkOwn returns an error if the caller's own table contradicts the bank.
func (tab Table) checkOwn(code api.Currency, digits int) error {
	own, listed := tab.Cache.own[string(code)]
	if !listed || own == digits {
		return nil
	}
	return otherDecimals(fmt.Sprintf("%s has %d decimal places in this configuration, but %d in the bank", code, own, digits),
		fmt.Sprintf("set %s = %d under [decimals] in the configuration, or remove that line", code, digits))
}

func otherDecimals(message, hint string) *api.Error {
	return &api.Error{Code: api.CodeUsage, Cause: api.CauseOtherConfiguration, Phase: phaseDecimals, Message: message, Hint: hint}
}

// loadDecimals returns the best table known for Decimals.
func (tab Table) loadDecimals(ctx context.Context) map[api.Currency]int {
	t := tab.askDecimals(ctx, nil)
	table := map[api.Currency]int{}
	for code, digits := range shard.DigitsByCode(tab.Topology.AllDecimals()) {
		table[api.Currency(code)] = digits
	}
	if !t.unconfirmed {
		maps.Copy(table, t.configured)
	}
	k := tab.Cache
	k.mu.Lock()
	defer k.mu.Unlock()
	for code, digits := range k.recorded {
		_, listed := table[code]
		if usual, standard := code.Digits(); listed || digits != usual || !standard && shard.CurrencyOf(code) != tab.Topology.Currency {
			table[code] = digits
		}
	}
	return table
}

// decimalsAge is for how long Decimals reuses the bank's answer.
const decimalsAge = 10 * time.Second

// Decimals returns the decimal places of the bank's custom currencies, and of the standard ones for
// which it overrides Currency.Digits. It is meant for display: it asks the bank at most every 10 s
// and waits at most 1 s, so it can lack a new currency. To convert an amount, use DecimalPlaces.
func (tab Table) Decimals() map[api.Currency]int {
	k := tab.Cache
	k.mu.Lock()
	if k.table != nil && time.Since(k.triedAt) < decimalsAge {
		defer k.mu.Unlock()
		return maps.Clone(k.table)
	}
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(tab.Context(), conn.DialTimeout)
	defer cancel()
	table := tab.loadDecimals(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.table, k.triedAt = maps.Clone(table), time.Now()
	return table
}

// askDecimals sends every cluster two concurrent queries: a linearizable read, and a stale read
// that any server may answer. It returns as soon as the answers determine the given currency, or
// the whole table if code is nil.
func (tab Table) askDecimals(ctx context.Context, code *api.Currency) *bankTables {
	t, _ := conn.Follow(tab.View, func(v *conn.View) (*bankTables, error) { return Table{v, tab.Cache}.collectDecimals(ctx, code), nil })
	tab.Cache.note(t)
	return t
}

func (tab Table) collectDecimals(ctx context.Context, code *api.Currency) *bankTables {
	clusters := tab.Topology.Clusters
	var requests []decimalsAnswer
	for i := range clusters {
		requests = append(requests, decimalsAnswer{cluster: clusters[i].Shard, strong: true}, decimalsAnswer{cluster: clusters[i].Shard})
	}
	t := &bankTables{recorded: map[api.Currency]int{}, configured: map[api.Currency]int{}, disputed: map[api.Currency]*api.Error{}, silent: tab.SilentCluster(&clusters[0], phaseDecimals)}
	settled := false
	conn.GatherUntil(ctx, requests, func(ctx context.Context, q decimalsAnswer) (decimalsAnswer, error) {
		a := askCluster(ctx, tab.View, q.cluster, q.strong)
		return a, a.err
	}, func(_ int, a *decimalsAnswer, _ error) (time.Duration, bool) {
		if settled {
			return 0, false
		}
		t.add(a, a.cluster == clusters[0].Shard)
		tab.Cache.noteStored(a.cluster, a.Recorded)
		recorded := false
		if code != nil {
			_, recorded = t.recorded[*code]
		}
		// Each cluster records the founding currency independently, from its own configuration, so
		// wait for all clusters and compare their values.
		if settled = t.unconfirmed || recorded && shard.CurrencyOf(*code) != tab.Topology.Currency; settled {
			return 0, true
		}
		return conn.StragglerWait, recorded || t.silent == nil || code == nil && len(t.recorded) > 0
	})
	t.compared = !settled && !tab.Outdated()
	return t
}

func askCluster(ctx context.Context, v *conn.View, s shard.ID, strong bool) decimalsAnswer {
	a := decimalsAnswer{cluster: s, strong: strong}
	a.Decimals, a.err = conn.AskFor[serverapi.Decimals](ctx, v, session.Call{Shard: s, Stale: !strong, Build: func(h wire.Header) wire.Message {
		return query.Decimals.With(query.DecimalsArgs{}).Message(h, strong)
	}}, phaseDecimals)
	return a
}

// add merges one answer into t. first says that it is from the first cluster.
func (t *bankTables) add(a *decimalsAnswer, first bool) {
	t.unconfirmed = t.unconfirmed || a.err == nil && a.strong && !a.Confirmed
	if first && a.strong {
		t.silent = a.err
	}
	for name, digits := range a.Recorded {
		code := api.Currency(name)
		other, seen := t.recorded[code]
		if !seen {
			delete(t.disputed, code) // configurations no longer matter
		} else if other != digits {
			t.disputed[code] = otherDecimals(fmt.Sprintf("%s has %d decimal places on %s, but %d on another cluster: the clusters were created with different configurations", code, digits, a.cluster, other),
				"create the bank again, with the same configuration on every server")
		}
		t.recorded[code] = digits
	}
	for name, digits := range a.Configured {
		code := api.Currency(name)
		_, recorded := t.recorded[code]
		if other, seen := t.configured[code]; seen && other != digits && !recorded {
			t.disputed[code] = otherDecimals(fmt.Sprintf("%s has %d decimal places in the configuration of a server of %s, but %d in that of another server", code, digits, a.cluster, other),
				"give every server the same [decimals] table and restart them")
		}
		t.configured[code] = digits
	}
}

func (k *Cache) lookUp(code api.Currency) (digits int, recorded bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	digits, recorded = k.recorded[code]
	return digits, recorded
}

// note remembers the entries that the clusters agree on.
func (k *Cache) note(t *bankTables) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for code, digits := range t.recorded {
		if t.disputed[code] == nil && (code != k.founding || t.compared) {
			k.recorded[code] = digits
		}
	}
}

// noteStored remembers that a cluster has entries for some currencies.
func (k *Cache) noteStored(s shard.ID, entries map[string]int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for code := range entries {
		k.stored[currencyAt{api.Currency(code), s}] = true
	}
}

func (k *Cache) isStored(at currencyAt) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.stored[at]
}

// NewCache returns the empty cache of a client. own says that the topology is the caller's, not a server's.
func NewCache(t *shard.Topology, own bool) *Cache {
	k := &Cache{founding: api.Currency(t.Currency.String()), recorded: map[api.Currency]int{}, stored: map[currencyAt]bool{}}
	if own {
		k.own = shard.DigitsByCode(t.Decimals)
	}
	return k
}

// unknownCurrency is the error for a currency whose decimal places nothing defines.
func unknownCurrency(errorCode string, code api.Currency) *api.Error {
	return &api.Error{Code: errorCode, Reason: api.ReasonBadCurrency, Phase: "open", Message: fmt.Sprintf("unknown currency %q: not an ISO 4217 code", code),
		Hint: fmt.Sprintf("to define a custom currency, set its decimal places in the [decimals] section of the configuration: %s = 2", cmp.Or(code, "CODE"))}
}
