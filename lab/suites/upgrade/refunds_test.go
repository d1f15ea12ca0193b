//go:build upgrade

package upgrade

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

var refundRounds = flag.Int("refunds", 20, "how many payments of each version TestRefundsUnderKill refunds twice at once")

const (
	price        = 100 // what the customer pays, in cents
	fee          = 10  // what the shop passes on to @fees
	funds        = 1_000_000_000
	roundsAtOnce = 6
)

// refundRace is a bank with two HTTP servers, which callers reach while processes are killed.
type refundRace struct {
	*upgrade
	gateways [2]*process.Process
	retries  atomic.Int64
}

// TestRefundsUnderKill sends two refunds of one payment at once through two HTTP servers, while
// leaders and HTTP servers are killed. Half of the payments were stored by the last release.
// Together the two refunds would exceed their payment, and the shops have enough money to pay both.
func TestRefundsUnderKill(t *testing.T) {
	r := &refundRace{upgrade: lastRelease(t, nil)}
	r.startGateways()
	r.each(0, roundsAtOnce, r.openAccounts)
	r.each(0, *refundRounds, r.pay)
	r.run(0, "get-transfer order-0", "committed")
	for _, g := range r.gateways {
		g.Stop(syscall.SIGTERM)
	}
	r.must(r.Kill(r.All()...))
	r.Program = r.new
	r.must(r.Start(r.All()...))
	r.serving(r.All()...)
	r.startGateways()
	r.run(0, "upgrade finish", "The upgrade is finished")
	total := 2 * *refundRounds
	r.each(*refundRounds, total, r.pay)
	r.retries.Store(0)

	// Old and new payments alternate. The kills follow the progress, so their number is fixed.
	refunded, kills, start := make([]int, total), 0, time.Now()
	random, roundsPerKill := rand.New(rand.NewPCG(1, 1)), max(10, total/100)
	for first := 0; first < total && !t.Failed(); first += roundsPerKill {
		var wg sync.WaitGroup
		begun := make(chan struct{}, roundsPerKill)
		wg.Go(func() {
			r.each(first, min(first+roundsPerKill, total), func(n int) {
				begun <- struct{}{}
				payment := n/2 + n%2**refundRounds
				refunded[payment] = r.refundTwice(payment)
			})
		})
		victim, restart := r.chooseVictim(random)
		for range 1 + random.IntN(min(roundsPerKill, total-first)) {
			<-begun
		}
		victim.Kill()
		restart()
		kills++
		wg.Wait()
	}

	_, err := r.Settled()
	r.must(err)
	r.each(0, total, func(n int) { r.checkPayment(n, refunded[n]) })
	r.checkBalances(refunded)
	r.run(0, "audit")
	none := len(slices.DeleteFunc(slices.Clone(refunded), func(n int) bool { return n > 0 }))
	t.Logf("%d payments and %d kills in %s; %d requests were retried; both refunds timed out for %d payments",
		total, kills, time.Since(start).Round(time.Second), r.retries.Load(), none)
	if none > total/2 {
		t.Errorf("only %d of %d payments were refunded", total-none, total)
	}
}

func (r *refundRace) startGateways() {
	for i := range r.gateways {
		r.startGateway(i)
	}
}

func (r *refundRace) startGateway(i int) {
	p, err := process.Start(r.Program, filepath.Join(r.Dir, fmt.Sprintf("http-%d.log", i)), nil,
		"client", "--serve", "--port", fmt.Sprint(r.Ports[i]), "--config", r.Config)
	r.must(err)
	r.t.Cleanup(p.Kill)
	r.gateways[i] = p
}

// chooseVictim returns an HTTP server or a cluster's leader, and the function that starts it again.
func (r *refundRace) chooseVictim(random *rand.Rand) (victim *process.Process, restart func()) {
	if i := random.IntN(4); i < len(r.gateways) {
		return r.gateways[i], func() { r.startGateway(i) }
	}
	n, err := r.Leader(r.Topology.Clusters[random.IntN(len(r.Topology.Clusters))].Shard, 0)
	r.must(err)
	return r.Server(n), func() { r.must(r.Start(n)) }
}

// each calls do for a range of numbers, several at a time.
func (r *refundRace) each(from, to int, do func(n int)) {
	var wg sync.WaitGroup
	for worker := range roundsAtOnce {
		wg.Go(func() {
			for n := from + worker; n < to; n += roundsAtOnce {
				do(n)
			}
		})
	}
	wg.Wait()
}

// answer has the fields of a response that the test reads.
type answer struct {
	status               int
	Code, Retry, Balance string
	Parts                []struct{ Amount string }
	Refunded             []string
}

// send repeats a request through one HTTP server until it has a final response.
func (r *refundRace) send(gateway int, method, path, body string) (a answer) {
	tries := 0
	_, err := process.Await(2*runBound, method+" "+path, func() (bool, string) {
		if tries++; tries == 2 {
			r.retries.Add(1)
		}
		request, _ := http.NewRequest(method, fmt.Sprintf("http://127.0.0.1:%d/v1/%s", r.Ports[gateway], path), strings.NewReader(body))
		request.Header.Set("Content-Type", "application/json")
		response, err := (&http.Client{Timeout: time.Minute}).Do(request)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		a = answer{status: response.StatusCode}
		return err == nil && json.Unmarshal(text, &a) == nil && a.Retry != "same_id", string(text)
	})
	if err != nil {
		r.t.Error(err)
	}
	return a
}

// put sends a request that must succeed.
func (r *refundRace) put(path, body string) {
	if a := r.send(0, "PUT", path, body); a.status != http.StatusOK {
		r.t.Errorf("PUT %s: %+v", path, a)
	}
}

// partiesOf returns the accounts of a payment. Their names spread them over the clusters.
func partiesOf(payment int) (customer, shop string) {
	return fmt.Sprintf("customer-%d:eur", payment%roundsAtOnce), fmt.Sprintf("shop-%d:eur", payment/roundsAtOnce%roundsAtOnce)
}

func (r *refundRace) openAccounts(n int) {
	customer, shop := partiesOf(n*roundsAtOnce + n)
	for i, account := range []string{customer, shop} {
		r.put("accounts/"+account, `{"currency":"EUR"}`)
		r.put(fmt.Sprintf("transfers/funds-%d-%d", n, i), fmt.Sprintf(`{"parts":[{"from":"@world","to":%q,"amount":"%d"}]}`, account, funds))
	}
}

func (r *refundRace) pay(n int) {
	customer, shop := partiesOf(n)
	r.put(fmt.Sprintf("transfers/order-%d", n), fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"%d"},{"from":%q,"to":"@fees","amount":"%d"}]}`,
		customer, shop, price, shop, fee))
}

// refundTwice sends two refunds of a payment at once, and returns how much the customer was told to
// have got back.
func (r *refundRace) refundTwice(n int) (refunded int) {
	const some, byPart, all = `{"amount":"60"}`, `{"amounts":["70","0"]}`, `{"all":true}`
	pair := [][2]string{{some, some}, {some, byPart}, {all, all}, {all, all}, {some, all}}[n%5]
	ids := [2]string{"a", "b"}
	if n%5 == 3 { // two copies of one reversal
		ids[1] = ids[0]
	}
	var answers [2]answer
	send := func(i, gateway int) answer {
		return r.send(gateway, "PUT", fmt.Sprintf("transfers/order-%d/refunds/refund-%d%s", n, n, ids[i]), pair[i])
	}
	var wg sync.WaitGroup
	for i := range answers {
		wg.Go(func() { answers[i] = send(i, i) })
	}
	wg.Wait()
	for i, a := range answers {
		if again := send(i, 1-i); again.Code != a.Code || !slices.Equal(again.Parts, a.Parts) {
			r.t.Errorf("payment %d, %s: the answer was %+v, and that to a retry %+v", n, pair[i], a, again)
		}
		switch {
		case a.status == http.StatusOK && (i == 0 || ids[0] != ids[1]):
			cents, _ := strconv.Atoi(a.Parts[0].Amount)
			refunded += cents
		case a.status != http.StatusOK && a.Code != "refund_exceeded" && a.Code != "timed_out":
			r.t.Errorf("payment %d, %s: %+v", n, pair[i], a)
		}
	}
	if refunded > price || refunded == 0 && answers[0].Code != "timed_out" && answers[1].Code != "timed_out" {
		r.t.Errorf("payment %d of %d: %d was refunded: %+v", n, price, refunded, answers)
	}
	return refunded
}

// checkPayment compares what a payment shows with what the callers were told.
func (r *refundRace) checkPayment(n, refunded int) {
	a := r.send(n%2, "GET", fmt.Sprintf("transfers/order-%d", n), "")
	if len(a.Refunded) != 2 || a.Refunded[0] != strconv.Itoa(refunded) {
		r.t.Errorf("payment %d shows %q as refunded, but the callers were told %d", n, a.Refunded, refunded)
	} else if back, _ := strconv.Atoi(a.Refunded[1]); back > fee {
		r.t.Errorf("payment %d: %d of its fee of %d was refunded", n, back, fee)
	}
}

// checkBalances compares the customers' money with what they were told.
func (r *refundRace) checkBalances(refunded []int) {
	spent := map[string]int{}
	for n, cents := range refunded {
		customer, _ := partiesOf(n)
		spent[customer] += price - cents
	}
	for customer, cents := range spent {
		if a := r.send(0, "GET", "accounts/"+customer, ""); a.Balance != strconv.Itoa(funds-cents) {
			r.t.Errorf("%s has %s, want %d", customer, a.Balance, funds-cents)
		}
	}
}
