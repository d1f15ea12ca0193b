package eventloop

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/cryptotest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
	"raftbank/lab/fixtures/skip"
)

// restoredSite has two clusters of three servers that were restored one by one.
type restoredSite struct {
	*site
	unmarked bool // later restores do not mark their directories as unconfirmed
}

// newRestoredSite restores the servers without starting them. backups has one letter per server,
// which names the backup that the server is restored from.
func newRestoredSite(t *testing.T, seed uint64, backups string) *restoredSite {
	cryptotest.SetGlobalRandom(t, seed)
	s := &restoredSite{site: &site{
		t: t, topology: &shard.Topology{OpeningBalance: siteOpening, Clusters: shard.DefaultTopology().Clusters[:2]},
		keys:   &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}},
		random: rand.New(rand.NewPCG(seed, 0)), segmentBytes: 8 << 10, everyBytes: 16 << 10, nodes: map[shard.ServerID]*node{},
		paid: map[ledger.TransferID]shard.Account{}, sent: map[uint64]ledger.Transfer{}, leaders: map[[2]uint64]uint64{},
	}}
	for i, backup := range backups {
		s.restore(shard.ServerID(i+1), backup)
	}
	return s
}

func (s *restoredSite) must(err error) {
	s.t.Helper()
	require.NoError(s.t, err)
}

// restore writes a server's directory as package restore does. The letters 'a' and 'A' mean the
// same backup, restored at different times.
func (s *restoredSite) restore(id shard.ServerID, backup rune) {
	s.empty(id)
	n := s.nodes[id]
	name := strings.ToUpper(string(backup))
	_, cluster, _ := s.topology.Server(id)
	g := ledger.Genesis{Bank: s.keys.Bank, Shard: cluster.Shard, Map: s.topology.Map(), OpeningBalance: siteOpening, BankAccounts: len(s.topology.BankNames())}
	for _, server := range cluster.Servers {
		g.Members = append(g.Members, raftgroup.RaftID(server.ID, uint32(backup)))
	}
	dir, err := datadir.Open(n.fs, "data", datadir.Identity{Bank: g.Bank, Shard: g.Shard, Server: id, Incarnation: uint32(backup)})
	s.must(err)
	if !s.unmarked {
		s.must(dir.SetUnconfirmed(name))
	}
	s.must(dir.SetMembers(g.Members))
	st, err := store.Open(dir, store.Options{Table: n.table, Window: 64, CacheBytes: 4096, FilterBytes: 4096})
	s.must(err)
	state, err := st.State(g.Shard)
	s.must(err)
	state.Apply(2, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: &g}}})
	state.SetMarks(ledger.Marks{Level: ledger.Level})
	state.RestoreBankAccounts(nil)
	state.RestoreAncestor(ledger.Ancestor{Bank: [16]byte{9}, Rows: []uint64{1, uint64(name[0])}})
	s.must(st.Begin(1))
	for st.Busy() {
		if job := st.Step(1 << 10); job != nil {
			s.must(job.Run())
			st.Done(job)
		}
	}
	log, err := raftlog.Open(dir, raftlog.Options{Voters: g.Members, Start: st.Last().Start, SegmentBytes: s.segmentBytes})
	s.must(err)
	s.must(errors.Join(log.Close(), st.Close(), dir.Close()))
}

// launch starts servers, and gives them more time than a start needs.
func (s *restoredSite) launch(ids ...shard.ServerID) {
	for _, id := range ids {
		s.start(id)
	}
	s.tick(30)
}

func (s *restoredSite) killAll() {
	for _, server := range s.topology.Servers() {
		s.kill(server.ID)
	}
}

// serving lists the servers that take part in their clusters. It fails if a server has exited on
// its own.
func (s *restoredSite) serving() (ids []shard.ServerID) {
	s.t.Helper()
	for _, server := range s.topology.Servers() {
		n := s.nodes[server.ID]
		s.must(n.failed)
		if n.serves() {
			ids = append(ids, n.id)
		}
	}
	return ids
}

func (s *restoredSite) wantServing(want ...shard.ServerID) {
	s.t.Helper()
	require.Equal(s.t, want, s.serving())
}

func TestClustersFromDifferentBackupsWait(t *testing.T) {
	s := newRestoredSite(t, 1, "AAABBB")

	// C1 alone waits for C2.
	s.launch(1, 2, 3)
	s.wantStatusText(1, "restored from backup A of bank 09000000, and is waiting for C2")

	// With C2 from another backup, no server serves.
	s.killAll()
	s.launch(1, 2, 3, 4, 5, 6)
	s.wantServing()
	s.wantStatusText(1, "server 4 has backup B")
	s.wantStatusText(4, "restore them again")

	// They serve once C2 is restored from the same backup.
	for _, id := range s.servers(2) {
		s.restore(id, 'A')
	}
	s.launch(4, 5, 6)
	s.checkBank()
}

func TestMinorityDoesNotConfirmABackup(t *testing.T) {
	s := newRestoredSite(t, 1, "AABBBA")
	s.launch(1, 2, 3, 4, 5, 6)
	s.wantServing()
}

func TestWronglyRestoredServerDoesNotStopOthers(t *testing.T) {
	for backups, note := range map[string]string{"AABAAA": "server 1 has backup A", "AAaAAA": "another --restore-time"} {
		s := newRestoredSite(t, 1, backups)

		// Server 3 differs, so it does not confirm server 1's backup.
		s.launch(3, 4, 5, 6)
		s.launch(1)
		s.wantStatusText(1, "waiting for C1 to confirm it: server 3")

		// Server 2 does, and all but server 3 serve.
		s.launch(2)
		s.kill(1)
		s.launch(1)
		s.wantServing(1, 2, 4, 5, 6)

		// Server 3 says what is wrong, and can be replaced.
		s.wantStatusText(3, note)
		s.wantStatusText(3, "raftbank replace 3")
		s.replace(3)
		s.checkBank()
	}
}

func TestConfirmedRestoreNeverWaitsAgain(t *testing.T) {
	s := newRestoredSite(t, 1, "AAAAAA")
	s.crash = func(n *node) bool { return n.id == 1 && !n.server.restore.Pending() }
	s.launch(1, 2, 3, 4, 5, 6)
	s.crash = nil
	s.killAll()
	s.must(datadir.WriteAtomic(s.nodes[2].fs, "data/RESTORED", []byte("damaged")))
	s.launch(1, 2)
	s.wantServing(1, 2)
}

func TestBankRestoredAsAWholeNeverWaits(t *testing.T) {
	s := newRestoredSite(t, 1, "AAAAAA")
	s.unmarked = true
	s.restore(1, 'A')
	s.launch(1)
	s.wantServing(1)
}

func TestReplacedServerConfirmsALateOne(t *testing.T) {
	s := newRestoredSite(t, 1, "AAAAAA")
	s.launch(1, 2, 4, 5, 6)
	s.kill(1)
	s.kill(2)
	s.replace(6) // the replacement does not wait for C1
	s.kill(4)
	s.kill(5)
	s.launch(2, 3)
	s.wantServing(2, 3, 6)
}

func TestEmptyServerFoundsNoClusterBesideWaitingOnes(t *testing.T) {
	s := newRestoredSite(t, 1, "AA")
	s.empty(3)
	s.nodes[3].force = true
	s.launch(1, 2, 3)
	require.ErrorIs(t, s.nodes[3].failed, raftgroup.ErrEmptied)
}

// Every mix of two backups runs with lost messages and power cuts after any step. A server must
// serve if and only if its backup has a majority in both clusters.
func TestMixedRestoresUnderFaults(t *testing.T) {
	skip.Slow(t)
	for mix := range uint64(32) { // the other half is symmetric
		backups := fmt.Sprintf("%06b", mix)
		t.Run(backups, func(t *testing.T) {
			var want []shard.ServerID
			for i, backup := range strings.Split(backups, "") {
				if strings.Count(backups[:3], backup) >= 2 && strings.Count(backups[3:], backup) >= 2 {
					want = append(want, shard.ServerID(i+1))
				}
			}

			// During the faults, no other server ever serves.
			s := newRestoredSite(t, mix, backups)
			s.drop = func(_, _ shard.ServerID, _ wire.Message) bool { return s.random.IntN(3) == 0 }
			s.crash = func(n *node) bool {
				if n.serves() {
					require.Contains(t, want, n.id)
				}
				return s.random.IntN(50) == 0
			}
			for range 60 {
				s.start(shard.ServerID(1 + s.random.IntN(6)))
				s.tick(1)
				s.serving()
			}

			// After them, all the expected ones do.
			s.drop, s.crash = nil, nil
			s.launch(1, 2, 3, 4, 5, 6)
			s.wantServing(want...)
		})
	}
}
