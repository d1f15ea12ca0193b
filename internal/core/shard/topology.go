package shard

import (
	"fmt"
	"math/big"
	"strings"
)

// Server is one server process of the configuration.
type Server struct {
	ID   ServerID
	Addr string // host:port on which peers and clients reach it
}

// Cluster is one shard with its replicas.
type Cluster struct {
	Shard   ID
	Range   Range    // the founding accounts that it holds now; may be empty after a split
	Servers []Server // sorted by ID; 1, 3 or 5 of them
	Parent  ID       `json:",omitempty"` // the shard that it was split from; 0 for a founding cluster
	// Added lists the Servers that were added after the bank was created, sorted. They only join an
	// existing Raft group, and never take part in forming it.
	Added []ServerID `json:",omitempty"`
}

// Silence returns the message that no server of the cluster answers. A shared host is named only
// once: "no server of C1 answers (127.0.0.1:9001, 9002, 9003)".
func (c *Cluster) Silence() string {
	addresses, last := make([]string, len(c.Servers)), ""
	for i, s := range c.Servers {
		host := s.Addr[:strings.LastIndexByte(s.Addr, ':')+1]
		addresses[i] = s.Addr
		if host == last {
			addresses[i] = s.Addr[len(host):]
		}
		last = host
	}
	return fmt.Sprintf("no server of %s answers (%s)", c.Shard, strings.Join(addresses, ", "))
}

// Topology is the whole configuration of a bank: clusters, ranges, addresses, opening balance.
// After the bank opens, addresses change, splits add clusters (split.go), and founding clusters gain
// servers (added.go).
type Topology struct {
	Clusters       []Cluster // sorted by Shard
	OpeningBalance uint64    // initial balance of each founding account, in minor units
	Currency       Currency  // currency of the founding accounts
	BankAccounts   []string  // names of company accounts other than @world, @fees and @fx
	// Decimals has the decimal places of currencies that are not in ISO 4217. It may differ between
	// servers. What the bank has recorded in its logs takes precedence.
	Decimals []Decimals
	// Label shows users which bank this is, such as "staging". It may differ between servers, and
	// is not part of any handshake, log entry or backup.
	Label string `json:",omitempty"`
}

// Decimals is the number of decimal places of a currency.
type Decimals struct {
	Currency Currency
	Digits   uint8
}

// DefaultTopology returns the default bank: three clusters of three servers on the loopback ports
// 9001-9009, with the accounts 1-3000 and an opening balance of 10.
func DefaultTopology() *Topology {
	t := &Topology{OpeningBalance: 10, Clusters: NewClusters(3)}
	t.Place("127.0.0.1", "127.0.0.1", "127.0.0.1")
	return t
}

// NewClusters returns n clusters of 1,000 accounts each, without servers.
func NewClusters(n int) []Cluster {
	clusters := make([]Cluster, n)
	for i := range clusters {
		first := Account(i*1000 + 1)
		clusters[i] = Cluster{Shard: ID(i + 1), Range: Range{First: first, Last: first + 999}}
	}
	return clusters
}

// Place replaces the servers of every cluster with one server on each host. Server N listens on
// port 9000 + N.
func (t *Topology) Place(hosts ...string) {
	id := ServerID(0)
	for i := range t.Clusters {
		t.Clusters[i].Servers = nil
		t.Clusters[i].Added = nil
		for _, host := range hosts {
			id++
			t.Clusters[i].Servers = append(t.Clusters[i].Servers, defaultServer(id, host))
		}
	}
}

func defaultServer(id ServerID, host string) Server {
	return Server{ID: id, Addr: fmt.Sprintf("%s:%d", host, 9000+id)}
}

// Map returns the placement table. It panics if the topology is not valid.
func (t *Topology) Map() Map {
	m, err := t.placement()
	if err != nil {
		panic("shard: Map of a topology that was not validated: " + err.Error())
	}
	return m
}

func (t *Topology) placement() (Map, error) {
	m, err := NewMap(t.Founding().assignments())
	if err != nil {
		return Map{}, err
	}
	return m.Extend(t.Splits())
}

func (t *Topology) assignments() []Assignment {
	parts := make([]Assignment, len(t.Clusters))
	for i := range t.Clusters {
		parts[i] = Assignment{Shard: t.Clusters[i].Shard, Range: t.Clusters[i].Range}
	}
	return parts
}

// ShardOf is t.Map().Shard(a) for a single lookup. Code that routes requests keeps a Map instead.
func (t *Topology) ShardOf(a Account) (ID, bool) {
	if series := a.Series(); series > 0 {
		rows := foundingRows(t.Founding().assignments())
		for _, s := range t.Splits() {
			rows = splitRow(rows, Map{rows: rows}.Position(s.Parent), s.Child)
		}
		return seriesShard(rows, series)
	}
	for i := range t.Clusters {
		if t.Clusters[i].Range.Contains(a) {
			return t.Clusters[i].Shard, true
		}
	}
	return 0, false
}

// Cluster returns the cluster of a shard, or nil if there is none. The caller must not change it.
func (t *Topology) Cluster(id ID) *Cluster {
	for i := range t.Clusters {
		if t.Clusters[i].Shard == id {
			return &t.Clusters[i]
		}
	}
	return nil
}

// Server returns a server and its cluster, and whether the configuration has it.
func (t *Topology) Server(id ServerID) (Server, *Cluster, bool) {
	for i := range t.Clusters {
		for _, s := range t.Clusters[i].Servers {
			if s.ID == id {
				return s, &t.Clusters[i], true
			}
		}
	}
	return Server{}, nil, false
}

// Servers returns every server, cluster by cluster.
func (t *Topology) Servers() []Server {
	var all []Server
	for i := range t.Clusters {
		all = append(all, t.Clusters[i].Servers...)
	}
	return all
}

// Total returns the bank's opening total: the opening balance times the number of founding
// accounts.
func (t *Topology) Total() *big.Int {
	n := t.accounts()
	return n.Mul(n, new(big.Int).SetUint64(t.OpeningBalance))
}

// accounts returns the number of founding accounts. It uses a big.Int because the ranges may not
// have been validated yet.
func (t *Topology) accounts() *big.Int {
	n := new(big.Int)
	for i := range t.Clusters {
		if r := t.Clusters[i].Range; r.First <= r.Last && r != (Range{}) {
			n.Add(n, new(big.Int).SetUint64(uint64(r.Last-r.First)))
			n.Add(n, big.NewInt(1))
		}
	}
	return n
}

// Accounts returns the numbers of the founding accounts as text: "1-3000", or "only named accounts".
func (t *Topology) Accounts() string {
	if len(t.Clusters) == 0 {
		return "no accounts"
	}
	if t.Empty() {
		return "only named accounts"
	}
	t = t.Founding()
	whole := t.Clusters[0].Range
	for i := range t.Clusters {
		whole.First = min(whole.First, t.Clusters[i].Range.First)
		whole.Last = max(whole.Last, t.Clusters[i].Range.Last)
	}
	return whole.String()
}

// ServerNames formats server numbers as "server 4" or "servers 4, 5".
func ServerNames(ns []int) string {
	words := strings.Trim(strings.ReplaceAll(fmt.Sprint(ns), " ", ", "), "[]")
	if len(ns) == 1 {
		return "server " + words
	}
	return "servers " + words
}

// OldServersHint is the advice for a bank with servers that the handshake refuses. While only some are
// upgraded, each client reaches only some clusters, and an old one can pay a reused id twice.
const OldServersHint = "do not upgrade them one at a time: stop the whole bank and upgrade all its servers, " +
	"or go through 0.11.0, as docs/releases/README.md describes. Until then, use the client of their release"
