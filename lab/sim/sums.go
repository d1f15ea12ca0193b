package sim

import (
	"bytes"
	"maps"
	"math"
	"path"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
	"raftbank/internal/storage/sumstore"
)

// A server stores the sums of each block of its history in a file, so that a trial balance need not
// read the block's rows. It never syncs these files, and no report may depend on them. If the file
// of rows 0 to 23 is torn, or is from before a split, the server must read those rows again.
//
// This file spoils the stored sums of any server, whatever the fault model allows for its other
// files. The clients' trial balances meet them during the run (checkbooks.go), and
// storedSumsChangeNothing checks what is left at its end.

const sumsDir = dataDir + "/" + sumstore.DirName

func isSumsFile(name string) bool { return path.Dir(name) == sumsDir }

// sumsFiles returns the names of the disk's files of sums, in order.
func (d *disk) sumsFiles() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.names)), func(name string) bool { return !isSumsFile(name) })
}

// overwrite durably replaces a file's content.
func (d *disk) overwrite(name string, data []byte) {
	*d.names[name] = inode{data: data, durableSize: int64(len(data))}
}

// sumsSpoiler injects the fault "sums".
type sumsSpoiler struct {
	w   *world
	rng random
	// first has the content that each file had when a strike first saw it.
	first map[serverFile][]byte
}

type serverFile struct {
	server shard.ServerID
	name   string
}

// planSumsFault schedules the first strike in a run whose clients read trial balances.
func (w *world) planSumsFault() {
	if w.o.Books && w.o.allowsFault(faultSums) {
		p := &sumsSpoiler{w: w, rng: newRandom(w.o.Seed, "sums"), first: map[serverFile][]byte{}}
		w.after(second, p.strike)
	}
}

// strike spoils about a fifth of one server's files, and schedules the next strike.
func (p *sumsSpoiler) strike() {
	if p.w.faultsStopped {
		return
	}
	p.w.after(p.rng.between(0, 2*second), p.strike)
	s := pick(p.rng, p.w.servers)
	files := s.disk.sumsFiles()
	for _, name := range files {
		data := s.disk.names[name].data
		key := serverFile{s.id, name}
		if p.first[key] == nil {
			p.first[key] = bytes.Clone(data)
		}
		if len(data) == 0 || !p.rng.chance(0.2) {
			continue
		}
		spoiled := p.spoil(s, name, files)
		if !bytes.Equal(spoiled, data) {
			p.w.tracef(s.name(), "%s is spoiled", name)
			p.w.countFault(faultSums)
			s.disk.overwrite(name, spoiled)
		}
	}
}

// spoil draws new content for one of a server's files.
func (p *sumsSpoiler) spoil(s *server, name string, files []string) []byte {
	data := bytes.Clone(s.disk.names[name].data)
	switch p.rng.IntN(4) {
	case 0:
		data[p.rng.IntN(len(data))] ^= 1 << p.rng.IntN(8)
		return data
	case 1: // a crash during the write
		return data[:p.rng.IntN(len(data))]
	case 2: // a misdirected write
		return bytes.Clone(s.disk.names[pick(p.rng, files)].data)
	}
	// A rollback to a release that ignores the sums leaves them as they were, through any splits and
	// changes of the time zone.
	return bytes.Clone(p.first[serverFile{s.id, name}])
}

// storedSumsChangeNothing checks that each running server's stored sums give the same trial balance
// as its shard's rows do.
func (k *checker) storedSumsChangeNothing() {
	if !k.w.o.Books {
		return
	}
	for _, t := range k.shards {
		want := k.wholeTrial(t, &view.View{State: t.state})
		for _, s := range k.w.serversOf(t.id) {
			if s.dir == nil {
				continue
			}
			store := countedSums{sumstore.New(s.disk, dataDir, s.dir.Identity()), k.w}
			got := k.wholeTrial(t, &view.View{State: t.state, SumStore: store, ScanBudget: k.w.load.historians.scanBudget})
			if got != want {
				k.w.fail(CheckBooks, "the stored sums of %s give the trial balance\n%s\nbut the rows give\n%s", s.name(), got, want)
			}
		}
	}
}

// wholeTrial returns a shard's part of a trial balance that begins at the run's first midnight.
func (k *checker) wholeTrial(t *shardTruth, v *view.View) string {
	whole := &trial{lines: trialLines{}}
	whole.query.From = firstDay + 1
	whole.query.To = math.MaxUint16
	whole.query.KnownNs = t.state.FinalBeforeNs() - 1
	whole.query.ChartGroups = t.state.Groups()
	whole.setZone(t.ref.chart.zone)
	if err := whole.addShard(v); err != nil {
		k.w.fail(CheckBooks, "the whole trial balance of %s: %v", t.id, err)
	}
	return whole.lines.String()
}

// countedSums is a read-only view.SumStore that counts the intact files in the report.
type countedSums struct {
	store *sumstore.Store
	w     *world
}

// Get implements view.SumStore.
func (c countedSums) Get(patterns string, row uint64) []byte {
	sums := c.store.Get(patterns, row)
	if sums != nil {
		c.w.count("books", "stored sums checked", 1)
	}
	return sums
}

// Put implements view.SumStore.
func (countedSums) Put(string, uint64, []byte) {}
