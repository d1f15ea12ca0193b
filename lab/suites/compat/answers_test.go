//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// TestAnswers sends the requests of testdata/answers to a new bank of each release, upgrades that
// bank, and sends them again. Apart from the listed exceptions, the release must answer as this
// version does, and a replay must get its first status and change no balance.
func TestAnswers(t *testing.T) {
	t.Run("current", func(t *testing.T) {
		t.Parallel()
		checkDifferences(t, replay(t, current, readExchanges(t)), nil)
	})
	for _, r := range testedReleases(t)[1:] { // 0.1.0 has neither the HTTP API nor named accounts
		t.Run(string(r), func(t *testing.T) {
			old := r.build(t)
			t.Parallel()
			exchanges := slices.DeleteFunc(readExchanges(t), func(e exchange) bool { return r.before(t, e.since) })
			checkDifferences(t, replay(t, old, exchanges), r.exceptedDifferences(t, exchanges))
		})
	}
}

// differences has the details of each difference, which is written as in exceptions.txt.
type differences map[string]string

func (d differences) add(e exchange, what, details string) {
	d[e.name()+" => "+what] = fmt.Sprintf("%s:%d: %.600s", requestsFile, e.line, details)
}

func checkDifferences(t *testing.T, found differences, excepted []string) {
	all := slices.Sorted(maps.Keys(found))
	for _, d := range missing(all, excepted) {
		t.Errorf("unexpected: %s\n%s", d, found[d])
	}
	for _, d := range missing(excepted, all) {
		t.Errorf("%s: unused exception: %s", exceptionsFile, d)
	}
}

// replay sends requests to a new bank of some programs, and again after an upgrade to this version.
func replay(t *testing.T, p programs, exchanges []exchange) differences {
	if testing.Short() {
		exchanges = slices.DeleteFunc(slices.Clone(exchanges), func(e exchange) bool { return e.slow })
	}
	found := differences{}
	b := newBankOf(t, p, [][]int{{1}, {2}, {3}})
	b.do("start")
	b.do("serve")
	firsts := make([]answer, len(exchanges))
	for i, e := range exchanges {
		firsts[i] = b.exchange(e)
		if got := firsts[i].String(); got != e.want {
			found.add(e, "answered "+got, "want "+e.want+": "+firsts[i].text)
		}
	}
	before := b.balances()

	b.do("kill")
	b.programs = current
	b.do("start")
	b.ask(new(any), "upgrade", "finish")
	b = b.withClient(current.client)
	if after := b.balances(); !slices.Equal(before, after) {
		t.Fatalf("the upgrade has changed the balances %q to %q", before, after)
	}

	for i, e := range exchanges {
		if e.once {
			continue
		}
		again := b.exchange(e)
		after := b.balances()
		switch {
		case !slices.Equal(before, after):
			found.add(e, replayPays, fmt.Sprintf("%q became %q", missing(before, after), missing(after, before)))
		case again.status != firsts[i].status:
			found.add(e, "a replay gets "+again.String(), "at first "+firsts[i].String()+", now "+again.text)
		}
		before = after
	}
	return found
}

// balances describes the money and the holds of all named accounts, and of enough others that every
// request has one of them.
func (b *bank) balances() (all []string) {
	type account struct {
		Name, Balance, Held string
		Balances            map[string]string // of a company account
	}
	var page struct{ Accounts []account }
	must(b.t, json.Unmarshal([]byte(b.send("200 GET accounts")), &page))
	for _, name := range []string{"11", "21", "@fees"} {
		var a account
		must(b.t, json.Unmarshal([]byte(b.send("200 GET accounts/"+name)), &a))
		a.Name = name
		page.Accounts = append(page.Accounts, a)
	}
	for _, a := range page.Accounts {
		all = append(all, fmt.Sprintf("%+v", a))
	}
	return all
}
