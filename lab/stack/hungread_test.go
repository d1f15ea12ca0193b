package stack

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/memnet"
)

// ageWithBadBlock fills the history of C1, and returns the offset of a block that a default page of
// oldAccount's statement reads.
func (b *bank) ageWithBadBlock() int64 {
	const blockRows, blockBytes = 31, 4096
	b.age(100)
	return int64(b.indexedRows()/blockRows-40) * blockBytes
}

// indexedRows returns how many rows the most complete search index of C1 covers.
func (b *bank) indexedRows() (rows uint64) {
	status, err := b.operator.Status(b.t.Context())
	require.NoError(b.t, err)
	for _, s := range status.Shards[0].Servers {
		rows = max(rows, s.Counters["search_rows"])
	}
	return rows
}

// keepRetryingBadBlock has eight callers ask for oldAccount's statement until stop is called.
func (s *clientServer) keepRetryingBadBlock() (stop func()) {
	return s.keepSending(s.bank.statementOf(oldAccount))
}

// keepSending has eight callers repeat a request until stop is called.
func (s *clientServer) keepSending(q request) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			for ; ctx.Err() == nil; pass(retryPause) {
				s.send(q)
			}
		})
	}
	return func() {
		cancel()
		callers.Wait()
	}
}

func (b *bank) statementOf(account int) request {
	return request{token: b.admin, method: "GET", path: fmt.Sprintf("/v1/accounts/%d/entries", account)}
}

func (b *bank) diskWarnings() []string {
	status, err := b.operator.Status(b.t.Context())
	require.NoError(b.t, err)
	return status.SlowDiskWarnings()
}

func TestOthersAreServedWhileOneBlockHangs(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		offset, old := b.ageWithBadBlock(), b.leader(1)
		b.setBadOffset(offset, old)
		defer b.setBadOffset(0, old)
		defer b.fronts[0].keepRetryingBadBlock()()
		pass(time.Second)

		// By now, the retries occupy every worker for statements.
		for _, front := range b.fronts {
			r := front.insist(b.statementOf(903), commitLimit)
			requireStatus(t, http.StatusOK, r)
			require.Less(t, r.took, 3*time.Second)
		}
		require.NotEqual(t, old, b.leader(1))
		warnings := b.diskWarnings()
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], fmt.Sprintf("a read of the history, the id index or the search index of server %d", old))
	})
}

func TestLeaderWithoutAFitFollowerOnlyReportsAHungRead(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.setBadOffset(b.ageWithBadBlock(), b.serversOf(1)...)
		defer b.setBadOffset(0, b.serversOf(1)...)
		defer b.fronts[0].keepRetryingBadBlock()()

		// Each server leads once. The last one stays, and still pays.
		term := b.term()
		pass(40 * time.Second)
		require.Equal(t, term+2, b.term())
		require.Len(t, b.diskWarnings(), 3)
		requireStatus(t, http.StatusOK, b.fronts[0].pay(1, 1))
	})
}

func TestChangesAndPaymentsGoOnBesideAHungRead(t *testing.T) {
	for name, change := range map[string]func(*testing.T, *bank, client.Account, client.ID){
		"erasure": func(t *testing.T, b *bank, _ client.Account, paid client.ID) {
			q := request{token: b.admin, method: "DELETE", path: fmt.Sprintf("/v1/transfers/%s/text", paid)}
			requireStatus(t, http.StatusOK, b.fronts[1].send(q))
		},
		"change of metadata": func(t *testing.T, b *bank, account client.Account, _ client.ID) {
			changed := client.Settings{Version: 1, State: client.AccountOpen, Metadata: &client.Metadata{"name": "Grace"}}
			require.NoError(t, b.operator.ChangeAccount(t.Context(), account, changed))
		},
		"repair": func(t *testing.T, b *bank, _ client.Account, paid client.ID) {
			b.damageFirstBlock(b.leader(1))
			q := request{token: b.admin, method: "GET", path: "/v1/transfers/" + paid.String()}
			requireStatus(t, http.StatusOK, b.fronts[1].insist(q, commitLimit))
			status, err := b.operator.Status(t.Context())
			require.NoError(t, err)
			require.EqualValues(t, 1, status.Shards[0].Servers[b.leader(1)-1].Counters["history_blocks_repaired"])
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				account, err := b.operator.OpenAccount(t.Context(), client.Opening{Name: "ada", Metadata: &client.Metadata{"name": "Ada"}})
				require.NoError(t, err)
				paid := client.Transfer{ID: client.NewID(), From: 1, To: 2, Amount: client.Units(1), Note: client.Note{Reference: "invoice"}}
				_, err = b.operator.Transfer(t.Context(), paid)
				require.NoError(t, err)

				// A read hangs on every server, so no handover helps.
				b.setBadOffset(b.ageWithBadBlock(), b.serversOf(1)...)
				defer b.setBadOffset(0, b.serversOf(1)...)
				defer b.fronts[0].keepRetryingBadBlock()()
				pass(20 * time.Second)

				change(t, b, account, paid.ID)
				requireStatus(t, http.StatusOK, b.fronts[1].pay(1, 1))
				require.Len(t, b.diskWarnings(), 3)
			})
		})
	}
}

// damageFirstBlock overwrites the beginning of a server's history.
func (b *bank) damageFirstBlock(node memnet.Node) {
	f, err := b.servers[node].disk.OpenReadWrite(dataDir+"/state/history-0000000000.seg", vfs.WriteCategoryUnspecified)
	require.NoError(b.t, err)
	defer f.Close()
	_, err = f.WriteAt([]byte("damage"), 4096)
	require.NoError(b.t, err)
}

func TestSaturatedDiskCausesNoHandover(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.age(100)
		term := b.term()

		// Each statement takes over a minute, but no single read takes two seconds.
		b.setReadTime(1800*time.Millisecond, b.leader(1))
		defer b.setReadTime(0, b.serversOf(1)...)
		defer b.fronts[0].keepRetryingBadBlock()()
		pass(20 * time.Second)
		require.Equal(t, term, b.term())
		require.Empty(t, b.diskWarnings())
	})
}

func TestPaymentsGoOnWhileAllReadsOfTheHistoryHang(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		// The servers restart, and no client connects to them before the reads hang.
		b.age(100)
		for _, node := range b.serversOf(1) {
			for _, from := range []memnet.Node{operatorNode, b.fronts[0].node, b.fronts[1].node} {
				b.network.Refuse(from, node)
			}
		}
		b.restartAll()
		b.setReadTime(hang, b.serversOf(1)...)
		b.network.Heal()
		defer b.setReadTime(0, b.serversOf(1)...)
		defer b.fronts[0].keepRetryingBadBlock()()

		// New connections arrive during the handovers, and afterwards.
		for range 8 {
			b.fronts[1].restart()
			r := b.fronts[1].insist(b.fronts[1].newPayment(b.admin, 1, 1), commitLimit)
			requireStatus(t, http.StatusOK, r)
			pass(time.Second)
		}
		require.Len(t, b.diskWarnings(), 3)
	})
}

func TestHungReadIsHandedOverAfterAStallOfAllDisks(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		first := b.age(1)[0]
		offset, term := b.ageWithBadBlock(), b.term()
		b.setReadTime(hang, b.serversOf(1)...)
		stop := b.fronts[0].keepSending(request{token: b.admin, method: "GET", path: "/v1/transfers/" + first.ID.String()})
		pass(7 * time.Second)
		b.setReadTime(0, b.serversOf(1)...)
		stop()
		pass(time.Second)
		require.Equal(t, term+2, b.term(), "both followers have led, and rest")

		// Later, one block hangs on the leader.
		old := b.leader(1)
		b.setBadOffset(offset, old)
		defer b.setBadOffset(0, old)
		defer b.fronts[0].keepRetryingBadBlock()()
		pass(9 * time.Second)
		require.Equal(t, old, b.leader(1))
		pass(3 * time.Second)
		require.NotEqual(t, old, b.leader(1))
		requireStatus(t, http.StatusOK, b.fronts[0].send(b.statementOf(oldAccount)))
	})
}

// restartAll restarts the servers of C1.
func (b *bank) restartAll() {
	for _, node := range b.serversOf(1) {
		b.crash(node)
		b.start(node)
		pass(time.Millisecond) // as in install
	}
	pass(settleTime)
}

// fillSearchIndex leaves the search indexes of C1 so little memory that searches read their files. It
// returns a payment that has a reference.
func (b *bank) fillSearchIndex() client.ID {
	for _, node := range b.serversOf(1) {
		b.servers[node].searchBytes = 16 << 10
	}
	b.restartAll()
	paid := client.Transfer{ID: client.NewID(), From: 1, To: 2, Amount: client.Units(1), Note: client.Note{Reference: "invoice"}}
	_, err := b.operator.Transfer(b.t.Context(), paid)
	require.NoError(b.t, err)
	b.age(200)
	return paid.ID
}

func (b *bank) search() request {
	return request{token: b.admin, method: "GET", path: "/v1/transfers?q=invoice"}
}

// wantOneWarning checks that the status reports a hung read of one server.
func (b *bank) wantOneWarning(node memnet.Node) {
	warnings := b.diskWarnings()
	require.Len(b.t, warnings, 1)
	require.Contains(b.t, warnings[0], fmt.Sprintf("the search index of server %d of C1 has stalled", node))
}

func TestLeaderHandsOverIfItsSearchIndexHangs(t *testing.T) {
	for name, use := range map[string]func(*bank, client.ID) request{
		"search": func(b *bank, _ client.ID) request { return b.search() },
		"totals": func(b *bank, _ client.ID) request {
			return request{token: b.admin, method: "GET", path: "/v1/totals"}
		},
		"erasure": func(b *bank, id client.ID) request {
			return request{token: b.admin, method: "DELETE", path: fmt.Sprintf("/v1/transfers/%s/text", id)}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				q := use(b, b.fillSearchIndex())
				old := b.leader(1)
				b.setSearchTime(hang, old)
				defer b.setSearchTime(0, old)

				// The caller need not retry.
				requireStatus(t, http.StatusOK, b.fronts[0].send(q))
				require.NotEqual(t, old, b.leader(1))
				b.wantOneWarning(old)
			})
		})
	}
}

// The index is opened before the first tick, and no query ever reads one that fails to open.
func TestSearchIndexThatHangsAtTheStartIsReported(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.fillSearchIndex()
		node := b.followers(1)[0]
		b.crash(node)
		b.setSearchTime(hang, node)
		defer b.setSearchTime(0, node)
		b.start(node)
		pass(settleTime)
		b.wantOneWarning(node)
	})
}

func TestLeadershipDoesNotCircleIfAllSearchIndexesAreSlow(t *testing.T) {
	for name, c := range map[string]struct {
		readTime  time.Duration
		handovers uint64
	}{
		"reads hang":              {hang, 2},
		"reads return after 15 s": {15 * time.Second, 3},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				b.fillSearchIndex()
				term := b.term()
				b.setSearchTime(c.readTime, b.serversOf(1)...)
				defer b.setSearchTime(0, b.serversOf(1)...)
				defer b.fronts[0].keepSending(b.search())()
				pass(90 * time.Second)
				require.LessOrEqual(t, b.term(), term+c.handovers)
				require.Len(t, b.diskWarnings(), 3)
				requireStatus(t, http.StatusOK, b.fronts[0].pay(1, 1))
			})
		})
	}
}

func TestSaturatedSearchIndexCausesNoHandover(t *testing.T) {
	for name, rebuilt := range map[string]bool{"complete": false, "being rebuilt": true} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				b.fillSearchIndex()
				if rebuilt {
					b.deleteSearchIndexes()
				}
				term, leader := b.term(), b.leader(1)
				b.setSearchTime(1800*time.Millisecond, b.serversOf(1)...)
				defer b.setSearchTime(0, b.serversOf(1)...)
				defer b.setReadTime(0, b.serversOf(1)...)
				defer b.fronts[0].keepSending(b.search())()
				pass(20 * time.Second)
				require.NotZero(t, b.servers[leader].searchReads.Load())
				require.Equal(t, term, b.term())
				require.Empty(t, b.diskWarnings())
			})
		})
	}
}

// deleteSearchIndexes restarts the servers of C1 without their search indexes, and slows down the
// reads of the history from which they rebuild them.
func (b *bank) deleteSearchIndexes() {
	rows := b.indexedRows()
	for _, node := range b.serversOf(1) {
		b.crash(node)
		require.NoError(b.t, b.servers[node].disk.RemoveAll(searchDir))
		b.start(node)
		pass(time.Millisecond) // as in install
	}
	b.setReadTime(1800*time.Millisecond, b.serversOf(1)...)
	pass(settleTime)
	require.Less(b.t, b.indexedRows(), rows)
}
