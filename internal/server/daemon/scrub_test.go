package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/platform"
	"raftbank/lab/fixtures/skip"
)

// outcome is the result of running check storage after a bit was flipped.
type outcome string

const (
	restarts outcome = "restarts" // it is repaired, or a start does not depend on it
	reported outcome = "reported" // status says that the server may not start again
	empty    outcome = "empty"    // the file has no bits
)

// fileKinds has every kind of file in a data directory, with N for a number.
var fileKinds = map[string]outcome{
	"../bank.key":                         reported,
	"CURRENT":                             restarts,
	"IDENTITY":                            restarts,
	"LOCK":                                empty,
	"MEMBERS":                             restarts,
	"clock":                               restarts,
	"log-N.seg":                           restarts,
	"search/LOCK":                         empty,
	"search/MANIFEST-N":                   restarts,
	"search/N.log":                        empty,
	"search/N.sst":                        restarts,
	"search/OPTIONS-N":                    restarts,
	"search/marker.format-version.N.N":    empty,
	"search/marker.manifest.N.MANIFEST-N": empty,
	"state-N/CHECKPOINT":                  restarts,
	"state-N/ERASING":                     restarts,
	"state-N/SCRUB":                       restarts,
	"state-N/history-N.seg":               restarts,
	"state-N/index/LOCK":                  empty,
	"state-N/index/MANIFEST-N":            reported,
	"state-N/index/N.log":                 empty,
	"state-N/index/N.sst":                 reported,
	"state-N/index/OPTIONS-N":             restarts,
	"state-N/index/marker.format-version.N.N":    empty,
	"state-N/index/marker.manifest.N.MANIFEST-N": empty,
}

func (c *cluster) must(err error) {
	c.t.Helper()
	require.NoError(c.t, err)
}

// filesByKind lists a server's files, except for the temporary ones, which a start removes unread.
func (c *cluster) filesByKind(id shard.ServerID) map[string][]string {
	dir, number := c.options(id).DataDir, regexp.MustCompile(`\d+`)
	files := map[string][]string{"../bank.key": {KeyFileOf(dir)}}
	c.must(fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && !strings.HasSuffix(name, "tmp") {
			kind := number.ReplaceAllString(name, "N")
			files[kind] = append(files[kind], filepath.Join(dir, name))
		}
		return nil // the server may remove files meanwhile
	}))
	return files
}

// flip flips one bit in each file that has data, and returns the changed files. A second call
// undoes the change.
func (c *cluster) flip(files []string) (flipped []string) {
	for _, name := range files {
		f, err := os.OpenFile(name, os.O_RDWR, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		c.must(err)
		offset := int64(0)
		switch prefix, _, _ := strings.Cut(filepath.Base(name), "-"); prefix { // past the header
		case "log":
			offset = 512
		case "history":
			offset = 4096
		}
		b := []byte{0}
		if n, _ := f.ReadAt(b, offset); n == 1 {
			_, err = f.WriteAt([]byte{b[0] ^ 1}, offset)
			flipped = append(flipped, name)
		}
		c.must(errors.Join(err, f.Close()))
	}
	return flipped
}

// checkStorage runs the equivalent of "raftbank check storage" on one server.
func (c *cluster) checkStorage(id shard.ServerID) serverapi.StorageStatus {
	c.t.Helper()
	var last serverapi.ScrubReply
	c.waitFor("the check ends", func() (bool, string) {
		body, _ := json.Marshal(serverapi.ScrubRequest{Pass: last.Pass})
		reply, err := c.ask(id, &wire.AdminRequest{Kind: wire.AdminScrub, Body: body})
		if err != nil || reply.Status != wire.StatusOK {
			return false, fmt.Sprint(reply, err)
		}
		last = serverapi.ScrubReply{}
		c.must(json.Unmarshal(reply.Body, &last))
		return last.Done && last.Storage.RepairingBlocks == 0 && last.Storage.LogDamage == "", string(reply.Body)
	})
	return last.Storage
}

// newScrubbedCluster returns a cluster that has compacted its logs, and the next unused request
// number for cluster.load.
func newScrubbedCluster(t *testing.T, pace ScrubPace) (c *cluster, next int) {
	c = newCluster(t)
	c.storage = Storage{SegmentSize: 128 << 10, CheckpointSize: 128 << 10, MaxLogSize: 1, SearchBytes: 64 << 10, Scrub: pace}
	c.storage.IndexBytes = 1 // a cache would hide damage
	c.silentAfter = 200 * time.Millisecond
	c.monitors = map[shard.ServerID]*Monitor{1: NewMonitor(), 2: NewMonitor(), 3: NewMonitor()}
	for id := range c.monitors {
		c.start(id)
	}
	c.transfer(payment{id: 1, amount: 10})
	c.waitFor("the logs are cut", func() (bool, string) {
		next++
		c.load(next, 1)
		first, _ := filepath.Glob(filepath.Join(c.dir, "*", "log-0000000001.seg"))
		return len(first) == 0, ""
	})
	return c, next + 1
}

func (c *cluster) restartUntilReady(id shard.ServerID) {
	c.t.Helper()
	c.running[id].cancel()
	c.must(c.waitForExit(id))
	c.start(id)
	c.waitFor("the server is ready again", func() (bool, string) {
		err := c.monitors[id].Ready()
		return err == nil, fmt.Sprint(err)
	})
}

// eraseText makes a payment with text, and erases the text once it is in a history file.
func (c *cluster) eraseText(load int) {
	payment := ledger.Transfer{ID: ledger.TransferID{9, byte(load)}, Debit: 5, Credit: 6, Amount: ledger.Units(1)}
	c.askLeader(&wire.TransferRequest{Records: ledger.Operation{payment.Record()}.WithText("private")})
	c.load(load, 2)
	c.askLeader(&wire.ChangeRequest{Changes: []ledger.Change{ledger.EraseText(payment.ID)}})
}

func TestDamageToAnyKindOfFileIsHarmlessRepairedOrReported(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c, next := newScrubbedCluster(t, ScrubPace{})
	c.wipe(3)
	c.runReplacement(3) // a fetched checkpoint adds kinds of files
	for _, kind := range slices.Sorted(maps.Keys(fileKinds)) {
		if kind == "clock" && platform.BootID() == "" {
			continue
		}
		c.waitFor("there is a file "+kind, func() (bool, string) {
			if len(c.filesByKind(3)[kind]) > 0 {
				return true, ""
			}
			c.eraseText(next)
			next += 2
			return false, ""
		})
		files := c.filesByKind(3)
		for other := range files {
			require.NotEmpty(t, fileKinds[other], "%s is a new kind of file: make the scrub cover it, and add it to fileKinds", other)
		}

		// A compaction may replace a table that would have been reported.
		got := c.damageAndRestart(3, files[kind])
		require.Contains(t, []outcome{fileKinds[kind], restarts}, got, kind)
	}
	c.transfer(payment{id: 2, amount: 10})
	c.wantBalance(3, 20)
}

// damageAndRestart flips a bit in each file, runs a storage check and restarts the server. If the
// check reports that a restart is unsafe, the damage is undone before the restart.
func (c *cluster) damageAndRestart(id shard.ServerID, files []string) outcome {
	files = c.flip(files)
	if len(files) == 0 {
		return empty
	}
	if c.checkStorage(id).RestartUnsafe {
		require.Error(c.t, c.monitors[id].Ready(), "the server is ready despite damage to %s", files)
		c.flip(files)
		c.checkStorage(id)
		c.restartUntilReady(id)
		return reported
	}
	c.restartUntilReady(id)
	return restarts
}

// The scrub never pauses in this test, so it overlaps with checkpoints, log and table compactions,
// and server replacements.
func TestTwoServersWithDamagedIndexesServeAndAreReplaced(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c, next := newScrubbedCluster(t, ScrubPace{BytesPerSecond: 160 << 20})
	leader := c.transfer(payment{id: 2, amount: 10})
	follower, healthy := leader%3+1, (leader+1)%3+1

	// Two servers find damage, and report that they must not be restarted.
	for _, id := range []shard.ServerID{follower, leader} {
		c.flip(c.filesByKind(id)["state/index/N.sst"])
		v := c.checkStorage(id)
		require.True(t, v.RestartUnsafe, "server %s", id)
		require.Error(t, c.monitors[id].Ready(), "server %s", id)
	}

	// The healthy server takes over, and raises no false alarm.
	c.waitFor("the healthy server leads", func() (bool, string) { return c.transfer(payment{id: 2, amount: 10}) == healthy, "" })
	c.load(next, 30) // enough checkpoints for a compaction
	v := c.checkStorage(healthy)
	require.False(t, v.RestartUnsafe)
	require.Zero(t, v.RepairedFiles)
	require.NotContains(t, c.running[healthy].log.String(), "damaged")

	// Both damaged servers can be replaced.
	for _, id := range []shard.ServerID{follower, leader} {
		c.wipe(id)
		c.runReplacement(id)
		c.wantBalance(id, 20)
	}
}

func TestLeaderMeetsDamageInTheCheckpointThatItSends(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c, _ := newScrubbedCluster(t, ScrubPace{})
	leader := c.transfer(payment{id: 2, amount: 10})
	lost := leader%3 + 1
	c.wipe(lost)
	c.checkStorage(leader) // meanwhile, its last checkpoint ends
	c.flip(c.filesByKind(leader)["state/index/N.sst"])
	c.runReplacement(lost)
	c.transfer(payment{id: 3, amount: 10})
	c.wantBalance(leader, 30)
}
