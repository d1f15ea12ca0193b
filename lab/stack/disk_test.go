package stack

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/lab/fixtures/memnet"
)

// A slowDisk delays the syncs of the Raft log, for which the event loop waits, and reads of the
// history and of the search index.
type slowDisk struct {
	vfs.FS
	*delays
}

// delays are the settings of a slowDisk. The times are of type time.Duration.
type delays struct {
	syncTime   atomic.Int64 // of the log
	readTime   atomic.Int64 // of the history
	searchTime atomic.Int64 // of a read of the search index
	badOffset  atomic.Int64 // see setBadOffset
	// searchReads counts the reads of the search index that were delayed.
	searchReads atomic.Int64
}

// hang is a time for reads that outlasts every test.
const hang = time.Hour

// await lets the time of a setting pass. A long wait ends early if the setting is lowered.
func await(setting *atomic.Int64) {
	began := time.Now()
	for left := time.Duration(setting.Load()); left > 0; left = time.Duration(setting.Load()) - time.Since(began) {
		pass(min(left, retryPause))
	}
}

func (d slowDisk) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.Open(name, options...)
	if err == nil && strings.HasPrefix(name, searchDir) {
		return slowSearch{f, d.delays}, nil
	}
	return f, err
}

type slowSearch struct {
	vfs.File
	*delays
}

func (f slowSearch) ReadAt(b []byte, offset int64) (int, error) {
	if f.searchTime.Load() > 0 {
		f.searchReads.Add(1)
	}
	await(&f.searchTime)
	return f.File.ReadAt(b, offset)
}

// setSearchTime sets how long each read of the search index takes on some servers.
func (b *bank) setSearchTime(d time.Duration, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].searchTime.Store(int64(d))
	}
}

func (d slowDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, options...)
	return d.slowed(name, f), err
}

func (d slowDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, category)
	return d.slowed(name, f), err
}

func (d slowDisk) slowed(name string, f vfs.File) vfs.File {
	if f != nil && strings.Contains(name, "/history-") {
		return slowHistory{f, d.delays}
	}
	if f == nil || !strings.HasPrefix(name, dataDir+"/log") {
		return f
	}
	return slowFile{f, &d.syncTime}
}

type slowFile struct {
	vfs.File
	syncTime *atomic.Int64
}

func (f slowFile) SyncData() error {
	if d := f.syncTime.Load(); d > 0 {
		pass(time.Duration(d))
	}
	return f.File.SyncData()
}

// setSyncTime sets how long each sync of the log takes on some servers.
func (b *bank) setSyncTime(d time.Duration, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].syncTime.Store(int64(d))
	}
}

type slowHistory struct {
	vfs.File
	*delays
}

func (f slowHistory) ReadAt(b []byte, offset int64) (int, error) {
	isBad := func() bool {
		bad := f.badOffset.Load()
		return bad > 0 && offset <= bad && bad < offset+int64(len(b))
	}
	for end := time.Now().Add(time.Minute); isBad() && time.Now().Before(end); {
		pass(retryPause)
	}
	await(&f.readTime)
	return f.File.ReadAt(b, offset)
}

// setReadTime sets how long each read of the history takes on some servers.
func (b *bank) setReadTime(d time.Duration, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].readTime.Store(int64(d))
	}
}

// setBadOffset makes the block at an offset of the history take a minute to read on some servers. The
// offset 0 ends that, also for the reads in progress.
func (b *bank) setBadOffset(offset int64, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].badOffset.Store(offset)
	}
}
