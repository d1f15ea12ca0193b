package shard

import (
	"fmt"
	"strings"
)

// Difference names the first difference between the configuration here and that of a server, with both values; "": there is
// none. Addresses may differ, and either side may know of later splits than the other. Every other
// difference would make a client route and count wrongly.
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
	if a, b := strings.Join(t.BankAccounts, ", "), strings.Join(there.BankAccounts, ", "); a != b {
		return differ("accounts of the bank", a, b)
	}
	return ""
}

func (c Cluster) name() string { return c.Shard.String() }
func (s Server) name() string  { return s.ID.String() }

func list[T any](values []T, name func(T) string) string {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = name(v)
	}
	return strings.Join(words, ", ")
}
