//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// answersFile is in the archive of a bank that has answered requestsFile. It holds an answeredBank.
const answersFile = "answers.json"

// answeredBank is what a bank has answered, and its balances afterwards.
type answeredBank struct {
	Sent     []sentRequest
	Balances []string
}

type sentRequest struct {
	Request string
	Once    bool // it is not replayed
	Answer  answer
}

// oneServerEach is the layout of the banks that answer.
var oneServerEach = [][]int{{1}, {2}, {3}}

// TestAnswers upgrades the bank in which a release has answered testdata/answers, and sends the
// requests again. Apart from the listed exceptions, a replay must get its first status and change no
// balance, and the last release must have answered as this version does.
func TestAnswers(t *testing.T) {
	t.Run("current", func(t *testing.T) {
		t.Parallel()
		exchanges := slices.DeleteFunc(readExchanges(t), func(e exchange) bool { return e.slow && testing.Short() })
		b := newBankOf(t, current, oneServerEach)
		stored := b.answerAll(exchanges)
		found := b.replay(stored)
		found.addFirstAnswers(t, exchanges, stored.Sent)
		checkDifferences(t, found, nil)
	})
	for _, r := range releasesSince(t, release02) { // 0.1.0 has neither the HTTP API nor named accounts
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			b := newBankOf(t, current, oneServerEach)
			b.unpack(r.file("answers.tar.zst"))
			var stored answeredBank
			b.readJSON(answersFile, &stored)
			found := b.replay(stored)
			if r == lastRelease(t) {
				found.addFirstAnswers(t, r.exchanges(t), stored.Sent)
			}
			checkDifferences(t, found, r.exceptedDifferences(t, stored.Sent))
		})
	}
}

// exchanges returns the requests that the release can be sent.
func (r release) exchanges(t *testing.T) []exchange {
	return slices.DeleteFunc(readExchanges(t), func(e exchange) bool { return e.since == unreleased || r.before(t, e.since) })
}

func (r release) recordAnswers(t *testing.T, p programs) {
	if r == first {
		return
	}
	b := newBankOf(t, p, oneServerEach)
	b.writeJSON(answersFile, b.answerAll(r.exchanges(t)))
	b.pack(r.file("answers.tar.zst"))
}

// differences has the details of each difference, which is written as in exceptions.txt.
type differences map[string]string

func (d differences) add(request, what, details string) {
	d[nameOf(request)+" => "+what] = fmt.Sprintf("%.600s", details)
}

// addFirstAnswers adds the answers that are not those of requestsFile.
func (d differences) addFirstAnswers(t *testing.T, exchanges []exchange, sent []sentRequest) {
	const stale = "record the last release's answers again"
	require.Len(t, sent, len(exchanges), stale)
	for i, e := range exchanges {
		require.Equal(t, e.request, sent[i].Request, stale)
		if got := sent[i].Answer; got.String() != e.want {
			d.add(e.request, answered+got.String(), fmt.Sprintf("%s:%d: want %s: %s", requestsFile, e.line, e.want, got.text))
		}
	}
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

// answerAll starts a new bank, sends it requests, and kills its servers.
func (b *bank) answerAll(exchanges []exchange) (stored answeredBank) {
	b.do("start")
	b.do("serve")
	for _, e := range exchanges {
		stored.Sent = append(stored.Sent, sentRequest{Request: e.request, Once: e.once, Answer: b.exchange(e)})
	}
	stored.Balances = b.balances()
	b.do("kill")
	return stored
}

// replay starts a bank that has answered requests, finishes its upgrade, and sends them again.
func (b *bank) replay(stored answeredBank) differences {
	b.do("start")
	b.ask(new(any), "upgrade", "finish")
	b.ports[0] = b.ports[len(b.ports)-1] // the client server of answerAll may still run
	b.do("serve")
	before := b.balances()
	require.Equal(b.t, stored.Balances, before)

	found := differences{}
	for _, sent := range stored.Sent {
		if sent.Once {
			continue
		}
		again := b.exchange(exchange{request: sent.Request, times: 1})
		after := b.balances()
		switch {
		case !slices.Equal(before, after):
			found.add(sent.Request, replayPays, fmt.Sprintf("%q became %q", missing(before, after), missing(after, before)))
		case again.Status != sent.Answer.Status:
			found.add(sent.Request, "a replay gets "+again.String(), "at first "+sent.Answer.String()+", now "+again.text)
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
