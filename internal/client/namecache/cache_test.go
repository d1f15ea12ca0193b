package namecache

import (
	"math"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
)

func TestFullCacheEvictsAPart(t *testing.T) {
	const limit, atOnce = 6400, namesAtOnce + 16
	k := Cache{Limit: limit, oldest: math.MaxUint32 - 1000} // positions wrap around
	for first := 1; first < 3*limit; first += atOnce {
		infos, names := make([]api.AccountInfo, atOnce), make([]string, atOnce)
		for i := range infos {
			number := strconv.Itoa(first + i)
			names[i] = "c" + number
			infos[i] = api.AccountInfo{Account: number, Name: names[i], Currency: "EUR"}
		}
		k.Note(infos)

		// The accounts that were just added are found by name and by number.
		found := make([]api.Account, atOnce)
		k.Fill(found, names)
		for i, a := range found {
			info, _ := k.Of(a)
			require.Equal(t, api.Account(first+i), a)
			require.Equal(t, Identity{names[i], "EUR"}, info)
		}

		// The cache stays nearly full, and both tables have the same size.
		n, least := k.byNumber.used, min(first, limit-limit/evictedShare)
		require.GreaterOrEqual(t, n, least)
		require.LessOrEqual(t, n, limit)
		require.Equal(t, n, k.byName.used)
	}
}

func TestNameWithTheHashOfAnotherIsNotFound(t *testing.T) {
	var c Cache
	c.Note([]api.AccountInfo{{Account: "7", Name: "alice"}})

	// Make the hashes of bob and of account 8 point to alice's entry.
	c.byName.insert(positionSlot{c.hashName("bob"), c.oldest})
	c.byNumber.insert(positionSlot{c.hashNumber(8), c.oldest})
	var found [2]api.Account
	c.Fill(found[:], []string{"alice", "bob"})
	require.Equal(t, [2]api.Account{7, 0}, found)

	// The real entry is found despite the collision.
	c.Note([]api.AccountInfo{{Account: "8", Name: "bob"}})
	c.Fill(found[:], []string{"alice", "bob"})
	info, _ := c.Of(8)
	require.Equal(t, [2]api.Account{7, 8}, found)
	require.Equal(t, "bob", info.Name)
}

// A restored bank can give a name another number.
func TestCacheKeepsTheLatestNumberOfAName(t *testing.T) {
	var c Cache
	c.Note([]api.AccountInfo{{Account: "7", Name: "alice"}, {Account: "8", Name: "alice"}})

	// The name has its new number, before and after the old entry is evicted.
	for range 2 {
		var found [1]api.Account
		c.Fill(found[:], []string{"alice"})
		require.Equal(t, api.Account(8), found[0])
		c.evictOldest()
	}
}

func TestCacheKeepsTheLatestDescriptionOfAnAccount(t *testing.T) {
	var c Cache
	alice := api.AccountInfo{Account: "7", Name: "alice", Currency: "EUR"}
	c.Note([]api.AccountInfo{{Account: "7"}, alice, alice})
	c.evictOldest()
	info, _ := c.Of(7)
	require.Equal(t, Identity{"alice", "EUR"}, info)
	require.Equal(t, 1, c.entries)
}

// BenchmarkCollectionWithFullNameCache measures one garbage collection.
func BenchmarkCollectionWithFullNameCache(b *testing.B) {
	var c Cache
	for i := range maxKnownAccounts {
		number := strconv.Itoa(i + 1)
		c.Note([]api.AccountInfo{{Account: number, Name: "customer-" + number + ":eur", Currency: "EUR"}})
	}
	for b.Loop() {
		runtime.GC()
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.HeapAlloc)/float64(c.entries), "B/account")
}

// BenchmarkFillFromFullNameCache looks up 1,000 random names.
func BenchmarkFillFromFullNameCache(b *testing.B) {
	var c Cache
	name := func(i int) string { return "customer-" + strconv.Itoa(i) + ":eur" }
	for i := range maxKnownAccounts {
		c.Note([]api.AccountInfo{{Account: strconv.Itoa(i + 1), Name: name(i), Currency: "EUR"}})
	}
	names := make([]string, 1_000_000)
	for i := range names {
		names[i] = name(rand.IntN(maxKnownAccounts))
	}
	found := make([]api.Account, 1000)
	for first := 0; b.Loop(); first = (first + len(found)) % len(names) {
		c.Fill(found, names[first:first+len(found)])
	}
}
