package loadtest

import (
	"fmt"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func statFile(pid, parent, ownTicks, reapedTicks int) *fstest.MapFile {
	return &fstest.MapFile{Data: fmt.Appendf(nil, "%d (postgres) S %d 0 0 0 0 0 0 0 0 0 %d 0 %d 0\n", pid, parent, ownTicks, reapedTicks)}
}

// reapingProc is /proc with a server, which reaps its only child just before a file is opened.
type reapingProc struct {
	files         fstest.MapFS
	server, child int
	opensLeft     int // until then
}

func (p *reapingProc) Open(name string) (fs.File, error) {
	if p.opensLeft == 0 {
		delete(p.files, fmt.Sprint(p.child, "/stat"))
		p.files[fmt.Sprint(p.server, "/stat")] = statFile(p.server, 1, 100, 500)
	}
	p.opensLeft--
	return p.files.Open(name)
}

func TestAChildThatEndsDuringAScanCountsOnce(t *testing.T) {
	const server = 20
	// Process ids wrap around, so a scan can reach the child first.
	for _, child := range []int{10, 30} {
		for opens := range 6 {
			proc := &reapingProc{server: server, child: child, opensLeft: opens, files: fstest.MapFS{
				fmt.Sprint(server, "/stat"): statFile(server, 1, 100, 0),
				fmt.Sprint(child, "/stat"):  statFile(child, server, 500, 0),
			}}

			tree, err := processTree(proc, []int{server})

			require.NoError(t, err)
			var us uint64
			for _, p := range tree {
				us += p.ownUs + p.reapedUs
			}
			require.EqualValues(t, 6_000_000, us, "child %d ends after %d files were opened", child, opens)
		}
	}
}
