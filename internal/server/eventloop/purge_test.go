package eventloop

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
)

const (
	// testPurgeTicks is the delay of a purge in these tests. The last server adds a third.
	testPurgeTicks = 30
	// purgedTicks is enough for all servers to finish a purge.
	purgedTicks = 2 * testPurgeTicks
	// secret is the text to erase. It repeats itself, so that compression changes its bytes.
	secret = "emma.emma.emma.emma@example.com"
)

// purgingSite is a cluster with small history files, whose servers purge soon after an erasure.
type purgingSite struct{ *agedSite }

func newPurgingSite(t *testing.T, servers int) purgingSite {
	s := purgingSite{&agedSite{site: newSite(t, siteOptions{seed: 1, servers: servers})}}
	s.purgeTicks = testPurgeTicks
	s.historyBytes = 8 << 10
	s.restartAll()
	return s
}

func secretID(n int) ledger.TransferID { return ledger.TransferID{3, byte(n >> 8), byte(n)} }

// paySecret makes payment n, whose text is secret.
func (s purgingSite) paySecret(n int) {
	t := ledger.Transfer{ID: secretID(n), Debit: shard.Account(n + 1), Credit: siteAccounts, Amount: ledger.Units(1)}
	s.propose(ledger.Operation{t.Record()}.WithText(secret))
}

func (s purgingSite) eraseSecret(n int) {
	s.commit(ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.EraseText(secretID(n))}})
}

// copies returns the files and table values of all servers that have the secret.
func (s purgingSite) copies() (places []string) {
	for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
		for _, place := range s.copiesIn(s.nodes[id], "data") {
			places = append(places, fmt.Sprintf("server %s: %s", id, place))
		}
	}
	return places
}

func (s purgingSite) copiesIn(n *node, path string) (places []string) {
	if table := n.tables[path]; table != nil {
		for _, key := range table.Keys() {
			value, _, _ := table.Get([]byte(key), nil)
			if bytes.Contains(value, []byte(secret)) {
				places = append(places, path+": "+key)
			}
		}
	}
	info, err := n.fs.Stat(path)
	require.NoError(s.t, err)
	if info.IsDir() {
		names, err := n.fs.List(path)
		require.NoError(s.t, err)
		for _, name := range names {
			places = append(places, s.copiesIn(n, path+"/"+name)...)
		}
		return places
	}
	data := make([]byte, info.Size())
	f, err := n.fs.Open(path)
	require.NoError(s.t, err)
	defer f.Close()
	_, _ = f.ReadAt(data, 0) // an empty file returns io.EOF
	switch {
	case bytes.Contains(data, []byte(secret)):
		return []string{path}
	case bytes.Contains(s.unpack(data), []byte(secret)):
		return []string{path + " (packed)"}
	}
	return nil
}

// unpack returns the rows of a packed history file, and nil for any other file. The format is in
// docs/internals/formats/storage.md.
func (s purgingSite) unpack(file []byte) (rows []byte) {
	if !bytes.HasPrefix(file, []byte("RBANKHPK")) {
		return nil
	}
	const blockBytes, checksumBytes = 4096, 4
	for i := range s.historyBytes / blockBytes {
		extent := binary.LittleEndian.Uint64(file[blockBytes+8*i:])
		block, err := s2.Decode(nil, file[extent>>16:][checksumBytes:extent&0xffff])
		require.NoError(s.t, err)
		rows = append(rows, block...)
	}
	return rows
}

func (s purgingSite) hasCopyIn(place string) bool {
	return slices.ContainsFunc(s.copies(), func(p string) bool { return strings.Contains(p, place) })
}

func (s purgingSite) follower() *node { return s.nodes[s.leader(1).id%3+1] }

func TestErasedTextLeavesAnIdleBank(t *testing.T) {
	for _, servers := range []int{1, 3} {
		s := newPurgingSite(t, servers)

		// The second round finds a log that begins after a checkpoint.
		for round := range 2 {
			s.paySecret(round)
			s.eraseSecret(round)
			require.True(t, s.hasCopyIn("log-"))

			s.tick(purgedTicks)
			require.Empty(t, s.copies())
		}

		// The servers start from what is left.
		s.restartAll()
		s.checkBank()
	}
}

func TestErasedTextLeavesABusyBank(t *testing.T) {
	s := newPurgingSite(t, 3)
	s.segmentBytes = 64 << 10 // the payments after the erasure are too few to overwrite them all
	s.restartAll()

	// The text gets into packed history and into recycled segments.
	var erasures []ledger.Change
	for n := 0; n < 100 || !s.hasCopyIn(".free.tmp"); n++ {
		s.paySecret(n)
		s.pay(1)
		erasures = append(erasures, ledger.EraseText(secretID(n)))
	}
	require.True(t, s.hasCopyIn("(packed)"))

	// Payments continue during the purges.
	s.commit(ledger.Command{Kind: ledger.CmdChange, Changes: erasures})
	s.pay(purgedTicks)
	require.Empty(t, s.copies())
	s.checkBank()
	for id, n := range s.nodes {
		require.Zero(t, n.installs, "server %s", id)
	}
}

// The id was cancelled before its payment arrived, so only the log has the text.
func TestErasureRemovesTextThatWroteNoRow(t *testing.T) {
	s := newPurgingSite(t, 1)
	s.commit(ledger.Command{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{secretID(0)}})
	s.paySecret(0)
	require.NotEmpty(t, s.copies())

	s.eraseSecret(0)
	s.tick(purgedTicks)
	require.Empty(t, s.copies())
}

func TestManyErasuresShareTheirCheckpoints(t *testing.T) {
	s := newPurgingSite(t, 1)
	n := s.leader(1)

	// Without an erasure, there is no purge.
	s.tick(purgedTicks)
	require.Zero(t, n.checkpoints)

	// A thousand erasures arrive over two delays. The size of the log causes no checkpoint.
	s.everyBytes = 1 << 30
	s.restartAll()
	for i := range 1000 {
		s.eraseSecret(i)
		if i%(1000/purgedTicks) == 0 {
			s.tick(1)
		}
	}

	// Two purges, with two checkpoints each, cover them. No further one follows.
	s.tick(5 * purgedTicks)
	require.Equal(t, 4, n.checkpoints)
}

// A server whose checkpoint is after the erasure does not replay it. That is also how it finds a
// directory of a release that did not purge.
func TestStartPurgesErasuresBeforeTheCheckpoint(t *testing.T) {
	s := newPurgingSite(t, 3)
	s.purgeTicks = 0
	s.segmentBytes = 256 << 10
	s.restartAll()
	s.pay(20) // fills the first segment, which is small
	s.paySecret(0)
	s.eraseSecret(0)
	erasure := s.leader(1).lastIndex()
	s.until("all checkpoints are after the erasure", func() bool {
		return !slices.ContainsFunc(s.servers(1), func(id shard.ServerID) bool { return s.nodes[id].server.Store().Last().Index < erasure })
	})

	s.purgeTicks = testPurgeTicks
	s.restartAll()
	require.NotEmpty(t, s.copies())
	s.tick(purgedTicks)
	require.Empty(t, s.copies())
}

func TestPurgeSurvivesACrashAtEveryStep(t *testing.T) {
	for steps, crashed := 0, true; crashed; steps++ {
		s := newPurgingSite(t, 1)
		s.paySecret(0)
		s.pay(2)
		s.eraseSecret(0)
		s.tick(testPurgeTicks - 1)

		// The power fails this many steps after the delay.
		left := steps
		s.crash = func(*node) bool {
			left--
			return left < 0
		}
		s.tick(8)
		crashed = s.nodes[1].server == nil
		s.crash = nil
		s.start(1)
		require.NoError(t, s.nodes[1].failed, "after %d steps", steps)

		s.tick(purgedTicks)
		require.Empty(t, s.copies(), "after %d steps", steps)
		s.checkBank()
	}
}

func TestPurgeWaitsForAServerThatIsDown(t *testing.T) {
	s := newPurgingSite(t, 3)
	s.logMemoryBytes = 1
	s.restartAll()
	s.paySecret(0)
	s.paySecret(1)
	s.eraseSecret(0)
	s.tick(purgedTicks)

	// The follower misses some payments and an erasure.
	absent := s.follower()
	s.paySecret(2)
	s.kill(absent.id)
	s.pay(5)
	s.eraseSecret(1)
	s.eraseSecret(2)
	s.tick(2 * purgedTicks)

	// It catches up from the leader's log, and then the text disappears.
	s.start(absent.id)
	s.tick(2 * purgedTicks)
	require.Zero(t, absent.installs)
	require.Empty(t, s.copies())
	s.checkBank()
}

func TestPurgeWaitsForAFollowerThatIsBehind(t *testing.T) {
	s := newPurgingSite(t, 3)
	s.logMemoryBytes = 1
	s.restartAll()
	s.paySecret(0)
	s.eraseSecret(0)
	s.tick(testPurgeTicks / 2)

	// The follower has the erasure, and reports its checkpoint, but gets no further entries.
	slow := s.follower()
	s.drop = func(_, to shard.ServerID, m wire.Message) bool {
		_, isReport := m.(*wire.Checkpoint)
		return to == slow.id && !isReport
	}
	s.pay(5)
	s.tick(purgedTicks)

	s.drop = nil
	s.tick(purgedTicks)
	require.Zero(t, slow.installs)
	require.Empty(t, s.copies())
	s.checkBank()
}

func TestPurgeRemovesAnAbandonedFetch(t *testing.T) {
	s := newPurgingSite(t, 1)
	s.paySecret(0)

	// A fetch has copied the text into the next generation.
	const fetched = "data/state-0000000002"
	require.NoError(t, datadir.MakeDir(s.nodes[1].fs, fetched))
	require.NoError(t, datadir.WriteAtomic(s.nodes[1].fs, fetched+"/history-0000000000.seg", []byte(secret)))

	s.eraseSecret(0)
	s.tick(purgedTicks)
	require.Empty(t, s.copies())
}
