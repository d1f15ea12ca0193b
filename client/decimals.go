package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file finds out how many decimal places a currency has (docs/PROTOCOL.md, "Decimal places").
// An entry in any cluster's log is final, so any replica may report it. That a currency has no
// entry is believed only of the first cluster's leader, because every entry is written there first.

// phaseDecimals names the question for decimal places in errors.
const phaseDecimals = "decimals"

// decimalsCache is what a client has learned about decimal places.
type decimalsCache struct {
	// own is the [decimals] table of the caller's configuration. It is empty if the configuration
	// came from a server. It never changes.
	own      map[string]int
	founding Currency // that of the founding accounts; it never changes either

	mu sync.Mutex
	// guarded by mu
	recorded map[Currency]int    // entries of the bank's logs
	stored   map[currencyAt]bool // which clusters are known to have an entry
	table    map[Currency]int    // the last result of Decimals; nil: there was none
	triedAt  time.Time           // when Decimals last asked the bank
}

// currencyAt is a currency on one cluster.
type currencyAt struct {
	code    Currency
	cluster shard.ID
}

// bankTables is what the clusters have answered.
type bankTables struct {
	recorded   map[Currency]int
	configured map[Currency]int    // by the servers that answered
	disputed   map[Currency]*Error // clusters have recorded different values, or else servers are configured with them
	// unconfirmed says that the bank's upgrade is not finished, so that it has no table yet.
	unconfirmed bool
	// silent is why the first cluster's leader did not answer; nil if it did.
	silent error
	// compared says that every cluster had time to answer.
	compared bool
}

// decimalsAnswer is the answer of one cluster.
type decimalsAnswer struct {
	api.Decimals
	cluster shard.ID
	strong  bool
	err     error
}

// DecimalPlaces returns how many decimal places a currency has in this bank: with 2, Units(1250) is
// 12.50. A program must call it, and check the error, before it converts a decimal amount to minor
// units. A currency's value is recorded before its first account is opened and never changes, so
// the client asks for it only once. Until the upgrade from 0.2.0 is finished, the value is that of
// the client's configuration.
//
// With an error, digits is the best value known. It may be used to display an amount, but not to pay.
// Errors: ErrClosed; *Error: usage if configurations disagree with each other or with the bank,
// refused if the currency is unknown, unavailable.
func (c *Client) DecimalPlaces(ctx context.Context, code Currency) (digits int, err error) {
	digits, _, err = c.decimalPlaces(ctx, code)
	return digits, err
}

// decimalPlaces also reports whether the bank keeps a table of decimal places.
func (c *Client) decimalPlaces(ctx context.Context, code Currency) (digits int, confirmed bool, err error) {
	digits, recorded := c.decimals.lookUp(code)
	if recorded {
		return digits, true, c.checkOwn(code, digits)
	}
	t := c.askDecimals(ctx, &code)
	if digits, recorded = t.recorded[code]; recorded && t.disputed[code] == nil {
		return digits, true, c.checkOwn(code, digits)
	}
	digits, known := digitsIn(shard.DigitsByCode(c.topology.AllDecimals()), code)
	configured, listed := t.configured[code]
	switch {
	case !recorded && t.unconfirmed:
		return digits, false, nil
	case t.disputed[code] != nil:
		return digits, true, t.disputed[code]
	case t.silent != nil:
		return digits, true, t.silent
	case listed:
		return configured, true, c.checkOwn(code, configured)
	case !known && shard.CurrencyOf(code) != c.topology.Currency:
		return 0, true, unknownCurrency(CodeRefused, code)
	}
	return digits, true, nil
}

// digitsIn returns a currency's decimal places according to a [decimals] table and ISO 4217.
func digitsIn(table map[string]int, code Currency) (digits int, ok bool) {
	if digits, ok := table[string(code)]; ok {
		return digits, true
	}
	return code.Digits()
}

// checkOwn returns an error if the caller's own table contradicts the bank.
func (c *Client) checkOwn(code Currency, digits int) error {
	own, listed := c.decimals.own[string(code)]
	if !listed || own == digits {
		return nil
	}
	return otherDecimals(fmt.Sprintf("%s has %d decimal places in this configuration, but %d in the bank", code, own, digits),
		fmt.Sprintf("set %s = %d under [decimals] in the configuration, or remove that line", code, digits))
}

func otherDecimals(message, hint string) *Error {
	return &Error{Code: CodeUsage, Cause: CauseOtherConfiguration, Phase: phaseDecimals, Message: message, Hint: hint}
}

// loadDecimals returns the best table known for Decimals.
func (c *Client) loadDecimals(ctx context.Context) map[Currency]int {
	t := c.askDecimals(ctx, nil)
	table := map[Currency]int{}
	for code, digits := range shard.DigitsByCode(c.topology.AllDecimals()) {
		table[Currency(code)] = digits
	}
	if !t.unconfirmed {
		maps.Copy(table, t.configured)
	}
	k := &c.decimals
	k.mu.Lock()
	defer k.mu.Unlock()
	for code, digits := range k.recorded {
		_, listed := table[code]
		if usual, standard := code.Digits(); listed || digits != usual || !standard && shard.CurrencyOf(code) != c.topology.Currency {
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
func (c *Client) Decimals() map[Currency]int {
	k := &c.decimals
	k.mu.Lock()
	if k.table != nil && time.Since(k.triedAt) < decimalsAge {
		defer k.mu.Unlock()
		return maps.Clone(k.table)
	}
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(c.view.Context(), conn.DialTimeout)
	defer cancel()
	table := c.loadDecimals(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.table, k.triedAt = maps.Clone(table), time.Now()
	return table
}

// askDecimals asks every cluster twice at once: its leader, and whichever server answers. It returns
// as soon as the answers settle one currency, or the whole table if code is nil.
func (c *Client) askDecimals(ctx context.Context, code *Currency) *bankTables {
	t, _ := follow(c, func(c *Client) (*bankTables, error) { return c.collectDecimals(ctx, code), nil })
	c.decimals.note(t)
	return t
}

func (c *Client) collectDecimals(ctx context.Context, code *Currency) *bankTables {
	clusters := c.topology.Clusters
	var questions []decimalsAnswer
	for i := range clusters {
		questions = append(questions, decimalsAnswer{cluster: clusters[i].Shard, strong: true}, decimalsAnswer{cluster: clusters[i].Shard})
	}
	t := &bankTables{recorded: map[Currency]int{}, configured: map[Currency]int{}, disputed: map[Currency]*Error{}, silent: conn.SilentCluster(&clusters[0], phaseDecimals)}
	settled := false
	conn.GatherUntil(ctx, questions, func(ctx context.Context, q decimalsAnswer) (decimalsAnswer, error) {
		a := c.askClusterDecimals(ctx, q.cluster, q.strong)
		return a, a.err
	}, func(_ int, a *decimalsAnswer, _ error) (time.Duration, bool) {
		if settled {
			return 0, false
		}
		t.add(a, a.cluster == clusters[0].Shard)
		c.decimals.noteStored(a.cluster, a.Recorded)
		recorded := false
		if code != nil {
			_, recorded = t.recorded[*code]
		}
		// Each cluster records the founding currency by itself, so their values must be compared.
		if settled = t.unconfirmed || recorded && shard.CurrencyOf(*code) != c.topology.Currency; settled {
			return 0, true
		}
		return conn.Patience, recorded || t.silent == nil || code == nil && len(t.recorded) > 0
	})
	t.compared = !settled && !c.view.Outdated()
	return t
}

func (c *Client) askClusterDecimals(ctx context.Context, s shard.ID, strong bool) decimalsAnswer {
	a := decimalsAnswer{cluster: s, strong: strong}
	a.Decimals, a.err = conn.AskFor[api.Decimals](ctx, c.view, session.Call{Shard: s, Build: func(h wire.Header) wire.Message {
		return &wire.QueryRequest{Header: h, Kind: wire.QueryDecimals, Strong: strong}
	}}, phaseDecimals)
	return a
}

// add takes in one answer. first says that it is from the first cluster.
func (t *bankTables) add(a *decimalsAnswer, first bool) {
	// Only a server of 0.2.0 rejects the query, and none of those runs once the upgrade is finished.
	t.unconfirmed = t.unconfirmed || errors.Is(a.err, ErrRefused) || a.err == nil && a.strong && !a.Confirmed
	if first && a.strong {
		t.silent = a.err
	}
	for name, digits := range a.Recorded {
		code := Currency(name)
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
		code := Currency(name)
		_, recorded := t.recorded[code]
		if other, seen := t.configured[code]; seen && other != digits && !recorded {
			t.disputed[code] = otherDecimals(fmt.Sprintf("%s has %d decimal places in the configuration of a server of %s, but %d in that of another server", code, digits, a.cluster, other),
				"give every server the same [decimals] table and restart them")
		}
		t.configured[code] = digits
	}
}

func (k *decimalsCache) lookUp(code Currency) (digits int, recorded bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	digits, recorded = k.recorded[code]
	return digits, recorded
}

// note remembers the entries that the clusters agree on.
func (k *decimalsCache) note(t *bankTables) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for code, digits := range t.recorded {
		if t.disputed[code] == nil && (code != k.founding || t.compared) {
			k.recorded[code] = digits
		}
	}
}

// noteStored remembers that a cluster has entries for some currencies.
func (k *decimalsCache) noteStored(s shard.ID, entries map[string]int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for code := range entries {
		k.stored[currencyAt{Currency(code), s}] = true
	}
}

func (k *decimalsCache) isStored(at currencyAt) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.stored[at]
}

// init prepares the cache of a client. own says that the topology is the caller's, not a server's.
func (k *decimalsCache) init(t *shard.Topology, own bool) {
	k.founding, k.recorded, k.stored = Currency(t.Currency.String()), map[Currency]int{}, map[currencyAt]bool{}
	if own {
		k.own = shard.DigitsByCode(t.Decimals)
	}
}

// unknownCurrency is the error for a currency whose decimal places nothing defines.
func unknownCurrency(errorCode string, code Currency) *Error {
	return &Error{Code: errorCode, Reason: ReasonBadCurrency, Phase: "open", Message: fmt.Sprintf("unknown currency %q: not an ISO 4217 code", code),
		Hint: fmt.Sprintf("to define a custom currency, set its decimal places in the [decimals] section of the configuration: %s = 2", cmp.Or(code, "CODE"))}
}
