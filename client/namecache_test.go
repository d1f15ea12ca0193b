package client

import (
	"hash/maphash"
	"runtime"
	"strconv"
	"testing"
)

func TestFullCacheEvictsAPart(t *testing.T) {
	const limit, atOnce = 6400, 50
	k := nameCache{limit: limit}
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
		if n, least := len(k.byNumber), min(first, limit-limit/evictedShare); n < least || n > limit || len(k.byName) != n {
			t.Fatalf("%d numbers and %d names are cached, want %d to %d of both", n, len(k.byName), least, limit)
		}
	}
}

func TestNameWithTheHashOfAnotherIsNotFound(t *testing.T) {
	var c nameCache
	c.note([]AccountInfo{{Account: "7", Name: "alice"}})
	c.byName[maphash.String(c.seed, "bob")] = c.byNumber[7]
	var found [2]Account
	c.fill(found[:], []string{"alice", "bob"})
	if found != [2]Account{7, 0} {
		t.Errorf("alice and bob are %v", found)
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
	b.ReportMetric(float64(memory.HeapAlloc)/float64(len(c.byNumber)), "B/account")
}
