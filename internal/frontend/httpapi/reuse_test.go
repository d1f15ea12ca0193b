package httpapi

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/serverapi/errcode"
	"raftbank/lab/fixtures/sessiontest"
)

// Request number i moves 1<<i units, so the final balances show exactly which requests moved money,
// and between which accounts.
const (
	reuseSeeds    = 16
	reuseRequests = 48
	reuseWorkers  = 4
	reuseHold     = 1 << reuseRequests // enough for every capture
)

// reusePairs are the only payers and payees that a request names together: one pair within each
// cluster, and one in each direction between them.
var reusePairs = [][2]string{{"1", "2"}, {"1001", "1002"}, {"3", "1003"}, {"1004", "4"}}

// reuseRequest is one request of TestReusedIDs and the responses to each copy of it.
type reuseRequest struct {
	kind       string // transfer, hold, plant, capture or release
	id         string
	pair       [2]string // zero: the request names no accounts
	amount     uint64
	path, body string
	responses  []reuseResponse
}

type reuseResponse struct {
	status                  int
	text                    string
	From, To, Applied, Code string
	Parts                   []struct{ From, To, Amount string }
}

// TestReusedIDs sends transfers, holds, captures and releases that share a few ids, concurrently
// and through two servers, and retries each through the other server. Money must move only between
// accounts that one request named together, and every response must match what moved. The seed
// fixes the requests; the scheduler decides their order.
func TestReusedIDs(t *testing.T) {
	for seed := range uint64(reuseSeeds) {
		if testing.Short() && seed > 0 {
			break
		}
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			bank, stop := sessiontest.Serve()
			t.Cleanup(stop)
			c := clientOf(t, bank)
			servers := [2]*API{newAPI(c), newAPI(clientOf(t, bank))}
			for _, pair := range reusePairs {
				payer, _ := client.ParseAccount(pair[0])
				if err := c.ChangeAccount(t.Context(), payer, client.Settings{CreditLine: new(client.Units(1 << 60)), State: client.AccountOpen}); err != nil {
					t.Fatal(err)
				}
			}
			requests := drawRequests(rand.New(rand.NewPCG(seed, 0)))
			for round := range 2 {
				var wg sync.WaitGroup
				for w := range reuseWorkers {
					wg.Go(func() {
						for i := w; i < len(requests); i += reuseWorkers {
							requests[i].send(t, bank, servers[(w+round)%2])
						}
					})
				}
				wg.Wait()
			}
			checkMovements(t, c.Client, requests)
			checkHolds(t, c.Client, requests)
		})
	}
}

func drawRequests(r *rand.Rand) []reuseRequest {
	// These ids are used as they are, so holds and transfers compete for them too.
	id := func(first, count int) string { return fmt.Sprintf("%026d", 1+first+r.IntN(count)) }
	requests := make([]reuseRequest, reuseRequests)
	for i := range requests {
		q := &requests[i]
		kinds := []string{"hold", "hold", "plant"}
		if i >= 2*reuseWorkers {
			kinds = append(kinds, "transfer", "transfer", "release", "capture", "capture", "capture", "capture", "capture")
		}
		q.kind, q.id, q.pair, q.amount = kinds[r.IntN(len(kinds))], id(0, 3), reusePairs[r.IntN(len(reusePairs))], 1<<i
		named := "?from=" + q.pair[0]
		if (q.kind == "capture" || q.kind == "release") && r.IntN(2) == 0 {
			q.pair, named = [2]string{}, ""
		}
		switch q.kind {
		case "transfer":
			q.path = "/v1/transfers/" + id(2, 16)
			q.body = fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"%d"}]}`, q.pair[0], q.pair[1], q.amount)
		case "hold":
			q.path = "/v1/holds/" + q.id
			q.body = fmt.Sprintf(`{"from":%q,"to":%q,"amount":"%d","expires_at":"2100-01-01T00:00:00Z"}`, q.pair[0], q.pair[1], reuseHold)
		case "capture":
			q.path, q.body = "/v1/holds/"+q.id+"/captures/"+id(2, 16)+named, fmt.Sprintf(`{"amount":"%d"}`, q.amount)
		case "release":
			q.path = "/v1/holds/" + q.id + "/release" + named
		}
	}
	return requests
}

func (q *reuseRequest) send(t *testing.T, bank *sessiontest.Bank, server *API) {
	if q.kind == "plant" {
		id, _ := client.ParseID(q.id)
		from, _ := strconv.ParseUint(q.pair[0], 10, 64)
		to, _ := strconv.ParseUint(q.pair[1], 10, 64)
		assert.NoError(t, bank.PlantHold(t.Context(), id, from, to, reuseHold))
		return
	}
	w := httptest.NewRecorder()
	server.ServeHTTP(w, request("PUT", q.path, q.body))
	got := reuseResponse{status: w.Code, text: w.Body.String()}
	assert.NoError(t, json.Unmarshal(w.Body.Bytes(), &got), "%s: %s", q.path, got.text)
	assert.NotContains(t, []string{codeInvalid, codeInternal}, got.Code, "%s %s: %s", q.path, q.body, got.text)
	q.responses = append(q.responses, got)
}

// checkMovements compares the responses to transfers and captures with the balances.
func checkMovements(t *testing.T, c *client.Client, requests []reuseRequest) {
	gain := func(text string) int64 {
		a, _ := client.ParseAccount(text)
		b, err := c.Balance(t.Context(), a)
		require.NoError(t, err)
		n, _ := strconv.ParseInt(b.Balance, 10, 64)
		return n - 10 // the opening balance
	}

	// Each payee has received what its payer paid.
	moved := map[[2]string]uint64{}
	for _, pair := range reusePairs {
		paid, received := -gain(pair[0]), gain(pair[1])
		require.Equal(t, received, paid, "%s, %s", pair[0], pair[1])
		moved[pair] = uint64(received)
	}

	// A success matches what moved, and every retry repeats it.
	for _, q := range requests {
		if q.kind != "transfer" && q.kind != "capture" {
			continue
		}
		first := ""
		for _, got := range q.responses {
			if first != "" {
				require.Equal(t, first, got.text, q.path)
			}
			if got.status == 200 && first == "" {
				first = got.text
				p := got.Parts[0]
				pair := [2]string{p.From, p.To}
				which := q.path + " " + q.body
				require.NotZero(t, moved[pair]&q.amount, which)
				require.Equal(t, fmt.Sprint(q.amount), p.Amount, which)
				if q.pair[0] != "" {
					require.Equal(t, q.pair, pair, which)
				}
				moved[pair] &^= q.amount
			}
		}

		// No money moved after a response that ruled it out.
		if first != "" {
			require.NotEqual(t, errcode.AppliedNo, q.responses[0].Applied, q.path)
		}
	}

	// No money moved without a response that reports it.
	for pair, amounts := range moved {
		require.Zero(t, amounts, "%s, %s", pair[0], pair[1])
	}
}

// checkHolds compares the responses to holds and releases with the holds that exist in the end.
func checkHolds(t *testing.T, c *client.Client, requests []reuseRequest) {
	stored := func(text, payer string) client.HoldInfo {
		id, _ := client.ParseID(text)
		from, _ := client.ParseAccount(payer)
		h, _ := c.SelectHold(t.Context(), client.HoldQuery{ID: id, From: from}) // zero if there is none
		return h
	}

	// Each success describes a stored hold.
	released := map[[2]string]bool{} // by id and payer
	for _, q := range requests {
		for _, got := range q.responses {
			if got.status != 200 || q.kind != "hold" && q.kind != "release" {
				continue
			}
			pair, h := [2]string{got.From, got.To}, stored(q.id, got.From)
			require.Contains(t, reusePairs, pair, "%s %s", q.path, q.body)
			if q.pair[0] != "" {
				require.Equal(t, q.pair, pair, "%s %s", q.path, q.body)
			}
			require.Equal(t, got.To, h.To, "%s %s", q.path, q.body)
			if q.kind == "release" {
				released[[2]string{q.id, got.From}] = true
				require.Equal(t, "ended", h.Status, q.path)
				require.Contains(t, got.text, `"status":"ended"`, q.path)
			}
		}
	}

	// No hold has ended without a response that reports it.
	for _, q := range requests {
		if q.kind != "hold" && q.kind != "plant" {
			continue
		}
		h := stored(q.id, q.pair[0])
		if h.Status == "ended" {
			require.True(t, released[[2]string{q.id, h.From}], "hold %s of account %s", q.id, h.From)
		}
	}
}
