//go:build e2e

package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	purchasesPerWallet = 10
	// walletTopUp pays for only some of a wallet's purchases, so that many are declined.
	walletTopUp = 40_000
	// reorderWindow is the number of purchases by which a copy of a message can be delayed.
	reorderWindow = 30
	// Without delays, adjustments would follow their authorization at this distance, and clearings and
	// reversals at twice that.
	stageDistance = 8
)

// cardBody is a JSON request body.
type cardBody map[string]any

// cardMessage is a message of the card processor, as the one request that books it.
type cardMessage struct {
	kind         string
	method, path string
	body         cardBody
	refusals     []string // the error codes with which it may be answered

	answers []cardAnswer // of its copies; guarded by cardIssuer.mu
}

// cardDelivery is one copy of a message.
type cardDelivery struct {
	*cardMessage
	at     float64 // its place in the order of sending
	server int
}

// openChange is a message that changes a hold which never ends.
type openChange struct {
	*cardMessage
	wallet string
	amount int // if it is approved in full; negative for a decrease
}

// cardTraffic is the generated messages and the model of what they book. The model is complete before
// the first message is sent, so it cannot depend on their order or on the bank's answers.
type cardTraffic struct {
	rng      *rand.Rand
	wallets  []string
	messages []*cardMessage
	// first is sent while leaders are killed, and late after the short holds have expired.
	first, late []cardDelivery

	balances map[string]int // by account
	booked   map[string]int // how often each id must commit, which is once
	open     []openChange
}

func newCardTraffic(purchases int, seed uint64) *cardTraffic {
	c := &cardTraffic{rng: rand.New(rand.NewPCG(seed, 0)), balances: map[string]int{}, booked: map[string]int{}}
	for n := range purchases {
		if n%purchasesPerWallet == 0 {
			c.addWallet(n)
		}
		p := cardPurchase{cardTraffic: c, n: n, wallet: c.wallets[len(c.wallets)-1], amount: 1000 + c.rng.IntN(9000)}
		p.generate()
	}
	for _, list := range [][]cardDelivery{c.first, c.late} {
		slices.SortFunc(list, func(a, b cardDelivery) int { return cmp.Compare(a.at, b.at) })
	}
	return c
}

// addWallet adds the wallet of the purchases from n on. Every fourth is frozen among their messages.
func (c *cardTraffic) addWallet(n int) {
	wallet := fmt.Sprintf("holder-%d:eur", len(c.wallets))
	c.wallets = append(c.wallets, wallet)
	c.book("top-up:"+wallet, "@world", wallet, walletTopUp)
	if len(c.wallets)%4 == 0 {
		c.deliver(&c.first, n, &cardMessage{kind: "freeze", method: "PATCH", path: "/v1/accounts/" + wallet, body: cardBody{"version": 0, "state": "frozen"}})
	}
}

// book adds a part of a payment to the model, and returns it as JSON.
func (c *cardTraffic) book(id, from, to string, amount int) cardBody {
	c.booked[id] = 1
	c.balances[from] -= amount
	c.balances[to] += amount
	return cardBody{"from": from, "to": to, "amount": strconv.Itoa(amount)}
}

// deliver adds one to three copies of a message from place n on, each with its own delay and server.
func (c *cardTraffic) deliver(list *[]cardDelivery, n int, m *cardMessage) *cardMessage {
	c.messages = append(c.messages, m)
	for range 1 + c.rng.IntN(3) {
		*list = append(*list, cardDelivery{m, float64(n) + reorderWindow*c.rng.Float64(), c.rng.IntN(2)})
	}
	return m
}

// cardPurchase generates the messages of one purchase.
type cardPurchase struct {
	*cardTraffic
	n      int
	wallet string
	amount int
}

func (p cardPurchase) id(kind string) string { return fmt.Sprint(kind, "-", p.n) }
func (p cardPurchase) holdPath() string      { return "/v1/holds/" + p.id("auth") }

// generate takes the stories in turn. Their number has no factor in common with purchasesPerWallet.
func (p cardPurchase) generate() {
	switch p.n % 13 {
	case 0: // a tip
		p.authorize("authorization", nil)
		p.clear(&p.first, "clearing", p.amount*6/5, true)
	case 1: // a hotel
		p.authorize("authorization", nil)
		p.adjust("increase", 2000, false)
		p.adjust("decrease", 500, false)
		p.clear(&p.first, "clearing", p.amount+1500, true)
	case 2: // a fuel pump
		p.authorize("partial", cardBody{"up_to": true, "amount": strconv.Itoa(walletTopUp / 2)})
		p.clear(&p.first, "clearing", p.amount, true)
	case 3:
		p.authorize("authorization", nil)
		p.adjust("increase", 700, false)
		p.reverse()
	case 4: // the merchant clears what it has reversed
		p.authorize("advice", cardBody{"force": true})
		p.reverse()
		p.clear(&p.first, "clearing", p.amount, false)
	case 5: // a clearing after expiry
		p.authorize("short", cardBody{"expires_at": newShortExpiry()})
		p.clear(&p.late, "clearing", p.amount, true)
	case 6: // an expiry without a clearing
		p.authorize("short", cardBody{"expires_at": newShortExpiry()})
	case 7: // two shipments
		p.authorize("authorization", nil)
		p.clear(&p.first, "shipment", p.amount/3, false)
		p.clear(&p.first, "clearing", p.amount/2, true)
	case 8: // returned goods
		p.authorize("authorization", nil)
		p.clear(&p.first, "clearing", p.amount, true)
		p.post("credit", "@network", p.wallet)
	case 9: // the authorization is lost, and the issuer refunds the purchase
		p.clear(&p.first, "clearing", p.amount, true)
		p.refund()
	case 10:
		p.post("force-post", p.wallet, "@network")
	case 11: // a stay that has not ended
		p.staysOpen(p.authorize("authorization", nil), p.amount)
		p.staysOpen(p.adjust("increase", 3000, p.n%2 == 0), 3000)
		p.staysOpen(p.adjust("decrease", 400, false), -400)
	case 12: // a partial approval that has not cleared
		p.staysOpen(p.authorize("partial", cardBody{"up_to": true, "amount": strconv.Itoa(2 * walletTopUp)}), 2*walletTopUp)
	}
}

func (p cardPurchase) staysOpen(m *cardMessage, amount int) {
	p.open = append(p.open, openChange{m, p.wallet, amount})
}

func (p cardPurchase) authorize(kind string, more cardBody) *cardMessage {
	m := &cardMessage{kind: kind, method: "PUT", path: p.holdPath(), refusals: []string{"cancelled"}}
	m.body = cardBody{"from": p.wallet, "to": "@network", "amount": strconv.Itoa(p.amount), "expires_at": "2099-01-01T00:00:00Z"}
	maps.Copy(m.body, more)
	if kind == "short" { // it can expire during an election
		m.refusals = append(m.refusals, "no_hold")
	}
	if more["force"] == nil {
		m.refusals = append(m.refusals, "insufficient_funds", "no_debits")
	}
	return p.deliver(&p.first, p.n, m)
}

func (p cardPurchase) adjust(kind string, amount int, force bool) *cardMessage {
	path := p.holdPath() + "/adjustments/" + p.id(kind) + "?from=" + p.wallet
	m := &cardMessage{kind: kind, method: "PUT", path: path, body: cardBody{kind: strconv.Itoa(amount), "force": force}, refusals: []string{"no_hold"}}
	if kind == "increase" && !force {
		m.refusals = append(m.refusals, "insufficient_funds", "no_debits")
	}
	return p.deliver(&p.first, p.n+stageDistance, m)
}

func (p cardPurchase) reverse() {
	p.deliver(&p.first, p.n+2*stageDistance, &cardMessage{kind: "reversal", method: "DELETE", path: p.holdPath() + "?from=" + p.wallet})
}

func (p cardPurchase) clear(list *[]cardDelivery, kind string, amount int, last bool) {
	id := p.id(kind)
	body := p.book(id, p.wallet, "@network", amount)
	body["parts"] = []cardBody{p.book(id, p.wallet, "@fees", amount/50)}
	body["force"] = true
	body["release_rest"] = last
	p.deliver(list, p.n+2*stageDistance, &cardMessage{kind: kind, method: "PUT", path: p.holdPath() + "/captures/" + id, body: body})
}

func (p cardPurchase) post(kind, from, to string) {
	body := cardBody{"force": true, "parts": []cardBody{p.book(p.id(kind), from, to, p.amount)}}
	p.deliver(&p.first, p.n, &cardMessage{kind: kind, method: "PUT", path: "/v1/transfers/" + p.id(kind), body: body})
}

// refund is the issuer's own decision, so it follows the clearing.
func (p cardPurchase) refund() {
	id := p.id("refund")
	p.book(id, "@network", p.wallet, p.amount)
	p.book(id, "@fees", p.wallet, p.amount/50)
	path := "/v1/transfers/" + p.id("clearing") + "/refunds/" + id
	p.deliver(&p.late, p.n, &cardMessage{kind: "refund", method: "PUT", path: path, body: cardBody{"all": true, "force": true}})
}

// shortExpiry is a time shortly after the first copy of its message is sent.
type shortExpiry func() time.Time

func newShortExpiry() shortExpiry {
	return sync.OnceValue(func() time.Time { return time.Now().Add(2 * time.Second).Truncate(time.Second) })
}

func (e shortExpiry) MarshalJSON() ([]byte, error) { return e().MarshalJSON() }
