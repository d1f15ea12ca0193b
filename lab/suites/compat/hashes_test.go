//go:build compat

package compat

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi/opsapi"
)

// TestHashes lets this version replay a log that the last release has written. If their hashes
// differed, a cluster would report a divergence during a rolling upgrade.
func TestHashes(t *testing.T) {
	t.Parallel()
	last := lastRelease(t)
	b := newBank(t, last.build(t))

	// The stored log has every kind of row after its checkpoint.
	b.unpack(last.file("checkpoint.tar.zst"))
	_, steps := readScript(t, last.file("checkpoint.script")).split()
	for _, step := range steps {
		b.do(step.text)
		if strings.HasPrefix(step.text, "start") {
			break
		}
	}

	// Servers keep the hashes of every 64th entry, so each cluster gets that many more.
	stored := b.hashes()
	b.write("more.txt", strings.Repeat("1,2,1\n11,12,1\n21,22,1\n", 64))
	b.expect(0, "192 committed", "file-transfer more.txt --concurrency 1")
	b.awaitIdle()
	want := b.hashes()
	require.NotEqual(t, stored, want)

	b.do("kill")
	b.programs = current
	b.do("start")
	got := b.hashes()
	for server, hashes := range want {
		require.Subset(t, got[server], hashes, "server %d", server)
	}
}

// hashes returns the hashes that each server has kept.
func (b *bank) hashes() map[int][]opsapi.HashAt {
	var check opsapi.Check
	b.ask(&check, "check", "conservation")
	hashes := map[int][]opsapi.HashAt{}
	for _, cluster := range check.Shards {
		for _, s := range cluster.Servers {
			hashes[s.Server] = s.Hashes
		}
	}
	return hashes
}
