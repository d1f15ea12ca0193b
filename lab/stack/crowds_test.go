package stack

import (
	"context"
	crand "crypto/rand"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/network/keys"
)

// pageLines is the length of the statement pages that a crowd reads.
const pageLines = 64

// ownersStatement opens an account for an owner, and returns the owner's request for a page of its
// statement. The lines of that page are two blocks apart, so they evict each other from the cache.
func (b *bank) ownersStatement(owner string) request {
	const apart = 2 * 31
	name := owner + ":eur"
	opening := request{token: b.admin, method: "PUT", path: "/v1/accounts/" + name, body: `{"currency": "EUR"}`}
	requireStatus(b.t, http.StatusOK, b.fronts[0].send(opening))
	account, err := b.operator.Find(b.t.Context(), name)
	require.NoError(b.t, err)
	all := make([]client.Transfer, pageLines*apart)
	for n := range all {
		all[n] = client.Transfer{From: client.World, To: 902, Amount: client.Units(1)}
		if n%apart == 0 {
			all[n] = client.Transfer{From: client.World, To: account, Amount: client.Units(1), Currency: "EUR"}
		}
	}
	_, err = b.operator.TransferBatch(b.t.Context(), all)
	require.NoError(b.t, err)
	token, err := b.authority.Sign(keys.Token{
		Name: owner, Owner: owner, ID: crand.Text(), Rights: keys.Read, From: time.Now(), Until: time.Now().Add(time.Hour),
	})
	require.NoError(b.t, err)
	return request{token: token, method: "GET", path: fmt.Sprintf("/v1/accounts/%s/entries?limit=%d", name, pageLines)}
}

// coolDisks makes reads slow, and checks that a page comes from the disk even if it is read again.
func (b *bank) coolDisks(readTime time.Duration, page request) {
	b.setReadTime(readTime, b.serversOf(1)...)
	b.fronts[0].send(page)
	require.Greater(b.t, b.fronts[0].send(page).took, pageLines/2*readTime)
}

// A crowd repeats one request for a page.
type crowd struct {
	pages  atomic.Int64
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// startCrowd starts readers, which check that each response is a whole page or says unavailable.
func (s *clientServer) startCrowd(q request, readers int) *crowd {
	ctx, cancel := context.WithCancel(context.Background())
	c := &crowd{cancel: cancel}
	for n := range readers {
		c.done.Go(func() {
			pass(time.Duration(n) * 3 * time.Second / time.Duration(readers)) // spreads their deadlines
			for ; ctx.Err() == nil; pass(time.Millisecond) {
				if r := s.send(q); r.status == http.StatusOK {
					assert.Len(s.bank.t, r.Entries, pageLines)
					c.pages.Add(1)
				} else {
					assert.Equal(s.bank.t, "unavailable", r.Code, r)
				}
			}
		})
	}
	return c
}

func (c *crowd) stop() {
	c.cancel()
	c.done.Wait()
}

// pagesServed returns how many pages some readers get in ten seconds, once their queue has formed.
func (s *clientServer) pagesServed(q request, readers int) int {
	c := s.startCrowd(q, readers)
	defer c.stop()
	pass(10 * time.Second)
	c.pages.Store(0)
	pass(10 * time.Second)
	return int(c.pages.Load())
}

// coldDisks has the times of one read. With the longer one, a full window of lists would take more
// than their deadline.
var coldDisks = []time.Duration{3 * time.Millisecond, coldRead}

func TestOneOwnersReadersLockOutNoOtherOwner(t *testing.T) {
	for _, readTime := range coldDisks {
		t.Run(readTime.String(), func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				greedy := b.ownersStatement("greedy")
				modest := b.ownersStatement("modest")
				b.coolDisks(readTime, greedy)
				defer b.fronts[0].startCrowd(greedy, 128).stop()
				pass(10 * time.Second)

				for range 12 {
					r := b.fronts[0].send(modest)
					requireStatus(t, http.StatusOK, r)
					require.Len(t, r.Entries, pageLines)
					require.Less(t, r.took, 2500*time.Millisecond, "it has waited for the other owner's lists")
				}
			})
		})
	}
}

func TestTooManyReadersGetAsManyPages(t *testing.T) {
	for _, readTime := range coldDisks {
		t.Run(readTime.String(), func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				page := b.ownersStatement("greedy")
				b.coolDisks(readTime, page)

				// Six readers keep the leader's workers busy.
				capacity := b.fronts[0].pagesServed(page, 6)
				require.Greater(t, capacity, 30)

				// Within a deadline of 3 s, the disk serves three tenths as many readers as that.
				served := b.fronts[0].pagesServed(page, 2*capacity*3/10)
				require.GreaterOrEqual(t, served, capacity*95/100)
			})
		})
	}
}
