package eventloop

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/repairer"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/store"
)

// history returns all of the leader's rows.
func (s *agedSite) history() []byte { return s.leader(1).state().RawRows(0, math.MaxInt32) }

// backUp stores rows as a backup in a directory, and returns server 1 as the target of a repair.
func (s *agedSite) backUp(dir string, raw []byte) *repairer.Target {
	ctx := s.t.Context()
	p := &backup.Point{Bank: strings.Repeat("01", 16), Shards: []backup.Shard{{Shard: 1, Rows: uint64(len(raw) / ledger.RowSize)}}}
	w := backup.NewWriter(backup.Dir(dir), p.Bank, 1, 0)
	writeErr := errors.Join(w.Write(ctx, raw), w.Close(ctx))
	rows, err := backup.ListRows(ctx, backup.Dir(dir))
	require.NoError(s.t, errors.Join(writeErr, err))
	return &repairer.Target{Source: &repairer.Source{Rows: rows, Point: p}, Lineage: []int{1}, Ask: s.askRepair}
}

func (s *agedSite) askRepair(_ context.Context, q serverapi.RepairRequest) (reply serverapi.RepairReply, err error) {
	body, _ := json.Marshal(q)
	err = json.Unmarshal(s.ask(s.nodes[1], &wire.AdminRequest{Kind: wire.AdminRepair, Body: body}).Body, &reply)
	return reply, err
}

// lose damages the blocks of some rows on all servers, and makes each server detect the damage.
func (s *agedSite) lose(rows ...uint64) {
	for _, id := range s.servers(1) {
		for _, row := range rows {
			s.damageRow(id, row)
			s.nodes[id].server.store.Suspect(store.RowRange{First: row, End: row + 1})
		}
	}
	s.tick(30)
}

// wantRepair repairs server 1 until it knows of no damage, and checks all servers.
func (s *agedSite) wantRepair(target *repairer.Target) {
	s.t.Helper()
	s.until("the backup has repaired server 1", func() bool {
		require.NoError(s.t, target.Repair(s.t.Context()))
		return target.Blocks > 0 && s.nodes[1].serves() && len(s.nodes[1].server.repairs.Damage()) == 0
	})
	s.checkBank()
	s.wantRows()
}

func TestBackupRepairsALostBlock(t *testing.T) {
	for name, strike := range map[string]func(*agedSite){
		"running": func(s *agedSite) { s.lose(0, s.rowOf(20), s.rowOf(400)) },
		"stalled within an erasure": func(s *agedSite) {
			s.history() // this read evicts the cached block
			for _, id := range s.servers(1) {
				s.damageRow(id, s.rowOf(21))
			}
			s.eraseUnread(21)
			s.wantStalled(1)
		},
		"unable to start": func(s *agedSite) {
			s.propose(agedPayment(200)) // the replay reads its row
			s.lose(s.rowOf(200))
			for _, id := range s.servers(1) {
				s.kill(id)
			}
			s.startAll(1)
			s.tick(30)
			s.wantStalled(1)
		},
	} {
		for _, servers := range []int{1, 3} {
			if testing.Short() && servers > 1 {
				continue
			}
			t.Run(fmt.Sprint(name, servers), func(t *testing.T) {
				// The backup is older than two erasures, which the repair must not undo.
				s := newAgedSite(t, agedOptions{servers: servers})
				target := s.backUp(t.TempDir(), s.rows)
				s.erase(20, 400)
				s.pay(5)
				strike(s)
				s.wantRepair(target)
			})
		}
	}
}

// A missing history file is restored from a backup. The backup already contains an erasure that the
// server has only in its log.
func TestBackupRepairsAMissingFile(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.erase(0)
	target := s.backUp(t.TempDir(), s.history())
	s.kill(1)
	require.NoError(t, s.nodes[1].fs.Remove("data/state/history-0000000000.seg"))
	s.start(1)
	s.wantStalled(1)
	s.wantRepair(target)
}

func TestBackupThatEndsWithTheLostBlock(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.lose(40)
	s.wantRepair(s.backUp(t.TempDir(), s.rows[:62*ledger.RowSize]))
}

func TestErasureDuringARepairFromABackup(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	target := s.backUp(t.TempDir(), s.rows)
	s.lose(s.rowOf(20))
	target.Ask = func(ctx context.Context, q serverapi.RepairRequest) (serverapi.RepairReply, error) {
		// Delay the write until the block has been repaired, erased and damaged again.
		if q.Write != nil {
			s.wantRepair(s.backUp(t.TempDir(), s.rows))
			s.erase(20)
			s.lose(s.rowOf(20))
		}
		return s.askRepair(ctx, q)
	}
	s.wantRepair(target)
}

func TestUnfitBackupRepairsNothing(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.lose(40)
	changed := func(first int, change func(row []byte)) []byte {
		rows := bytes.Clone(s.rows)
		for row := range slices.Chunk(rows[first*ledger.RowSize:], ledger.RowSize) {
			change(row)
		}
		return rows
	}
	otherTerm := func(row []byte) { row[72]++ }
	redact := func(row []byte) { _ = ledger.Erasable(row) && ledger.EraseRow(row) }
	wantRefusal := func(target *repairer.Target, want string) {
		t.Helper()
		err := target.Repair(t.Context())
		got := fmt.Sprint(err, target.Refusal)
		require.Contains(t, got, want)
		require.Zero(t, s.nodes[1].server.Repairs().Repaired)
	}

	// A backup that is too short, has other rows or is redacted is refused.
	for want, rows := range map[string][]byte{
		"is too old":        s.rows[:61*ledger.RowSize],
		"row 30 differs":    changed(0, otherTerm),
		"row 62 differs":    changed(50, otherTerm),
		"cannot be matched": changed(50, otherTerm)[:62*ledger.RowSize],
		"is a redacted":     changed(0, redact),
	} {
		wantRefusal(s.backUp(t.TempDir(), rows), want)
	}

	// So is one with a damaged file.
	dir := t.TempDir()
	target := s.backUp(dir, s.rows)
	name := filepath.Join(dir, target.Source.Rows.Files()[0].Name)
	content, _ := os.ReadFile(name)
	content[len(content)-1] ^= 1 // the checksum, which is read long after the rows
	require.NoError(t, os.WriteFile(name, content, 0o600))
	wantRefusal(target, ".rows is damaged")

	// So is one that ends before another lost block. A complete backup repairs both.
	s.lose(1000) // the lost block might contain an erasure
	wantRefusal(s.backUp(t.TempDir(), s.rows[:500*ledger.RowSize]), "rows 992 to 1022 of C1 remain damaged")
	s.wantRepair(s.backUp(t.TempDir(), s.rows))
}

func TestInvalidRepairRequestsHarmNothing(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.lose(40)
	s.wantReply(s.ask(s.nodes[1], &wire.AdminRequest{Kind: wire.AdminRepair, Body: []byte("[")}), wire.StatusBadRequest, "invalid")
	for _, first := range []uint64{0, 31, 32, 1 << 40, math.MaxUint64} {
		for _, size := range []int{0, 1, 129, 31 * ledger.RowSize} {
			write := &serverapi.BackupRows{First: first, Rows: s.rows[:size], Previous: []byte{1}, Next: []byte{1}}
			reply, err := s.askRepair(t.Context(), serverapi.RepairRequest{Write: write})
			require.NoError(t, err, "%d bytes at row %d", size, first)
			require.NotEmpty(t, reply.Refusal, "%d bytes at row %d", size, first)
			_, err = s.askRepair(t.Context(), serverapi.RepairRequest{Scan: &serverapi.RowRange{First: first, Last: uint64(size) - 2}})
			require.NoError(t, err)
		}
	}
}

// The server with the newest checkpoint needs a block that its peers write only after their own repair.
func TestBlockIsNotLostWhileAPeerIsStarting(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	ids := s.servers(1)
	saved := func(id shard.ServerID) uint64 { return s.nodes[id].server.store.Last().Rows }
	s.until("the checkpoints differ", func() bool {
		slices.SortFunc(ids, func(a, b shard.ServerID) int { return int(saved(a)) - int(saved(b)) })
		return saved(ids[2]) > saved(ids[1])+store.BlockRows
	})

	// Each server restarts with damage just before its checkpoint.
	for _, id := range ids {
		s.damageRow(id, saved(id)-store.BlockRows)
		s.kill(id)
	}
	s.startAll(1)

	// While the copies are delayed, all servers stall, but none reports a loss.
	s.crash = func(n *node) bool {
		require.Nil(t, n.server.repairs.exchange.Lost(), "server %s", n.id)
		return false
	}
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool { // copies take longer than other messages
		rows, ok := m.(*wire.Repair)
		return ok && len(rows.Body) > store.BlockRows*ledger.RowSize
	}
	s.tick(30)
	s.wantStalled(ids...)
	s.wantStatusText(ids[2], "waiting for another server to catch up")

	// They recover when the copies arrive.
	s.drop = nil
	s.checkBank()
	s.wantRows()
}
