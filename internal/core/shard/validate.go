package shard

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// Limits of a topology. With them the sum of all opening balances is below 2^89, far below the
// ledger's bound of 2^127-1.
const (
	MaxAccounts       = 1 << 26   // per bank
	MaxClusters       = 1024      // per bank
	MaxOpeningBalance = 1<<63 - 1 // minor units per account: the largest integer of TOML
)

// Validate returns an error with one line for each problem of the topology, or nil if it is valid.
func (t *Topology) Validate() error {
	if len(t.Clusters) == 0 {
		return errors.New("no clusters are configured: a bank needs at least one")
	}
	var problems []error
	if len(t.Clusters) > MaxClusters {
		problems = append(problems, fmt.Errorf("too many clusters: %d, the limit is %d", len(t.Clusters), MaxClusters))
	}
	problems = append(problems, t.checkShards()...)
	problems = append(problems, t.Founding().checkRanges()...)
	if len(problems) == 0 {
		problems = t.checkSplits()
	}
	problems = append(problems, t.checkServers()...)
	if n := t.accounts(); n.Cmp(big.NewInt(MaxAccounts)) > 0 {
		problems = append(problems, fmt.Errorf("too many accounts: %s, the limit is %d", n, MaxAccounts))
	}
	if t.OpeningBalance > MaxOpeningBalance {
		problems = append(problems, fmt.Errorf("opening balance %d is too large: the limit is %d per account", t.OpeningBalance, uint64(MaxOpeningBalance)))
	}
	return errors.Join(append(problems, t.checkBankAccounts()...)...)
}

func isBankSyntax(name string) bool {
	own, ok := strings.CutPrefix(name, "@")
	return ok && CheckName(own) == nil && !BeginsWithDigit(own)
}

// IsBankName reports whether bank_accounts may list a name: it is well-formed and not built in.
func IsBankName(name string) bool { return isBankSyntax(name) && !slices.Contains(bankNames, name) }

// checkBankAccounts finds invalid and duplicate names of company accounts.
func (t *Topology) checkBankAccounts() []error {
	var problems []error
	if n := len(t.BankAccounts); n > MaxBankAccounts {
		return []error{fmt.Errorf("too many bank_accounts: %d, the limit is %d", n, MaxBankAccounts)}
	}
	names := t.BankNames()
	for i, name := range t.BankAccounts {
		if !isBankSyntax(name) {
			problems = append(problems, fmt.Errorf("invalid name %q in bank_accounts: must be @ followed by a name, for example @salaries", name))
		} else if slices.Index(names, name) < len(names)-len(t.BankAccounts)+i {
			problems = append(problems, fmt.Errorf("account %s in bank_accounts is listed twice or is built in", name))
		}
	}
	return problems
}

// checkShards finds shard numbers that are zero or used twice.
func (t *Topology) checkShards() []error {
	var problems []error
	seen := map[ID]bool{}
	for i := range t.Clusters {
		switch id := t.Clusters[i].Shard; {
		case id == 0:
			problems = append(problems, fmt.Errorf("cluster %d: shard number must be 1 or more", i+1))
		case seen[id]:
			problems = append(problems, fmt.Errorf("shard %d: more than one cluster has this number", id))
		default:
			seen[id] = true
		}
	}
	return problems
}

// checkRanges finds empty ranges, overlaps and gaps, in account order.
func (t *Topology) checkRanges() []error {
	var problems []error
	var sorted []Assignment
	for i := range t.Clusters {
		c := &t.Clusters[i]
		switch r := c.Range; {
		case r.First == 0:
			problems = append(problems, fmt.Errorf("%s: accounts %s: account numbers start at 1", c.Shard, r))
		case r.Last < r.First:
			problems = append(problems, fmt.Errorf("%s: accounts %s: the range is reversed", c.Shard, r))
		case r.Last >= seriesSize:
			problems = append(problems, fmt.Errorf("%s: accounts %s: numbers from %d up are reserved for accounts that are opened later", c.Shard, r, seriesSize))
		default:
			sorted = append(sorted, Assignment{Shard: c.Shard, Range: r})
		}
	}
	slices.SortStableFunc(sorted, byAccount)
	for i := 1; i < len(sorted); i++ {
		// last is the earlier range that ends highest. That need not be sorted[i-1], because ranges
		// may be nested.
		last := slices.MaxFunc(sorted[:i], func(a, b Assignment) int { return cmp.Compare(a.Range.Last, b.Range.Last) })
		p := sorted[i]
		switch {
		case p.Range.First <= last.Range.Last:
			problems = append(problems, fmt.Errorf("accounts %s belong to both %s and %s",
				Range{p.Range.First, min(p.Range.Last, last.Range.Last)}, last.Shard, p.Shard))
		case p.Range.First > last.Range.Last+1:
			problems = append(problems, fmt.Errorf("accounts %s belong to no cluster: %s ends at %d, %s begins at %d",
				Range{last.Range.Last + 1, p.Range.First - 1}, last.Shard, last.Range.Last, p.Shard, p.Range.First))
		}
	}
	return problems
}

// checkServers finds wrong numbers of replicas, ids or addresses used twice, and bad addresses.
func (t *Topology) checkServers() []error {
	var problems []error
	ids := map[ServerID]ID{}
	addrs := map[string]ServerID{}
	for i := range t.Clusters {
		c := &t.Clusters[i]
		if n := len(c.Servers); n != 1 && n != 3 && n != 5 {
			problems = append(problems, fmt.Errorf("%s has %d servers: a cluster must have 1, 3 or 5", c.Shard, n))
		}
		for _, s := range c.Servers {
			switch other, taken := ids[s.ID]; {
			case s.ID == 0:
				problems = append(problems, fmt.Errorf("%s: server id must be 1 or more", c.Shard))
			case taken && other == c.Shard:
				problems = append(problems, fmt.Errorf("server %d is listed twice in %s", s.ID, c.Shard))
			case taken:
				problems = append(problems, fmt.Errorf("server %d is listed in both %s and %s", s.ID, other, c.Shard))
			default:
				ids[s.ID] = c.Shard
			}
			key, err := canonicalAddr(s.Addr)
			if err != nil {
				problems = append(problems, fmt.Errorf("server %d of %s: %w", s.ID, c.Shard, err))
				continue
			}
			if other, taken := addrs[key]; taken && other != s.ID {
				problems = append(problems, fmt.Errorf("servers %d and %d have the same address %s", other, s.ID, s.Addr))
				continue
			}
			addrs[key] = s.ID
		}
	}
	return problems
}

// canonicalAddr validates host:port and normalizes it, so that duplicates can be found by comparing
// strings.
func canonicalAddr(addr string) (string, error) {
	bad := func(why string) (string, error) {
		return "", fmt.Errorf("address %q: %s; expected host:port, for example 127.0.0.1:9001", addr, why)
	}
	colon := strings.LastIndexByte(addr, ':')
	if addr == "" {
		return bad("empty")
	}
	if colon < 0 {
		return bad("no port")
	}
	host, port := addr[:colon], addr[colon+1:]
	bracketed := strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]")
	switch {
	case host == "" || host == "[]":
		return bad("no host")
	case strings.ContainsAny(host, " \t/@"):
		return bad("not a host name")
	case !bracketed && strings.ContainsAny(host, ":[]"):
		return bad("an IPv6 address must be in brackets")
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 {
		return bad("port must be a number from 1 to 65535")
	}
	host = strings.ToLower(host)
	if host == "localhost" || host == "[::1]" {
		host = "127.0.0.1"
	}
	return host + ":" + strconv.FormatUint(n, 10), nil
}
