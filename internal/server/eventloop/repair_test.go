package eventloop

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/repair"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/store"
)

// agedSite is a cluster whose first payments are older than every checkpoint, and have left the
// in-memory window of recent ids.
type agedSite struct {
	*site
	rows []byte // the history before any damage
}

func agedPayment(n int) ledger.Operation {
	t := ledger.Transfer{ID: ledger.TransferID{2, byte(n >> 8), byte(n)}, Debit: shard.Account(n + 1), Credit: siteAccounts, Amount: ledger.Units(1)}
	return ledger.Operation{t.Record()}.WithText("private")
}

// agedOptions describes an agedSite.
type agedOptions struct {
	servers      int
	historyBytes int64 // the size of a history file, or 0 for the default
}

func newAgedSite(t *testing.T, o agedOptions) *agedSite {
	s := &agedSite{site: newSite(t, siteOptions{seed: 1, servers: o.servers})}
	s.historyBytes = o.historyBytes
	s.restartAll()
	for n := 0; n < 800; n += 20 {
		var records []ledger.Record
		for i := range 20 {
			records = append(records, agedPayment(n+i)...)
		}
		s.propose(records)
		s.tick(2)
	}
	s.rows = s.leader(1).state().RawRows(0, 1600)
	return s
}

func (s *agedSite) restartAll() {
	for _, id := range s.servers(1) {
		s.kill(id)
	}
	s.startAll(1)
	s.until("there is a leader", func() bool { return s.leader(1) != nil })
}

// ask returns the last reply that a request gets without a tick, or an empty one.
func (s *agedSite) ask(n *node, m wire.Message) *wire.Reply {
	*wire.HeaderOf(m) = wire.Header{Request: 1, Shard: n.server.cluster.Shard, Placement: s.topology.Map().Version()}
	s.reply = &wire.Reply{}
	n.inbox = append(n.inbox, Input{Conn: askConn, Message: m})
	s.run()
	return s.reply
}

// propose puts transfers into one entry without reading their old rows first. That is what the
// replicas see if a block is damaged just after the leader has read it.
func (s *agedSite) propose(records []ledger.Record) {
	s.commit(ledger.Command{Kind: ledger.CmdTransfer, Records: records})
}

func (s *agedSite) commit(c ledger.Command) {
	n := s.leader(1)
	if version := n.state().Version(); version > shard.FirstVersion {
		c.Version = version
	}
	require.NoError(s.t, n.group().Propose(ledger.EncodeEntry(&ledger.Entry{TimeNs: 1, Commands: []ledger.Command{c}})))
	n.due = true
	s.run()
}

// flip changes a bit of the first history file. A negative offset counts from its end.
func (s *agedSite) flip(id shard.ServerID, offset int64) {
	s.t.Helper()
	s.flipIn(id, "data/state/history-0000000000.seg", offset)
}

func (s *site) flipIn(id shard.ServerID, file string, offset int64) {
	s.t.Helper()
	f, err := s.nodes[id].fs.OpenReadWrite(file, vfs.WriteCategoryUnspecified)
	require.NoError(s.t, err)
	if offset < 0 {
		info, _ := f.Stat()
		offset += info.Size()
	}
	b := []byte{0}
	_, readErr := f.ReadAt(b, offset)
	_, writeErr := f.WriteAt([]byte{b[0] ^ 1}, offset)
	require.NoError(s.t, errors.Join(readErr, writeErr, f.Sync(), f.Close()))
}

func (s *agedSite) damageRow(id shard.ServerID, row uint64) {
	s.flip(id, int64(1+row/store.BlockRows)*4096)
}

// rowOf returns the first row of an agedPayment.
func (s *agedSite) rowOf(payment int) uint64 {
	return uint64(bytes.Index(s.rows, agedPayment(payment)[0][:32]) / ledger.RowSize)
}

func allRows() wire.Message {
	return query.Rows.With(query.RowsArgs{Cursor: "0", Limit: 1600}).Message(wire.Header{}, false)
}

// wantRows reads every server's history, as a backup does, and checks the bank.
func (s *agedSite) wantRows() {
	s.t.Helper()
	for _, id := range s.servers(1) {
		s.until("the rows are read", func() bool { return s.ask(s.nodes[id], allRows()).Status == wire.StatusOK })
		require.Equal(s.t, s.rows, s.reply.Body, "server %s has other rows", id)
	}
	s.checkBank()
}

func (s *agedSite) wantReply(got *wire.Reply, status wire.Status, text string) {
	s.t.Helper()
	require.Equal(s.t, status, got.Status, got.Text)
	require.Contains(s.t, got.Text, text)
}

func (s *agedSite) wantStalled(ids ...shard.ServerID) {
	s.t.Helper()
	for _, id := range ids {
		s.wantReply(s.ask(s.nodes[id], allRows()), wire.StatusNotReady, "has paused: rows ")
	}
}

// erase erases the texts of payments in one entry, and in the expected rows.
func (s *agedSite) erase(payments ...int) *wire.Reply {
	return s.ask(s.leader(1), &wire.ChangeRequest{Changes: s.erasures(payments)})
}

// eraseUnread is to erase what propose is to a request.
func (s *agedSite) eraseUnread(payments ...int) {
	s.commit(ledger.Command{Kind: ledger.CmdChange, Changes: s.erasures(payments)})
}

func (s *agedSite) erasures(payments []int) (changes []ledger.Change) {
	for _, n := range payments {
		changes = append(changes, ledger.EraseText(agedPayment(n).ID()))
		ledger.EraseRow(s.rows[(s.rowOf(n)+1)*ledger.RowSize:])
	}
	return changes
}

func dropRepairs(_, _ shard.ServerID, m wire.Message) bool { return wire.TypeOf(m) == wire.TypeRepair }

func TestReadsWaitForTheRepair(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	n, id := s.leader(1), agedPayment(20).ID()
	replica := n.server.Replica()
	for i, m := range []wire.Message{
		allRows(),
		query.Transfer.With(query.ByID{ID: id}).Message(wire.Header{}, true),
		query.Statement.With(query.StatementArgs{Account: 21}).Message(wire.Header{}, true),
		query.Events.With(query.EventsArgs{Cursor: "0", Limit: 100}).Message(wire.Header{}, false),
		query.Related.With(query.RelatedArgs{Query: `{"accounts":[21]}`}).Message(wire.Header{}, true),
		&wire.StatusRequest{IDs: []ledger.TransferID{agedPayment(100).ID(), id}},
		&wire.CancelRequest{IDs: []ledger.TransferID{id}},
	} {
		t.Logf("%T %+v", m, m)

		// A read that meets the damage gets BUSY, and no partial answer.
		s.erase(500 + i) // this empties the caches
		s.damageRow(n.id, s.rowOf(20))
		s.replies = 0
		s.wantReply(s.ask(n, m), wire.StatusBusy, "rows 31 to 61 of the history of C1 are damaged")
		require.Equal(t, 1, s.replies)

		// Two ticks later, the block is repaired.
		s.tick(2)
		s.wantReply(s.ask(n, m), wire.StatusOK, "")
	}

	// No read has restarted or deposed the leader.
	require.Same(t, replica, n.server.Replica())
	require.Same(t, n, s.leader(1))
	s.wantRows()
}

func TestBackupFromTwoDamagedFollowers(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	follower := s.leader(1).id%3 + 1
	s.damageRow(follower, 100)
	s.damageRow(follower%3+1, 200)
	s.wantRows()
}

func TestReplaceFromALeaderWithADamagedPackedFile(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3, historyBytes: 8 * 4096})
	n := s.leader(1)
	s.until("a file is packed", func() bool { return n.server.Store().Metrics()["history_files_to_pack"] == 0 })
	s.flip(n.id, -20)
	s.replace(n.id%3 + 1)
	require.Equal(t, repair.Status{Repaired: 1}, n.server.Repairs())
	s.wantRows()
}

func TestErasureMeetsDamageOnAllServers(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	for _, id := range s.servers(1) {
		s.damageRow(id, s.rowOf(20*int(id)))
	}
	s.drop = dropRepairs
	leader := s.leader(1).id
	s.eraseUnread(20, 40, 60)
	s.wantStalled(leader)
	s.tick(60)
	s.drop = nil
	s.until("all have repaired a block", func() bool {
		return s.nodes[1].server.Repairs().Repaired+s.nodes[2].server.Repairs().Repaired+s.nodes[3].server.Repairs().Repaired == 3
	})
	s.checkBank()
	s.wantRows()
}

func TestHalfAppliedEntryPaysOnce(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	n := s.leader(1)
	s.damageRow(n.id, s.rowOf(20))
	s.propose(append(agedPayment(900), agedPayment(20)...))
	s.wantStalled(n.id)
	s.checkBank()
	s.wantRows()
	for _, payment := range []int{20, 900} {
		require.Len(t, n.state().RowsOf(agedPayment(payment).ID()), 1, "payment %d", payment)
	}
}

// The answer to an old PREPARE needs the vote's actor, although the outcome is in another block.
func TestOldPrepareNeedsItsVote(t *testing.T) {
	s, op := newSiteWithOldVote(t)
	voteRow := s.lead.state().RowsOf(op.ID())[0].Position
	prepare := func() wire.Message {
		return &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}}
	}
	s.commit(ledger.Command{
		Kind: ledger.CmdTransfer, Records: paymentBetween(2, 3, 1), Actors: ledger.Actors{{Via: "shop"}},
	})
	s.ask(s.leader(2), prepare())
	s.request(&wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}}) // commits the payment
	s.fill(3000)
	s.tick(20)
	s.restartAll() // empties the caches
	s.tick(20)

	s.damageRow(s.lead.id, voteRow)
	s.wantReply(s.request(prepare()), wire.StatusOK, "raftbank repair")
	require.Equal(t, []wire.Result{{Code: ledger.ResultDefer}}, s.results())
	require.False(t, s.lead.server.Repairs().Stalled)

	s.damageRow(s.lead.id, voteRow) // the bit flips back
	s.request(prepare())
	require.Len(t, s.results(), 1)
	require.Equal(t, ledger.Committed, s.results()[0].State)
}

func TestDamagedServersStartTogether(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	for _, id := range s.servers(1) {
		s.damageRow(id, s.nodes[id].server.Store().Last().Rows-store.BlockRows)
		s.kill(id)
	}
	s.startAll(1)
	s.wantStalled(1, 2, 3)
	s.checkBank()
	s.wantRows()
}

func TestCopyOfALaggingPeerBringsNoTextBack(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	n := s.leader(1)
	lagging := n.id%3 + 1
	s.drop = func(_, to shard.ServerID, m wire.Message) bool {
		return to == lagging && wire.TypeOf(m) != wire.TypeRepair
	}
	s.erase(20)
	s.tick(2)
	s.damageRow(n.id, s.rowOf(20))
	s.damageRow(lagging%3+1, s.rowOf(20))
	s.until("the leader has the block", func() bool { return s.ask(n, allRows()).Status == wire.StatusOK })
	s.drop = nil
	s.checkBank()
	s.wantRows()
}

func TestLeaderHandsOverIfNoPeerSendsCopies(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	s.drop = dropRepairs // as earlier releases do
	s.damageRow(s.leader(1).id, 100)
	s.until("a leader answers", func() bool { return s.ask(s.leader(1), allRows()).Status == wire.StatusOK })
}

func TestPaymentsContinueBesideALostBlock(t *testing.T) {
	const want = "rows 31 to 61 of the history of C1 are damaged, and no server has an intact copy"
	for _, servers := range []int{1, 3} {
		s := newAgedSite(t, agedOptions{servers: servers})
		n := s.leader(1)
		for _, id := range s.servers(1) {
			s.damageRow(id, s.rowOf(20))
		}

		// Of a retry that needs the lost block and a new payment, only the new one commits.
		for i, again := range []bool{true, false} {
			reply := s.ask(n, &wire.TransferRequest{Again: again, Records: append(agedPayment(20), agedPayment(900+i)...)})
			require.Equal(t, []wire.Run{{First: 1, Count: 1}}, reply.Committed, "%d servers, again %t", servers, again)
		}

		// Reads and erasures of the block are refused, but the server does not stall.
		s.tick(2)
		s.wantReply(s.ask(n, allRows()), wire.StatusBusy, want)
		s.wantReply(s.erase(20), wire.StatusBusy, "raftbank repair")
		got := n.server.Repairs()
		require.Equal(t, 1, got.Lost, "%d servers", servers)
		require.Zero(t, got.Repairing, "%d servers", servers)
		require.False(t, got.Stalled, "%d servers", servers)
		s.checkBank()
	}
}

func TestSingleServerNamesTheRowsThatItCannotApplyWithout(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.damageRow(1, s.rowOf(20))
	s.eraseUnread(20)
	s.wantStatusText(1, "has paused: rows 31 to 61")
	s.wantStatusText(1, "raftbank repair")
	s.damageRow(1, s.rowOf(20)) // the bit flips back
	s.checkBank()
	s.wantRows()
}

func TestRestartIsUnsafeIfItNeedsALostBlock(t *testing.T) {
	for name, c := range map[string]struct {
		row    func(*agedSite) uint64
		unsafe bool
	}{
		"old row":    {func(s *agedSite) uint64 { return s.rowOf(200) }, false},
		"recent row": {func(s *agedSite) uint64 { return s.nodes[1].server.store.Last().Rows - store.BlockRows }, true},
		"old row that the log reads": {func(s *agedSite) uint64 {
			s.propose(agedPayment(200))
			return s.rowOf(200)
		}, true},
	} {
		s := newAgedSite(t, agedOptions{servers: 1})
		s.restartAll() // forgets that the test has read all rows
		row := c.row(s)
		s.tick(2)
		s.damageRow(1, row)
		server := s.nodes[1].server
		server.store.Suspect(store.RowRange{First: row, End: row + 1})
		s.until("the block is lost", func() bool { return server.Storage().LostBlocks == 1 })

		// The server predicts whether it will stall after a restart.
		unsafe := server.Storage().RestartUnsafe
		s.kill(1)
		s.startAll(1)
		s.tick(100)
		stalled := s.nodes[1].server.Repairs().Stalled
		require.Equal(t, c.unsafe, unsafe, name)
		require.Equal(t, c.unsafe, stalled, name)
	}
}
