package client

import (
	"strconv"
	"testing"
)

func TestFullCacheEvictsAPart(t *testing.T) {
	const limit, atOnce = 6400, 50
	k := known{limit: limit}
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
			if info, _ := k.of(a); a != Account(first+i) || info != (named{names[i], "EUR"}) {
				t.Fatalf("%s was just added, and is %d, %+v", names[i], a, info)
			}
		}
		if n, least := len(k.byNumber), min(first, limit-limit/evictedShare); n < least || n > limit || len(k.byName) != n {
			t.Fatalf("%d numbers and %d names are cached, want %d to %d of both", n, len(k.byName), least, limit)
		}
	}
}
