package shard

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Difference describes the first difference between t and a server's configuration, with both
// values. It returns "" if there is none. Addresses may differ, and either side may know of later
// splits than the other. Any other difference would make a client route requests or compute totals
// incorrectly.
func (t *Topology) Difference(server ServerID, there *Topology) string {
	t, there = t.At(there.Version()), there.At(t.Version())
	differ := func(what string, here, there any) string {
		return fmt.Sprintf("%s: %v here, %v at server %s", what, here, there, server)
	}
	if a, b := list(t.Clusters, Cluster.name), list(there.Clusters, Cluster.name); a != b {
		return differ("clusters", a, b)
	}
	for i := range t.Clusters {
		a, b := &t.Clusters[i], &there.Clusters[i]
		if a.Parent != b.Parent {
			return differ("cluster that "+a.name()+" was split from", a.Parent, b.Parent)
		}
		if a.Range != b.Range {
			return differ("accounts of "+a.name(), a.Range, b.Range)
		}
		if here, there := list(a.Servers, Server.name), list(b.Servers, Server.name); here != there {
			return differ("servers of "+a.name(), here, there)
		}
	}
	if t.OpeningBalance != there.OpeningBalance {
		return differ("opening balance", t.OpeningBalance, there.OpeningBalance)
	}
	if t.Currency != there.Currency {
		return differ("currency", t.Currency, there.Currency)
	}
	if !slices.Equal(t.BankAccounts, there.BankAccounts) {
		return differ("bank_accounts", nameList(t.BankAccounts), nameList(there.BankAccounts))
	}
	return ""
}

// ErrOtherBankAccounts is wrapped by the error of CompareBankAccounts.
var ErrOtherBankAccounts = errors.New("bank_accounts differs from the list that the bank has recorded")

// CompareBankAccounts returns an error if the configured bank_accounts differ from those that the
// bank has recorded.
func CompareBankAccounts(configured, recorded []string) error {
	if slices.Equal(configured, recorded) {
		return nil
	}
	return fmt.Errorf("%w: the configuration has %s. A name's position decides which money it has, "+
		"so the list cannot change: set bank_accounts = %s", ErrOtherBankAccounts, nameList(configured), nameList(recorded))
}

// nameList writes names as the configuration file does.
func nameList(names []string) string { return "[" + list(names, strconv.Quote) + "]" }

func (c Cluster) name() string { return c.Shard.String() }
func (s Server) name() string  { return s.ID.String() }

func list[T any](values []T, name func(T) string) string {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = name(v)
	}
	return strings.Join(words, ", ")
}
