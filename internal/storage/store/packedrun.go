package store

import (
	"slices"
	"sync"
)

// packedRun has up to runBlocks consecutive blocks in their packed form, for any number of replicas.
// Their checksums are placeholders, which each replica replaces in its copy.
type packedRun struct {
	packer blockPacker
	data   []byte
	sizes  []int // of the blocks in data
}

// packRuns compresses the rows of whole blocks, with one goroutine for each run. It reuses the
// memory of runs, which must be enough, and returns those that it has filled.
func packRuns(runs []packedRun, rows []byte) []packedRun {
	var group sync.WaitGroup
	filled := 0
	for part := range slices.Chunk(rows, runBlocks*trailerOffset) {
		run := &runs[filled]
		group.Go(func() { run.pack(part) })
		filled++
	}
	group.Wait()
	return runs[:filled]
}

func (r *packedRun) pack(rows []byte) {
	r.data = r.data[:0]
	r.sizes = r.sizes[:0]
	for block := range slices.Chunk(rows, trailerOffset) {
		start := len(r.data)
		r.data = r.packer.pack(r.data, 0, block)
		r.sizes = append(r.sizes, len(r.data)-start)
	}
}
