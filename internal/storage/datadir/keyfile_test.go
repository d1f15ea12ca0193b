package datadir

import (
	"bytes"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

func testRing() *txn.KeyRing {
	return &txn.KeyRing{Bank: testBank, Keys: []txn.Key{{ID: 2, Secret: [32]byte{1, 2, 3}}, {ID: 1, Secret: [32]byte{4, 5, 6}}}}
}

func source(seed byte) *rand.ChaCha8 { return rand.NewChaCha8([32]byte{seed}) }

func TestConcurrentServersCreateOneKeyFile(t *testing.T) {
	path := Disk().PathJoin(t.TempDir(), "data", "bank.key")
	rings := make([]*txn.KeyRing, 9)
	errs := make([]error, len(rings))
	var wg sync.WaitGroup
	for i := range rings {
		wg.Go(func() {
			dir := Disk().PathJoin(vfs.Default.PathDir(path), strconv.Itoa(i+1))
			rings[i], _, errs[i] = NewKeyFile(Disk(), path, dir, false, source(byte(i)))
			if errs[i] != nil {
				return
			}
			// Other servers may see this directory before they see the key file.
			d, err := Open(Disk(), dir, Identity{Bank: rings[i].Bank, Shard: 1, Server: shard.ServerID(i + 1), Incarnation: 7})
			errs[i] = err
			if err == nil {
				errs[i] = d.Close()
			}
		})
	}
	wg.Wait()

	// All nine servers have the same key.
	for i := range rings {
		require.NoError(t, errs[i])
		require.Equal(t, rings[0], rings[i], "two servers hold different keys")
	}

	// Only the key file and their directories are left, and the key is private.
	names, err := Disk().List(vfs.Default.PathDir(path))
	require.NoError(t, err)
	require.Len(t, names, 1+len(rings))
	info, err := os.Stat(path)
	require.NoError(t, err)
	if runtime.GOOS == "linux" {
		require.EqualValues(t, 0o600, info.Mode().Perm())
	}
}

func TestKeyFileSurvivesCrash(t *testing.T) {
	mem := vfs.NewCrashableMem()
	ring, made, err := NewKeyFile(mem, "/bank/bank.key", "", false, source(1))
	require.NoError(t, err)
	again, err := KeyFile(mem.CrashClone(vfs.CrashCloneCfg{}), "/bank/bank.key", "")
	require.NoError(t, err)
	require.True(t, made)
	require.Equal(t, ring, again)
}

func TestKeyFileErrors(t *testing.T) {
	good := string(encodeKeyFile(testRing()))
	for _, c := range []struct {
		name, content string
		kind          error
		text          string
	}{
		{"newer", "format = 2\nnew = 1\n", ErrNewerFormat, "key file /bank.key has format 2, but this raftbank reads format 1: start the newer raftbank that wrote it"},
		{"empty", "", ErrKeyFile, "key file /bank.key is empty: copy it from another server of this bank"},
		{"no keys", good[:strings.Index(good, "[[key]]")], ErrKeyFile, "key file /bank.key contains 0 keys; it must contain 1 to 16: copy it from another server of this bank"},
		{"other secret", strings.Replace(good, "010203", "010204", 2), ErrKeyFile, "key file /bank.key is corrupt (check does not match bank and keys): copy it from another server of this bank"},
		{"short secret", strings.Replace(good, `secret = "0102`, `secret = "01`, 1), ErrKeyFile, "key file /bank.key is corrupt (key 2: secret is not 64 hexadecimal digits): copy it from another server of this bank"},
		{"twice", good + good[strings.LastIndex(good, "[[key]]"):], ErrKeyFile, "key file /bank.key is corrupt (key 1 appears twice): copy it from another server of this bank"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := vfs.NewMem()
			overwrite(t, mem, "/bank.key", []byte(c.content))
			_, _, err := NewKeyFile(mem, "/bank.key", "", false, source(1))
			require.ErrorIs(t, err, c.kind)
			require.EqualError(t, err, c.text)
		})
	}
}

// No new key is created if the server's data directory, or any data directory next to the key file,
// already belongs to a bank.
func TestLostKeyIsNotSilentlyReplaced(t *testing.T) {
	const lost = "key file /data/bank.key is missing, but data directory /data/2 already belongs to bank aa0102030405060708090a0b0c0d0ebb: copy the key file from another server of that bank"
	for _, c := range []struct {
		name          string
		path, dataDir string
		harm          func(t *testing.T, fs vfs.FS)
		kind          error
		text          string
	}{
		{"own directory", "/data/bank.key", "/data/2", nil, ErrKeyLost, lost},
		{"another server's directory next to the key", "/data/bank.key", "/data/3", nil, ErrKeyLost, lost},
		{"own directory elsewhere", "/etc/bank.key", "/data/2", nil, ErrKeyLost, strings.Replace(lost, "/data/bank.key", "/etc/bank.key", 1)},
		{"without its identity", "/data/bank.key", "/data/2", func(t *testing.T, fs vfs.FS) { require.NoError(t, fs.Remove("/data/2/"+identityName)) },
			ErrKeyLost, strings.Replace(lost, "bank aa0102030405060708090a0b0c0d0ebb", "an unknown bank (its IDENTITY file is damaged)", 1)},
		{"nothing there", "/etc/bank.key", "/etc/2", nil, ErrNoKey, "key file /etc/bank.key does not exist: all servers of a bank use the same key file, so copy it from another server"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := vfs.NewMem()
			d := mustDir(t, mem)
			require.NoError(t, d.SetMembers([]uint64{1}))
			require.NoError(t, d.Close())
			if c.harm != nil {
				c.harm(t, mem)
			}

			// Reading the key says why it is missing.
			_, err := KeyFile(mem, c.path, c.dataDir)
			require.ErrorIs(t, err, c.kind)
			require.ErrorIs(t, err, ErrKeyFile)
			require.EqualError(t, err, c.text)

			// Creating one succeeds only if no directory belongs to a bank.
			_, made, err := NewKeyFile(mem, c.path, c.dataDir, false, source(1))
			if c.kind == ErrNoKey {
				require.NoError(t, err)
			} else {
				require.ErrorIs(t, err, ErrKeyLost)
				require.False(t, made)
			}
		})
	}
}

func TestRenewKeyFile(t *testing.T) {
	mem := vfs.NewMem()

	// A renewal needs the data directory of a stopped server.
	_, err := RenewKeyFile(mem, "/data/bank.key", "", NewKey{ID: 7, Random: source(1)})
	require.ErrorIs(t, err, ErrKeyFile, "without a directory")
	d := mustDir(t, mem)
	_, err = RenewKeyFile(mem, "/data/bank.key", "", NewKey{ID: 7, Random: source(1)})
	require.ErrorIs(t, err, ErrLocked, "while a server runs")

	// The new key belongs to the same bank, and is not overwritten.
	require.NoError(t, d.Close())
	ring, err := RenewKeyFile(mem, "/data/bank.key", "", NewKey{ID: 7, Random: source(1)})
	require.NoError(t, err)
	require.Equal(t, testBank, ring.Bank)
	require.NoError(t, mustDir(t, mem).Close())
	_, err = RenewKeyFile(mem, "/data/bank.key", "", NewKey{ID: 7, Random: source(2)})
	require.ErrorIs(t, err, ErrKeyFile, "over a key that is there")

	// With directories of two banks, it is unclear whose key to renew.
	other := testIdentity()
	other.Bank[0]++
	d, err = Open(mem, "/data/5", other)
	require.NoError(t, err)
	require.NoError(t, d.Close())
	require.NoError(t, mem.Remove("/data/bank.key"))
	_, err = RenewKeyFile(mem, "/data/bank.key", "", NewKey{ID: 7, Random: source(2)})
	require.ErrorIs(t, err, ErrForeignDir, "directories of two banks")
}

func TestKeyFileReadableByOthersIsRefused(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux file modes")
	}
	path := Disk().PathJoin(t.TempDir(), "bank.key")
	require.NoError(t, os.WriteFile(path, encodeKeyFile(testRing()), 0o600))
	require.NoError(t, os.Chmod(path, 0o644))
	_, err := KeyFile(Disk(), path, "")
	want := "key file " + path + " is accessible to other users (mode 0644): run: chmod 600 " + path
	require.EqualError(t, err, want)
	require.NoError(t, os.Chmod(path, 0o600))
	ring, err := KeyFile(Disk(), path, "")
	require.NoError(t, err)
	require.Equal(t, testRing(), ring)
}

// TestKeyFileBitFlipsNeverYieldOtherKeys flips every bit after the file's leading comment. Decoding
// must either fail or return the same keys.
func TestKeyFileBitFlipsNeverYieldOtherKeys(t *testing.T) {
	good := encodeKeyFile(testRing())
	for i := bytes.Index(good, []byte("format")); i < len(good); i++ {
		for bit := range 8 {
			good[i] ^= 1 << bit
			ring, err := decodeKeyFile("bank.key", good)
			if err == nil {
				require.Equal(t, testRing(), ring, "byte %d bit %d: other keys", i, bit)
			}
			good[i] ^= 1 << bit
		}
	}
}
