package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// nameOnChild returns an account name that a split of C1 moves to C3.
func nameOnChild() string {
	t := smallTopology()
	grown, _ := t.Map().Split(t.NextSplit(1, "h"))
	for i := 0; ; i++ {
		name := fmt.Sprint("user-", i)
		if home, _ := grown.Shard(shard.InSeries(shard.SeriesOf(name), 1)); home == 3 {
			return name
		}
	}
}

// TestFirstCallAfterSplit makes each call the first one after a split, which moves the accounts 6-10
// to C3. The client is either idle and connected, or new with a configuration that lacks the split.
func TestFirstCallAfterSplit(t *testing.T) {
	name, one := nameOnChild(), Units(1)
	paid := Transfer{ID: ID{1}, From: 6, To: 7, Amount: one}
	hold := Hold{ID: ID{2}, From: 8, To: 11, Amount: Units(4), End: time.Unix(4e9, 0)}
	type call func(context.Context, *Client) (any, error)
	outcome := func(r Result, err error) (any, error) { return fmt.Sprint(r.Outcome, " ", r.Kind), err }
	transfer := func(x Transfer) call {
		return func(ctx context.Context, c *Client) (any, error) { return outcome(c.Transfer(ctx, x)) }
	}
	for _, x := range []struct {
		name, want string
		call       call
	}{
		{"transfer that moves", "committed intra", transfer(Transfer{From: 9, To: 10, Amount: one})},
		{"transfer that becomes cross-shard", "committed cross", transfer(Transfer{From: 1, To: 10, Amount: one})},
		{"three clusters", "committed cross", transfer(Transfer{From: 1, To: 11, Amount: one, And: []Part{{From: 9, To: 11, Amount: one}}})},
		{"retry", "true 9", func(ctx context.Context, c *Client) (any, error) {
			r, err := c.Transfer(ctx, paid)
			b, _ := c.Balance(ctx, 6)
			return fmt.Sprint(!r.Already.IsZero(), " ", b.Balance), err
		}},
		{"everything available", "10 20", func(ctx context.Context, c *Client) (any, error) {
			r, err := c.Transfer(ctx, Transfer{From: 1, To: 10, All: true})
			b, _ := c.Balance(ctx, 10)
			return fmt.Sprint(r.Transfer.Amount, " ", b.Balance), err
		}},
		{"batch", "intra cross", func(ctx context.Context, c *Client) (any, error) {
			r, err := c.TransferBatch(ctx, []Transfer{{From: 9, To: 10, Amount: one}, {From: 2, To: 9, Amount: one}})
			return fmt.Sprint(r[0].Kind, " ", r[1].Kind), err
		}},
		{"capture", "committed cross", func(ctx context.Context, c *Client) (any, error) {
			return outcome(c.CaptureHold(ctx, Capture{Hold: hold.ID, Amount: one}))
		}},
		{"extend", "4000000060", func(ctx context.Context, c *Client) (any, error) {
			h, err := c.ExtendHold(ctx, Extension{Hold: hold.ID, End: hold.End.Add(time.Minute)})
			return h.End, err
		}},
		{"resolve", "committed intra", func(ctx context.Context, c *Client) (any, error) { return outcome(c.Resolve(ctx, paid.ID)) }},
		{"cancel", "cancelled", func(ctx context.Context, c *Client) (any, error) {
			_, err := c.Cancel(ctx, ID{3})
			r, _ := c.Transfer(ctx, Transfer{ID: ID{3}, From: 9, To: 10, Amount: one})
			return r.Reason, err
		}},
		{"look up", "committed  8", func(ctx context.Context, c *Client) (any, error) {
			known, err := c.LookUp(ctx, []Transfer{paid, {ID: hold.ID, From: 1, To: 2, Amount: one}})
			if err != nil {
				return nil, err
			}
			return fmt.Sprint(known[0].Result.Outcome, " ", known[1].Result.Outcome, " ", known[1].Other.Transfer.From), nil
		}},
		{"balance", "11 from 7", func(ctx context.Context, c *Client) (any, error) {
			b, err := c.Balance(ctx, 7)
			return fmt.Sprint(b.Balance, " from ", b.Server), err
		}},
		{"balance at a new server", "11", func(ctx context.Context, c *Client) (any, error) {
			b, err := private{c}.BalanceAt(ctx, c.view, 9, 7)
			return b.Balance, err
		}},
		{"open and find", "true", func(ctx context.Context, c *Client) (any, error) {
			opened, err := c.OpenAccount(ctx, Opening{Name: name + ":2", Currency: "EUR"})
			return opened.Opened() && c.latest().homeOf(name) == 3, err
		}},
		{"find", name, func(ctx context.Context, c *Client) (any, error) {
			a, err := c.Find(ctx, name)
			if err != nil {
				return nil, err
			}
			return c.NameOf(ctx, a)
		}},
		{"change", "frozen", func(ctx context.Context, c *Client) (any, error) {
			err := c.ChangeAccount(ctx, 9, Settings{State: AccountFrozen})
			b, _ := c.Balance(ctx, 9)
			return b.State, err
		}},
		{"describe", "3", func(ctx context.Context, c *Client) (any, error) {
			infos, err := c.Describe(ctx, 1, 9, 11)
			return len(infos), err
		}},
		{"audit", "true 200 C3 6", func(ctx context.Context, c *Client) (any, error) {
			a, err := c.Audit(ctx)
			if a.Error != nil {
				return nil, a.Error
			}
			return fmt.Sprint(*a.OK, " ", a.Total, " ", a.Shards[2].Cluster, " ", a.Shards[2].Accounts), err
		}},
		{"status", "C3 6-10", func(ctx context.Context, c *Client) (any, error) {
			s, err := c.inspector().Status(ctx)
			return fmt.Sprint(s.Cluster(3).Cluster, " ", s.Cluster(3).First, "-", s.Cluster(3).Last), err
		}},
		{"backup", "true", func(ctx context.Context, c *Client) (any, error) {
			b, err := c.copier().BackupTo(ctx, backup.Plain(backup.Dir(t.TempDir())), opsapi.BackupOptions{})
			return b.Noted, err
		}},
		{"capacity", "2 1", func(ctx context.Context, c *Client) (any, error) {
			v, err := c.inspector().Capacity(ctx)
			return fmt.Sprint(v.Placement, " ", v.Clusters[len(v.Clusters)-1].Parent), err
		}},
	} {
		for _, idle := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/idle=%t", x.name, idle), func(t *testing.T) {
				inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
					// Before the split, the bank has a payment, a hold and a named account.
					n.set(n.bank.RaiseLevel)
					_, paying := c.Transfer(t.Context(), paid)
					_, holding := c.PlaceHold(t.Context(), hold)
					other := n.open(t, Options{})
					defer other.Close()
					_, opening := other.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR"})
					_, err := c.inspector().Status(t.Context())
					require.NoError(t, errors.Join(paying, holding, opening, err))
					if !idle {
						c = n.open(t, Options{})
						defer c.Close()
					}

					// The first call after the split gives the right answer.
					n.set(func() { n.bank.Split(1) })
					began := time.Now()
					got, err := x.call(t.Context(), c)
					require.NoError(t, err)
					require.Equal(t, x.want, fmt.Sprint(got))

					// Only Capacity may take more than two ticks.
					if x.name != "capacity" {
						require.LessOrEqual(t, time.Since(began), 2*conn.Tick)
					}
				})
			})
		}
	}
}

// TestRevocationReachesTheChild: a revocation after a split is not complete without the new cluster.
func TestRevocationReachesTheChild(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 11, 1)
		n.set(func() { n.bank.Split(1); n.down[7], n.down[8], n.down[9] = true, true, true })
		err := c.operator().RevokeToken(t.Context(), "0123456789abcdef", time.Unix(4e9, 0))
		require.ErrorContains(t, err, "has not reached C3")
	})
}

// TestOpenAfterSplits: the address of any one server is enough, even if its table is outdated.
func TestOpenAfterSplits(t *testing.T) {
	for _, addr := range []string{"127.0.0.1:9004", "127.0.0.1:9007", "127.0.0.1:9012"} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			n.bank.Split(n.bank.Split(1))
			c, err := OpenWith(t.Context(), addr, Options{dial: n.dial})
			require.NoError(t, err)
			defer c.Close()
			require.Equal(t, Committed, tryTransfer(t, c, 10, 11, 1).Outcome, "through %s", addr)
			require.Equal(t, shard.Version(3), c.latest().topology.Version(), "through %s", addr)
		})
	}
}

// A split that is only in the configuration file is not used. Once it has happened, the file's
// addresses take precedence over the logged ones.
func TestConfiguredSplitIsIgnoredUntilItHappens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		file, err := n.bank.Topology.Grow(n.bank.Topology.NextSplit(1, "moved", "moved", "moved"))
		require.NoError(t, err)
		n.hook.Topology = file
		c, err := OpenWith(clienthook.With(t.Context(), n.hook), "", Options{dial: func(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
			if strings.HasPrefix(addr, "127.") {
				assert.Less(t, addr, "127.0.0.1:9007", "dialled the logged address %s", addr)
			}
			return n.dial(ctx, strings.Replace(addr, "moved", "127.0.0.1", 1))
		}})
		require.NoError(t, err)
		defer c.Close()

		// Server 1 has the account before the split, and server 7 afterwards.
		for _, want := range []int{1, 7} {
			b, err := c.Balance(t.Context(), 9)
			require.NoError(t, err)
			require.Equal(t, want, b.Server)
			n.set(func() { n.bank.Split(1) })
		}
	})
}

// TestSplitWhoseParentIsDown: a client with an old configuration learns the table from another cluster.
func TestSplitWhoseParentIsDown(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() {
			n.bank.Split(1)
			n.bank.Spread()
			n.down[1], n.down[2], n.down[3] = true, true, true
		})
		mustTransfer(t, c, 6, 7, 1)
	})
}

// A placement table that the client cannot adopt must not cause a retry loop.
func TestIncompatibleTableFailsAtOnce(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)

		// Every reply reports a split of a cluster that does not exist.
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				r.Status, r.Table.Splits = wire.StatusWrongShard, []shard.Split{{Parent: 9, Child: 10}}
				return nil
			}
		})

		// Reads and transfers both fail.
		_, err := c.Balance(t.Context(), 1)
		apiError(t, err, CodeUsage)
		r := tryTransfer(t, c, 1, 2, 1)
		require.Equal(t, Unavailable, r.Outcome)
		require.LessOrEqual(t, r.Latency, conn.Tick)
	})
}

// TestStaleReadOfServerWithoutTable: the server is asked again for a moment, and then the error says why.
func TestStaleReadOfServerWithoutTable(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// C2 has no leader, so it cannot log the new table.
		n.set(func() { n.bank.Split(1); n.bank.Leaders[2] = 0 })
		mustTransfer(t, c, 1, 2, 1)
		_, err := private{c}.BalanceAt(t.Context(), c.view, 5, 11)
		require.ErrorIs(t, err, ErrUnavailable)
		require.ErrorContains(t, err, "has not applied the latest split")

		// With a leader, the same read succeeds.
		n.set(func() { n.bank.Leaders[2] = 4 })
		b, err := private{c}.BalanceAt(t.Context(), c.view, 5, 11)
		require.NoError(t, err)
		require.Equal(t, "10", b.Balance)
	})
}

// TestSplitsUnderLoad: callers that pay in a circle and read see no error, while three new clusters
// each take 300 ms to elect a leader.
func TestSplitsUnderLoad(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		const election = 300 * time.Millisecond
		var wg sync.WaitGroup
		for from := Account(1); from <= 20; from++ {
			wg.Go(func() {
				for range 10 {
					to := (from+2)%20 + 1
					r, err := c.Transfer(t.Context(), Transfer{From: from, To: to, Amount: Units(1)})
					_, reading := c.Balance(t.Context(), to)
					assert.NoError(t, err, "%s", from)
					assert.NoError(t, reading, "%s", from)
					assert.LessOrEqual(t, r.Latency, election+100*time.Millisecond, "%s", from)
					<-time.After(200 * time.Millisecond) // on the fake clock
				}
			})
		}

		// Meanwhile, split three clusters.
		for _, parent := range []shard.ID{1, 3, 2} {
			<-time.After(400 * time.Millisecond)
			var child shard.ID
			var leader shard.ServerID
			n.set(func() { child = n.bank.Split(parent); leader, n.bank.Leaders[child] = n.bank.Leaders[child], 0 })
			<-time.After(election)
			n.set(func() { n.bank.Leaders[child] = leader })
		}
		wg.Wait()

		// Every account has received as much as it has paid.
		for a := Account(1); a <= 20; a++ {
			b, err := c.Balance(t.Context(), a)
			require.NoError(t, err, "%s", a)
			require.Equal(t, "10", b.Balance, "%s", a)
		}
	})
}
