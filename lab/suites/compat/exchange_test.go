//go:build compat

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
)

const requestsFile = "testdata/answers/requests.txt"

// exchange is a line of requestsFile, whose first lines explain the format.
type exchange struct {
	line    int
	request string
	want    string // this version's answer on a new bank
	since   release
	once    bool // it is not replayed
	times   int
	slow    bool // -short leaves it out
}

// unreleased is the release of the requests that only this version understands.
const unreleased release = "unreleased"

func readExchanges(t *testing.T) (all []exchange) {
	since := first
	slow := false
	for _, step := range readScript(t, requestsFile) {
		if step.text == "" || step.text == "slow" {
			slow = step.text == "slow"
			continue
		}
		if step.text[0] == '#' {
			continue
		}
		if step.text == string(unreleased) {
			since = unreleased
			continue
		}
		if version, ok := strings.CutPrefix(step.text, "since "); ok {
			since = releaseOf(t, version)
			continue
		}
		text, option, once := strings.Cut(step.text, "  # ")
		want, request, ok := strings.Cut(text, " | ")
		e := exchange{line: step.line, request: request, want: strings.TrimSpace(want), since: since, once: once, times: 1, slow: slow}
		if once && option != "once" {
			_, err := fmt.Sscanf(option, "%d times", &e.times)
			ok = ok && err == nil
		}
		if !ok {
			t.Fatalf("%s:%d: want ANSWER | REQUEST, and optionally # once or # N times", requestsFile, step.line)
		}
		all = append(all, e)
	}
	return all
}

// nameOf returns a request without its body, or for a batch up to its first id.
func nameOf(request string) string {
	end := " {"
	if strings.HasPrefix(request, "POST batches") {
		end = ","
	}
	name, _, _ := strings.Cut(request, end)
	return name
}

// answer is what a program acts on.
type answer struct {
	Status int    // or the exit code
	Reason string // the first error code of an HTTP response
	text   string // in full
}

func (a answer) String() string { return strings.TrimSpace(fmt.Sprint(a.Status, " ", a.Reason)) }

var errorCode = regexp.MustCompile(`"code":\s*"([a-z_]+)"`)

// exchange sends a request, and waits until every cluster has its outcome. A repeated request stops
// at the first unexpected answer.
func (b *bank) exchange(e exchange) (a answer) {
	for n := 1; n <= e.times; n++ {
		a = b.answerTo(strings.ReplaceAll(e.request, "$N", strconv.Itoa(n)))
		if a.String() != e.want {
			break
		}
	}
	b.await("nothing is prepared", func() (bool, string) {
		s := b.status()
		return s.all(func(leader, _ serverStatus) bool { return leader.Prepared == 0 }), fmt.Sprintf("%+v", s)
	})
	return a
}

func (b *bank) answerTo(line string) answer {
	args := words(line)
	if args[0] == "$" {
		out := b.run(append(args[1:], "-o", "json")...)
		return answer{Status: out.Code, text: out.String()}
	}
	status, _, body, err := request(args[0], "http://"+b.addr(0)+"/v1/"+args[1], strings.Join(args[2:], "\n"))
	must(b.t, err)
	return answer{status, firstMatch(errorCode, body), body}
}

func firstMatch(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// unprovoked has the reasons that this version gives to no HTTP request on a new and healthy bank.
var unprovoked = []string{
	"timed_out", "restored", "moved", // need an outage, a restore or a split
	"bad_flags", "bad_id", "bad_name", "bad_parts", "bad_refund", // the client sends no such request
	"too_many_shards", "payers_apart", // only 0.2.0 gives them
	"bad_amount", // the script has it as a command
	"overflow",   // needs 2^31 transfers
}

func TestAnswersHaveEveryReason(t *testing.T) {
	var provoked []string
	for _, e := range readExchanges(t) {
		provoked = append(provoked, strings.Fields(e.want)[1:]...)
	}
	for n := 1; n < 256; n++ {
		reason := ledger.Reason(n).String()
		known := !strings.HasPrefix(reason, "reason_")
		if known && slices.Contains(provoked, reason) == slices.Contains(unprovoked, reason) {
			t.Errorf("%s must be either in %s or listed as unprovoked", reason, requestsFile)
		}
	}
}

// send makes requests of the form "STATUS METHOD PATH [BODY]" to the client server, and returns the
// last response.
func (b *bank) send(lines ...string) (answer string) {
	b.t.Helper()
	for _, line := range lines {
		f := strings.Fields(line)
		status, _, body, err := request(f[1], "http://"+b.addr(0)+"/v1/"+f[2], strings.Join(f[3:], " "))
		must(b.t, err)
		if fmt.Sprint(status) != f[0] {
			b.t.Errorf("%s: %d %s", line, status, body)
		}
		answer = body
	}
	return answer
}

// withClient returns the same bank as another program sees it, with a client server of its own.
