package stack

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/network/keys"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/memnet"
)

// withBank runs a test in a bubble with a new bank.
func withBank(t *testing.T, clusters int, test func(t *testing.T, b *bank)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newBank(t, clusters)) })
}

func requireStatus(t *testing.T, want int, r response) {
	t.Helper()
	require.Equal(t, want, r.status, r.String())
}

// payFor sends a payment within C1 every second, and requires that its first attempt commits.
func payFor(t *testing.T, front *clientServer, d time.Duration) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); pass(time.Second) {
		requireStatus(t, http.StatusOK, front.pay(1, 1))
	}
}

func TestPaymentsContinueWhileTheLeaderRefusesNewConnections(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		stolen, claims := b.newToken(keys.Transfer)
		b.refuseConnections(b.leader(1))

		// The list of revocations is renewed several times.
		payFor(t, front, 25*time.Second)
		requireStatus(t, http.StatusOK, front.send(front.newPayment(stolen, 1, 1)))

		// A revocation still arrives.
		require.NoError(t, b.operator.RevokeToken(t.Context(), claims.ID, claims.Until))
		pass(revocationLimit)
		requireStatus(t, http.StatusUnauthorized, front.send(front.newPayment(stolen, 1, 1)))
	})
}

func TestClientServerNamesTheLeaderThatItCannotReach(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		// A new process has no connection to the leader, and gets none.
		front, leader := b.fronts[0], b.leader(1)
		b.refuseConnections(leader)
		front.restart()
		requireStatus(t, http.StatusServiceUnavailable, front.pay(1, 1))
		pass(5 * time.Second)

		r := front.pay(1, 1)
		require.Contains(t, r.Detail, "("+leader.Addr()+"), but this client cannot reach it")
		require.Zero(t, r.took)
		unreached := memnet.Node(front.metric("raftbank_client_unreached_leader", 1))
		require.Equal(t, leader, unreached)
		requireStatus(t, http.StatusServiceUnavailable, front.readyz())

		// The status does not claim that the cluster has no leader.
		status := front.send(request{token: b.admin, method: "GET", path: "/v1/status"})
		require.Contains(t, status.Problems, fmt.Sprintf("the leader of C1 is server %d, but it has not answered this client", leader))
	})
}

func TestHungConnectionsOfAClientServerAreReplaced(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		for _, c := range b.network.Open() {
			if c.From == front.node {
				c.Hang(memnet.BothWays)
			}
		}
		requireStatus(t, http.StatusOK, front.commit(1, 1))
	})
}

func TestHungLinksBetweenServersAreReplaced(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		for _, c := range b.network.Open() {
			if b.servers[c.From] != nil {
				c.Hang(memnet.BothWays)
			}
		}
		requireStatus(t, http.StatusOK, b.fronts[0].commit(1, 1))
	})
}

func TestCutOffClientServerIsUnreadyAndSendsCallersAway(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		// The client server shares a machine with the leader, and has no traffic.
		front := b.fronts[0]
		payFor(t, front, time.Second)
		b.isolate(front.node, b.leader(1))

		// It outlasts an election, and then gives up.
		pass(2500 * time.Millisecond)
		requireStatus(t, http.StatusOK, front.readyz())
		pass(2500 * time.Millisecond)
		requireStatus(t, http.StatusServiceUnavailable, front.readyz())
		requireStatus(t, http.StatusOK, b.fronts[1].readyz())
		down := front.metric("raftbank_client_cluster_down", 1)
		require.Equal(t, 1, down)

		// A batch has its failures in a 200, which must send the caller away too.
		batch := `{"transfers": [{"id": "b", "parts": [{"from": "1", "to": "2", "amount": "1"}]}]}`
		r := front.send(request{b.admin, "POST", "/v1/batches", batch})
		requireStatus(t, http.StatusOK, r)
		require.True(t, r.closes)

		// Payments fail alike before and after the list of revocations has expired.
		for range 2 {
			r := front.pay(1, 1)
			requireStatus(t, http.StatusServiceUnavailable, r)
			require.True(t, r.closes)
			require.Contains(t, r.Detail, "this client reaches no leader of C1, and only 1 of its 3 servers")
			require.Contains(t, r.Detail, "this has lasted")
			require.Less(t, r.took, 100*time.Millisecond)
			pass(10 * time.Second)
		}

		// It recovers without traffic.
		b.network.Heal()
		pass(2 * time.Second)
		requireStatus(t, http.StatusOK, front.readyz())
		requireStatus(t, http.StatusOK, front.pay(1, 1))
	})
}

func TestElectionAndOneClusterDownLeaveAClientServerReady(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// C2 is down, and C1 loses its leader.
		front := b.fronts[0]
		for _, node := range b.serversOf(2) {
			b.crash(node)
		}
		pass(settleTime)
		b.crash(b.leader(1))
		for range 30 {
			requireStatus(t, http.StatusOK, front.readyz())
			pass(100 * time.Millisecond)
		}

		// C2 may be down only for this client server, so a retry should go to another one.
		r := front.pay(2, 2)
		requireStatus(t, http.StatusServiceUnavailable, r)
		require.True(t, r.closes)
	})
}

func TestStatusIsServedWhileTheWholeBankIsDown(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		payFor(t, front, time.Second)
		for node := range b.servers {
			b.crash(node)
		}
		pass(time.Minute)

		requireStatus(t, http.StatusServiceUnavailable, front.readyz())
		requireStatus(t, http.StatusOK, front.send(request{token: b.admin, method: "GET", path: "/v1/status"}))
		requireStatus(t, http.StatusServiceUnavailable, front.send(request{token: b.admin, method: "GET", path: "/v1/accounts/1"}))
		requireStatus(t, http.StatusServiceUnavailable, front.send(request{token: "forged", method: "GET", path: "/v1/status"}))
	})
}

func TestPingNeedsNoLeader(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		for _, node := range b.followers(1) {
			b.crash(node)
		}
		pass(commitLimit)
		c := b.fronts[0].client
		require.ErrorIs(t, c.Ready(t.Context()), client.ErrUnavailable)
		require.NoError(t, c.Ping(t.Context()))
	})
}

func TestUnfinishedCaptureMarksThePayersBalance(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// Account 1 on C1 has 10, and a hold pays 4 of them to account 1001 on C2.
		front := b.fronts[0]
		requireStatus(t, http.StatusOK, front.send(request{b.admin, "PUT", "/v1/holds/h", holdBody("1", "1001", 4)}))
		requireStatus(t, http.StatusOK, front.send(request{b.admin, "PUT", "/v1/holds/h/captures/c", amountBody(4)}))

		// Nothing is left that could tell C1 the outcome.
		front.kill()
		for _, node := range b.serversOf(2) {
			b.crash(node)
		}
		r := b.fronts[1].send(request{token: b.admin, method: "GET", path: "/v1/accounts/1?allow_provisional=true"})
		requireStatus(t, http.StatusOK, r)
		require.Equal(t, "10", r.Balance)
		require.True(t, r.Provisional)
	})
}

func TestNewClientServerWaitsForTheListOfEveryCluster(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// A revocation reaches only C1.
		front := b.fronts[0]
		stolen, claims := b.newToken(keys.Transfer)
		for _, node := range b.serversOf(2) {
			b.crash(node)
		}
		require.Error(t, b.operator.RevokeToken(t.Context(), claims.ID, claims.Until))
		b.repair(damage{crashed: b.serversOf(2)})
		pass(settleTime)

		// C2's list arrives first.
		for _, node := range b.serversOf(1) {
			b.network.Throttle(node, front.node, 20_000)
		}
		front.restart()
		requireStatus(t, http.StatusUnauthorized, front.send(front.newPayment(stolen, 2, 2)))

		// A silent cluster delays the first request by a second, and does not fail it.
		for _, node := range b.serversOf(1) {
			b.network.Cut(node, front.node)
		}
		front.restart()
		r := front.send(request{token: b.admin, method: "GET", path: "/v1/accounts/1001"})
		requireStatus(t, http.StatusOK, r)
		require.Less(t, r.took, 1100*time.Millisecond)
	})
}

func TestSlowSyncsCloseNoConnection(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		before := b.network.Open()
		b.setSyncTime(600*time.Millisecond, b.serversOf(1)...)
		for range 10 {
			r := front.commit(1, 1)
			requireStatus(t, http.StatusOK, r)
			require.GreaterOrEqual(t, r.took, 600*time.Millisecond)
			requireStatus(t, http.StatusOK, front.readyz())
		}
		require.Subset(t, b.network.Open(), before)
	})
}

func TestVerifyOfAnIdleProgramSurvivesHungConnections(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		c := b.connect(operatorNode-1, clienthook.Hook{}, client.Options{Token: b.admin})
		defer c.Close()
		_, err := c.Verify(b.admin)
		require.NoError(t, err)

		// The list has expired, and the connections hang just before it is needed.
		pass(time.Minute)
		for _, conn := range b.network.Open() {
			if conn.From == operatorNode-1 {
				conn.Hang(memnet.BothWays)
			}
		}
		_, err = c.Verify(b.admin)
		require.NoError(t, err)
	})
}

func TestBackupNamesTheTokenWhileAServerIsDown(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		stolen, claims := b.newToken(keys.Operate)
		require.NoError(t, b.operator.RevokeToken(t.Context(), claims.ID, claims.Until))
		pass(time.Second)
		b.crash(b.serversOf(1)[2])

		c := b.connect(namedClientNode, clienthook.Hook{}, client.Options{Token: stolen})
		defer c.Close()
		_, err := c.BackupTo(t.Context(), backup.Plain(backup.Dir(t.TempDir())), opsapi.BackupOptions{})
		require.ErrorIs(t, err, client.ErrUnauthorised)
	})
}
