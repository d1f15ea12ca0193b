package shard

import (
	"math/big"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestDefaultTopology(t *testing.T) {
	d := DefaultTopology()
	require.NoError(t, d.Validate())
	require.Equal(t, "C1 1-1000, C2 1001-2000, C3 2001-3000", d.Map().String())
	require.Equal(t, "1-3000", d.Accounts())
	require.Equal(t, int64(30000), d.Total().Int64())
	require.Equal(t, Version(1), d.Map().Version())
	require.Len(t, d.Servers(), 9)

	// The topology and its map route accounts alike. Shard 0 means that none has the account.
	for a, want := range map[Account]ID{
		0: 0, 1: 1, 1000: 1, 1001: 2, 2000: 2, 2001: 3, 3000: 3, 3001: 0,
		seriesSize: 0, InSeries(1, 1): 1, InSeries(Series, 1): 3, InSeries(Series+1, 1): 0, World: 0, ^Account(0): 0,
	} {
		got, ok := d.ShardOf(a)
		require.Equal(t, want, got, "account %d", a)
		require.Equal(t, want != 0, ok, "account %d", a)
		byMap, okMap := d.Map().Shard(a)
		require.Equal(t, got, byMap, "account %d", a)
		require.Equal(t, ok, okMap, "account %d", a)
	}

	// Servers, clusters and ranges are found only if they exist.
	s, c, ok := d.Server(8)
	require.True(t, ok)
	require.Equal(t, "127.0.0.1:9008", s.Addr)
	require.Equal(t, ID(3), c.Shard)
	require.Equal(t, Range{2001, 3000}, c.Range)
	_, _, ok = d.Server(10)
	require.False(t, ok, "server 10 exists")
	require.Equal(t, ServerID(4), d.Cluster(2).Servers[0].ID)
	require.Nil(t, d.Cluster(4))
	r, ok := d.Map().Range(2)
	require.True(t, ok)
	require.Equal(t, uint64(1000), r.Len())
	_, ok = d.Map().Range(4)
	require.False(t, ok, "range of C4")
}

// TestNames pins a name's series, because every program must map a name to the same shard. It also
// checks which names are valid.
func TestNames(t *testing.T) {
	got := SeriesOf(OwnerOf("user-42:eur"))
	require.Equal(t, uint32(885), got)
	require.Equal(t, got, SeriesOf("user-42"))
	for name, want := range map[string]string{
		"user-42:eur": "", "a": "", "a:b:c.d_e-f": "", strings.Repeat("a", 64): "",
		"":                      `"" has 0 characters, but must have 1 to 64`,
		strings.Repeat("a", 65): "has 65 characters",
		"42":                    `"42" must contain a letter or a colon`,
		"@world":                "must begin with a letter",
		"a:":                    "must not end with a colon or contain two colons in a row",
		"a::b":                  "must not end with a colon or contain two colons in a row",
		"User":                  "must begin with a letter",
		"a b":                   "contains ' '; only a to z, 0 to 9 and . _ - :",
	} {
		err := CheckName(name)
		if want == "" {
			require.NoError(t, err, "%q", name)
		} else {
			require.ErrorContains(t, err, want, "%q", name)
		}
	}
}

// Every bank has the same three built-in company accounts, followed by those of its configuration.
func TestBankAccounts(t *testing.T) {
	d := DefaultTopology()
	d.BankAccounts = []string{"@salaries"}
	for i, name := range []string{"@world", "@fees", "@fx", "@salaries"} {
		a, ok := d.BankAccount(name)
		require.True(t, ok, name)
		require.Equal(t, World+Account(i), a, name)
		require.True(t, a.OfBank(), name)
		require.Zero(t, a.Series(), name)
		require.Equal(t, name, d.NameOf(a), name)
	}

	// There are no other names.
	_, ok := d.BankAccount("@other")
	require.False(t, ok)
	require.Empty(t, d.NameOf(1))
	require.Empty(t, d.NameOf(World+4))
}

func TestCurrency(t *testing.T) {
	for _, code := range []string{"", "EUR", "JPY", "USDT", "X1"} {
		c, err := ParseCurrency(code)
		require.NoError(t, err, "%q", code)
		require.Equal(t, code, c.String(), "%q", code)
		require.True(t, c.Valid(), "%q", code)
	}
	for _, c := range []Currency{'e', '1', 'E' << 8, 'E' | 'R'<<16, 'E' | 0xff<<24} {
		require.False(t, c.Valid(), "%#x is valid", uint32(c))
	}
	for _, code := range []string{"eur", "EURO1", "1A", "E R", "é"} {
		_, err := ParseCurrency(code)
		require.Error(t, err, "%q", code)
	}
}

// valid returns a small valid topology for test cases to modify.
func valid() *Topology {
	return &Topology{OpeningBalance: 10, Clusters: []Cluster{
		{Shard: 1, Range: Range{1, 10}, Servers: []Server{{1, "a:1"}}},
		{Shard: 2, Range: Range{11, 20}, Servers: []Server{{2, "a:2"}, {3, "a:3"}, {4, "[::1]:4"}}},
	}}
}

func TestValidate(t *testing.T) {
	cases := []struct {
		name  string
		spoil func(*Topology)
		want  []string
	}{
		{"fine", func(*Topology) {}, nil},
		{"ranges in another order than shards", func(t *Topology) {
			t.Clusters[0].Range, t.Clusters[1].Range = t.Clusters[1].Range, t.Clusters[0].Range
		}, nil},
		{"begins elsewhere than at 1", func(t *Topology) { t.Clusters[0].Range.First = 5 }, nil},
		{"empty", func(t *Topology) { t.Clusters = nil }, []string{"no clusters are configured: a bank needs at least one"}},
		{"shard 0", func(t *Topology) { t.Clusters[1].Shard = 0 }, []string{"cluster 2: shard number must be 1 or more"}},
		{"shard twice", func(t *Topology) { t.Clusters[1].Shard = 1 }, []string{"shard 1: more than one cluster has this number"}},
		{"gap", func(t *Topology) { t.Clusters[1].Range.First = 13 },
			[]string{"accounts 11-12 belong to no cluster: C1 ends at 10, C2 begins at 13"}},
		{"overlap", func(t *Topology) { t.Clusters[1].Range.First = 9 }, []string{"accounts 9-10 belong to both C1 and C2"}},
		{"inside", func(t *Topology) { t.Clusters[1].Range = Range{3, 4} }, []string{"accounts 3-4 belong to both C1 and C2"}},
		{"same range", func(t *Topology) { t.Clusters[1].Range = Range{1, 10} }, []string{"accounts 1-10 belong to both C1 and C2"}},
		{"account 0", func(t *Topology) { t.Clusters[0].Range.First = 0 }, []string{"C1: accounts 0-10: account numbers start at 1"}},
		{"reversed", func(t *Topology) { t.Clusters[1].Range.Last = 5 }, []string{"C2: accounts 11-5: the range is reversed"}},
		{"numbers of later accounts", func(t *Topology) { t.Clusters[1].Range.Last = seriesSize }, []string{
			"C2: accounts 11-1000000000000: numbers from 1000000000000 up are reserved for accounts that are opened later",
			"too many accounts: 1000000000000, the limit is 67108864",
		}},
		{"bank accounts", func(t *Topology) { t.BankAccounts = []string{"@tax", "tax", "@fees", "@tax"} }, []string{
			`invalid name "tax" in bank_accounts: must be @ followed by a name, for example @salaries`,
			"account @fees in bank_accounts is listed twice or is built in",
			"account @tax in bank_accounts is listed twice or is built in",
		}},
		{"too many accounts", func(t *Topology) { t.Clusters[1].Range.Last = 1<<26 + 1 },
			[]string{"too many accounts: 67108865, the limit is 67108864"}},
		{"the most accounts allowed", func(t *Topology) { t.Clusters[1].Range.Last = 1 << 26 }, nil},
		{"opening balance", func(t *Topology) { t.OpeningBalance = 1 << 63 },
			[]string{"opening balance 9223372036854775808 is too large: the limit is 9223372036854775807 per account"}},
		{"largest opening balance", func(t *Topology) { t.OpeningBalance = 1<<63 - 1 }, nil},
		{"too many clusters", func(t *Topology) {
			for i := len(t.Clusters); i < 1025; i++ {
				last := t.Clusters[i-1].Range.Last
				id := ID(i + 1)
				t.Clusters = append(t.Clusters, Cluster{Shard: id, Range: Range{last + 1, last + 1}, Servers: []Server{{ServerID(id) + 10, "h" + id.String() + ":1"}}})
			}
		}, []string{"too many clusters: 1025, the limit is 1024"}},
		{"replicas", func(t *Topology) {
			t.Clusters[0].Servers = nil
			t.Clusters[1].Servers = t.Clusters[1].Servers[:2]
		}, []string{"C1 has 0 servers: a cluster must have 1, 3 or 5", "C2 has 2 servers: a cluster must have 1, 3 or 5"}},
		{"server 0", func(t *Topology) { t.Clusters[0].Servers[0].ID = 0 }, []string{"C1: server id must be 1 or more"}},
		{"server twice", func(t *Topology) { t.Clusters[1].Servers[1].ID = 2 }, []string{"server 2 is listed twice in C2"}},
		{"server in two", func(t *Topology) { t.Clusters[1].Servers[1].ID = 1 }, []string{"server 1 is listed in both C1 and C2"}},
		{"address twice", func(t *Topology) { t.Clusters[1].Servers[1].Addr = "A:1" },
			[]string{"servers 1 and 3 have the same address A:1"}},
		{"loopback twice", func(t *Topology) {
			t.Clusters[1].Servers[1].Addr = "localhost:4"
			t.Clusters[1].Servers[2].Addr = "127.0.0.1:04"
		},
			[]string{"servers 3 and 4 have the same address 127.0.0.1:04"}},
		{"several at once", func(t *Topology) {
			t.Clusters[1].Range.First = 13
			t.Clusters[1].Servers[1].ID = 1
			t.Clusters[1].Servers[2].Addr = "a"
		}, []string{
			"accounts 11-12 belong to no cluster: C1 ends at 10, C2 begins at 13",
			"server 1 is listed in both C1 and C2",
			`server 4 of C2: address "a": no port; expected host:port, for example 127.0.0.1:9001`,
		}},
	}
	for _, c := range cases {
		topology := valid()
		c.spoil(topology)
		got, err := "", topology.Validate()
		if err != nil {
			got = err.Error()
		}
		require.Equal(t, strings.Join(c.want, "\n"), got, c.name)
	}
}

func TestAddresses(t *testing.T) {
	for addr, want := range map[string]string{
		"127.0.0.1:9001":    "",
		"bank-1.local:1":    "",
		"[fe80::1%eth0]:80": "",
		"":                  "empty",
		"host":              "no port",
		":9001":             "no host",
		"[]:9001":           "no host",
		"host:":             "port must be a number from 1 to 65535",
		"host:0":            "port must be a number from 1 to 65535",
		"host:65536":        "port must be a number from 1 to 65535",
		"host:http":         "port must be a number from 1 to 65535",
		"ho st:1":           "not a host name",
		"http://host:1":     "not a host name",
		"::1:9001":          "an IPv6 address must be in brackets",
	} {
		_, err := canonicalAddr(addr)
		if want == "" {
			require.NoError(t, err, "%q", addr)
		} else {
			require.ErrorContains(t, err, want, "%q", addr)
		}
	}
}

func TestNewMapRefuses(t *testing.T) {
	for want, parts := range map[string][]Assignment{
		"accounts 5-10 belong to both C1 and C2":                 {{2, Range{5, 20}}, {1, Range{1, 10}}},
		"shard C1 has more than one range":                       {{1, Range{1, 10}}, {1, Range{11, 20}}},
		"accounts 1-10: shard number must be 1 or more":          {{0, Range{1, 10}}},
		"shard C1: range 10-1 is empty, reversed or starts at 0": {{1, Range{10, 1}}},
		"shard C1: range 1-1000000000000: numbers from 1000000000000 up are reserved for accounts that are opened later": {{1, Range{1, seriesSize}}},
	} {
		_, err := NewMap(parts)
		require.EqualError(t, err, want)
	}
}

// Every topology that passes Validate has a Map, which routes accounts as Topology.ShardOf does.
func TestValidTopologiesHaveMaps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		topology := &Topology{}
		server := ServerID(1)
		for range rapid.IntRange(0, 4).Draw(t, "clusters") {
			c := Cluster{Shard: ID(rapid.IntRange(0, 4).Draw(t, "shard"))}
			c.Range.First = Account(rapid.IntRange(0, 12).Draw(t, "first"))
			c.Range.Last = c.Range.First + Account(rapid.IntRange(-1, 6).Draw(t, "length"))
			c.Servers = []Server{{server, "h:" + server.String()}}
			server++
			topology.Clusters = append(topology.Clusters, c)
		}
		if topology.Validate() != nil {
			return
		}
		m := topology.Map()
		n := int64(0)

		// Both route the first account of each series, and none beyond the last series.
		for series := uint32(1); series < Series+3; series++ {
			a := InSeries(series, 1)
			id, ok := topology.ShardOf(a)
			byMap, okMap := m.Shard(a)
			require.Equal(t, byMap, id, "account %d", a)
			require.Equal(t, okMap, ok, "account %d", a)
			require.Equal(t, series <= Series, ok, "account %d", a)
		}

		// They also agree on the numbered accounts, and on how many there are.
		for a := range Account(30) {
			id, ok := topology.ShardOf(a)
			byMap, okMap := m.Shard(a)
			require.Equal(t, byMap, id, "account %d", a)
			require.Equal(t, okMap, ok, "account %d", a)
			if ok {
				n++
			}
		}
		require.Equal(t, big.NewInt(n).String(), topology.accounts().String())
	})
}

func TestEmptyTopologyHasNoAccounts(t *testing.T) {
	require.Equal(t, "no accounts", (&Topology{}).Accounts())
}
