package stack

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// testCommandsNameTheDamage follows an operator from a block that is lost on all servers of C1,
// through restarts with and without the search index, to the repair.
func testCommandsNameTheDamage(t *testing.T, b *bank) {
	commands := clitest.StaysOpen{Backend: b.commandLine()}
	run := func(want int, line string) string {
		code, out, errs := clitest.Run(commands, "", nil, strings.Fields(line)...)
		assert.Equal(t, want, code, "%s: %s%s", line, out, errs)
		return out + errs
	}
	namesDamage := func(want int, line string) string {
		text := run(want, line)
		assert.Contains(t, text, "of the history of C1 are damaged", line)
		assert.Contains(t, text, "raftbank repair", line)
		assert.NotRegexp(t, "did not (answer|respond)|[Tt]ry again|raftbank resolve", text, line)
		return text
	}
	b.age(4)
	run(exit.OK, "transfer 10 11 1 --id inside --reference lostinside")
	run(exit.OK, "transfer 10 1010 1 --id between --reference lostbetween")
	for range 8 { // a start reads the rows of the newest ids, as of its checkpoint
		b.age(60)
	}
	run(exit.OK, "transfer 10 11 1 --id new --reference intact")
	b.age(4)
	backup := t.TempDir()
	run(exit.OK, "backup "+backup)
	for _, node := range b.serversOf(1) {
		b.damageBlock(node, []byte("lostinside"))
		b.damageBlock(node, []byte("lostbetween"))
	}

	// The index survives a clean restart, so only what needs the block fails.
	for _, node := range b.serversOf(1) {
		b.servers[node].stop()
	}
	pass(settleTime)
	for _, node := range b.serversOf(1) {
		b.crash(node) // the disk keeps only what the stop has synced
		b.start(node)
	}
	pass(2 * settleTime)
	assert.Contains(t, run(exit.OK, "find intact"), "intact")
	run(exit.OK, "totals")
	namesDamage(exit.Unavailable, "find lostinside")
	namesDamage(exit.Unavailable, "events")
	namesDamage(exit.OK, "get-transfer between") // C2 has the outcome
	namesDamage(exit.Unknown, "resolve inside")

	// A new index stops at the block.
	for _, node := range b.serversOf(1) {
		b.crash(node)
		require.NoError(t, b.servers[node].disk.RemoveAll(searchDir))
		b.start(node)
	}
	pass(2 * settleTime)
	problems, _ := b.health()
	assert.Contains(t, strings.Join(problems, "\n"), "waits there for raftbank repair")
	assert.ErrorContains(t, b.servers[1].monitor.Ready(), "raftbank repair")
	namesDamage(exit.Unavailable, "find intact")
	namesDamage(exit.Unavailable, "totals")
	assert.Contains(t, namesDamage(exit.Unavailable, "erase new -o json"), `"erased":1`)
	assert.NotContains(t, run(exit.OK, "get-transfer new -o json"), "intact")

	run(exit.OK, "repair "+backup)
	pass(settleTime)
	assert.Contains(t, run(exit.OK, "find lostinside"), "lostinside")
	run(exit.OK, "totals")
	run(exit.OK, "erase new")
}
