package client

import (
	"math"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
)

func TestFullCacheEvictsAPart(t *testing.T) {
	const limit, atOnce = 6400, namesAtOnce + 16
	k := nameCache{limit: limit, oldest: math.MaxUint32 - 1000} // positions wrap around
	for first := 1; first < 3*limit; first += atOnce {
		infos, names := make([]AccountInfo, atOnce), make([]string, atOnce)
		for i := range infos {
			number := strconv.Itoa(first + i)
			names[i] = "c" + number
			infos[i] = AccountInfo{Account: number, Name: names[i], Currency: "EUR"}
		}
		k.note(infos)
		found := make([]Account, atOnce)
		k.fill(found, names)
		for i, a := range found {
			if info, _ := k.of(a); a != Account(first+i) || info != (accountIdentity{names[i], "EUR"}) {
				t.Fatalf("%s was just added, and is %d, %+v", names[i], a, info)
			}
		}
		if n, least := k.byNumber.used, min(first, limit-limit/evictedShare); n < least || n > limit || k.byName.used != n {
			t.Fatalf("%d numbers and %d names are cached, want %d to %d of both", n, k.byName.used, least, limit)
		}
	}
}

func TestNameWithTheHashOfAnotherIsNotFound(t *testing.T) {
	var c nameCache
	c.note([]AccountInfo{{Account: "7", Name: "alice"}})
	c.byName.insert(positionSlot{c.hashName("bob"), c.oldest})
	c.byNumber.insert(positionSlot{c.hashNumber(8), c.oldest})
	var found [2]Account
	c.fill(found[:], []string{"alice", "bob"})
	if found != [2]Account{7, 0} {
		t.Errorf("alice and bob are %v", found)
	}
	c.note([]AccountInfo{{Account: "8", Name: "bob"}})
	c.fill(found[:], []string{"alice", "bob"})
	if info, _ := c.of(8); found != [2]Account{7, 8} || info.Name != "bob" {
		t.Errorf("alice and bob are %v, and account 8 is %+v", found, info)
	}
}

// A restored bank can give a name another number.
func TestCacheKeepsTheLatestNumberOfAName(t *testing.T) {
	var c nameCache
	c.note([]AccountInfo{{Account: "7", Name: "alice"}, {Account: "8", Name: "alice"}})
	for range 2 {
		var found [1]Account
		c.fill(found[:], []string{"alice"})
		if found[0] != 8 {
			t.Errorf("with %d entries, alice is %d", c.entries, found[0])
		}
		c.evictOldest()
	}
}

func TestCacheKeepsTheLatestDescriptionOfAnAccount(t *testing.T) {
	var c nameCache
	alice := AccountInfo{Account: "7", Name: "alice", Currency: "EUR"}
	c.note([]AccountInfo{{Account: "7"}, alice, alice})
	c.evictOldest()
	if info, _ := c.of(7); info != (accountIdentity{"alice", "EUR"}) || c.entries != 1 {
		t.Errorf("account 7 is %+v, in %d entries", info, c.entries)
	}
}

// BenchmarkCollectionWithFullNameCache measures one garbage collection.
func BenchmarkCollectionWithFullNameCache(b *testing.B) {
	var c accountCache
	for i := range maxKnownAccounts {
		number := strconv.Itoa(i + 1)
		c.note([]AccountInfo{{Account: number, Name: "customer-" + number + ":eur", Currency: "EUR"}})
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
	var c nameCache
	name := func(i int) string { return "customer-" + strconv.Itoa(i) + ":eur" }
	for i := range maxKnownAccounts {
		c.note([]AccountInfo{{Account: strconv.Itoa(i + 1), Name: name(i), Currency: "EUR"}})
	}
	names := make([]string, 1_000_000)
	for i := range names {
		names[i] = name(rand.IntN(maxKnownAccounts))
	}
	found := make([]Account, 1000)
	for first := 0; b.Loop(); first = (first + len(found)) % len(names) {
		c.fill(found, names[first:first+len(found)])
	}
}
